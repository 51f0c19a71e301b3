// The pause between two slices of a snapshot, on a host's clock and scheduler.

import { sleepMsAfterWork } from "@raftkv/storage";
import { sleep } from "../host/clock.ts";
import type { Host } from "../host/host.ts";

/**
 * A snapshot sleeps only after this much accumulated work, since waking up costs a good part of a
 * shorter slice.
 */
const WORK_BEFORE_SLEEP_MS_MIN = 1.5;

/**
 * Returns the function that pauses between two slices of a snapshot, for one store. A snapshot that
 * is in a hurry (`workedMs` is 0) gets the `prompt` priority, so it does not queue behind scans.
 */
export function createSnapshotPause(
  { clock, scheduler }: Host,
): (workedMs: number) => Promise<void> {
  let workedSinceSleepMs = 0;
  return async (workedMs) => {
    workedSinceSleepMs += workedMs;
    if (workedSinceSleepMs >= WORK_BEFORE_SLEEP_MS_MIN) {
      const restMs = sleepMsAfterWork(workedSinceSleepMs);
      workedSinceSleepMs = 0;
      await sleep(clock, restMs);
    }
    if (scheduler.isSpent) await scheduler.pause(workedMs > 0 ? "bulk" : "prompt");
  };
}
