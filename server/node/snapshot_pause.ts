// The pause between two slices of a snapshot, on a host's clock and scheduler.

import { restMsAfter } from "@raftkv/storage/internal";
import { sleep } from "../host/clock.ts";
import type { Host } from "../host/host.ts";

/** Shorter slices share one rest, since waking from it costs a good part of such a slice. */
const WORK_MS_MIN = 1.5;

/** Returns the pause of one store. A snapshot that may not rest does not queue behind scans either. */
export function createSnapshotPause(
  { clock, scheduler }: Host,
): (workedMs: number) => Promise<void> {
  let unrestedMs = 0;
  return async (workedMs) => {
    unrestedMs += workedMs;
    if (unrestedMs >= WORK_MS_MIN) {
      const restMs = restMsAfter(unrestedMs);
      unrestedMs = 0;
      await sleep(clock, restMs);
    }
    if (scheduler.isSpent) await scheduler.pause(workedMs > 0 ? "bulk" : "prompt");
  };
}
