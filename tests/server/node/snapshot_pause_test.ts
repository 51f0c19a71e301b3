import { assertEquals } from "@std/assert";
import { sleepMsAfterWork } from "@raftkv/storage";
import { createSnapshotPause } from "../../../server/node/snapshot_pause.ts";
import { hostWithClock } from "../../support/host.ts";

Deno.test("createSnapshotPause combines short slices of work into one pause sized for their total time", async () => {
  const rests: number[] = [];
  const pause = createSnapshotPause(hostWithClock({
    setTimer(delayMs, ring) {
      rests.push(delayMs);
      ring();
      return { cancel() {}, keepAlive() {} };
    },
  }));
  for (const workedMs of [0.5, 0.5, 0, 0.5, 0, 3, 0.5]) await pause(workedMs);
  assertEquals(rests, [sleepMsAfterWork(1.5), sleepMsAfterWork(3)]);
});
