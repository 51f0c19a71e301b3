import { assertEquals } from "@std/assert";
import type { LogIndex } from "@raftkv/core/raft";
import { SnapshotPolicy } from "../../../core/replica/snapshots/snapshot_policy.ts";
import { entries, snapshot } from "../../support/harness/raft_messages.ts";

/** Draws what puts each snapshot off for as long as it may be. */
const late = () => 0;

/** A moment. */
const at = (monotonicMs: number) => ({ monotonicMs, wallMs: 0 });

/** The demands that followers may make of the next snapshot. */
const NOTHING = { isOlderOnItsWay: false, isNeeded: false };
const OLDER_IN_TRANSFER = { isOlderOnItsWay: true, isNeeded: false };
const HASTE = { isOlderOnItsWay: true, isNeeded: true };

/** Lets a policy see `count` entries of 35 bytes each. */
function see(policy: SnapshotPolicy, count: number): SnapshotPolicy {
  for (const entry of entries(0, Array.from({ length: count }, () => 1))) policy.onApplied(entry);
  return policy;
}

Deno.test("a snapshot is due after enough bytes of log, payload and headers", () => {
  const policy = new SnapshotPolicy(100, null, late);
  assertEquals(see(policy, 2).isDue(NOTHING, at(0)), false);
  assertEquals(see(policy, 1).isDue(NOTHING, at(0)), true);
});

Deno.test("with a large state, a snapshot is due after three quarters of its size, or one if the log is in memory", () => {
  const dueAfter = (isStorageInMemory: boolean) => {
    const policy = new SnapshotPolicy(100, snapshot([5, 1], 14_000), late);
    policy.fitTo({ isStorageInMemory });
    for (let count = 1;; count++) {
      if (see(policy, 1).isDue(NOTHING, at(60_000 * count))) return count;
    }
  };
  assertEquals([dueAfter(false), dueAfter(true)], [300, 100]);
});

// [S-12]
Deno.test("during a snapshot, the log may grow by half the threshold plus half of what is written", () => {
  const policy = new SnapshotPolicy(700, null, late);
  assertEquals(see(policy, 20).logRoomBytes(50), 300);
  policy.onBegin();
  assertEquals(see(policy, 12).logRoomBytes(50), -123);
  policy.onProgress(400);
  assertEquals(policy.logRoomBytes(50), 77);
  policy.onSaved(snapshot([20, 1]));
  assertEquals(policy.logRoomBytes(0), 350);
});

Deno.test("the count of log bytes toward the next snapshot resets when a snapshot begins or is installed", () => {
  const policy = see(new SnapshotPolicy(100, null, late), 3);
  policy.onBegin();
  assertEquals(policy.isDue(NOTHING, at(0)), false);
  policy.onSaved(snapshot([3, 1]));
  assertEquals(policy.isDue(NOTHING, at(0)), false);
  see(policy, 3).onInstalled(snapshot([9, 1]));
  assertEquals(policy.isDue(NOTHING, at(0)), false);
});

Deno.test("entries applied while a snapshot is being written count toward the next snapshot", () => {
  const policy = see(new SnapshotPolicy(100, null, late), 3);
  policy.onBegin();
  see(policy, 3).onSaved(snapshot([3, 1]));
  assertEquals(policy.isDue(NOTHING, at(0)), true);
});

/** A policy whose newest snapshot, at 5, is of a machine of a size. */
function measuring(logBytesMin: number, sizeBytes: number) {
  const machine = { sizeBytes };
  const policy = new SnapshotPolicy(logBytesMin, snapshot([5, 1], sizeBytes), late);
  policy.measure(machine);
  return { machine, policy };
}

Deno.test("a snapshot that hit a full disk is retried at once, then when the state shrinks, the log grows, or after 5 s", () => {
  const { machine, policy } = measuring(100, 50);
  see(policy, 3);
  for (const isDueAgain of [true, false]) {
    policy.onBegin();
    assertEquals(policy.onFailed(0), 5, "the log may go up to the newest");
    assertEquals([policy.isDue(NOTHING, at(0)), policy.isShortOfRoom], [isDueAgain, true]);
  }
  assertEquals(policy.isDue(NOTHING, at(4_999)), false);
  assertEquals([policy.mustShrinkState(0), policy.isDue(NOTHING, at(5_000))], [true, true]);
  machine.sizeBytes = 40;
  assertEquals(policy.isDue(NOTHING, at(0)), true);
  machine.sizeBytes = 50;
  assertEquals(see(policy, 3).isDue(NOTHING, at(0)), true);
  policy.onBegin();
  policy.onSaved(snapshot([12, 1], 50));
  assertEquals([policy.mustShrinkState(0), policy.isShortOfRoom], [false, false]);
});

Deno.test("a snapshot that hit a full disk is retried as soon as disk space is available", () => {
  const { policy } = measuring(100, 50);
  see(policy, 3).onDiskSpaceChanged(true, 0);
  for (let attempt = 0; attempt < 2; attempt++) {
    policy.onBegin();
    policy.onFailed(0);
  }
  assertEquals(policy.isDue(NOTHING, at(9)), false);
  policy.onDiskSpaceChanged(false, 9);
  assertEquals(policy.isDue(NOTHING, at(9)), true);
});

Deno.test("when disk space is low, a snapshot is due as soon as it would free more space than it uses", () => {
  const { machine, policy } = measuring(1_000, 400);
  see(policy, 2).onDiskSpaceChanged(true, 0);
  assertEquals([policy.isDue(NOTHING, at(0)), policy.mustShrinkState(2_001)], [false, true]);
  machine.sizeBytes = 300;
  assertEquals(policy.isDue(NOTHING, at(0)), true);
  machine.sizeBytes = 400;
  assertEquals(see(policy, 2).isDue(NOTHING, at(0)), true);
  policy.onDiskSpaceChanged(false, 9);
  assertEquals(policy.isDue(NOTHING, at(9)), false);
});

Deno.test("after most of the state is deleted, two new snapshots become due to replace both large ones", () => {
  const { machine, policy } = measuring(1_000, 4_000);
  machine.sizeBytes = 0;
  assertEquals(policy.isDue(NOTHING, at(0)), false, "nothing was applied since");
  see(policy, 1);
  assertEquals(policy.isDue(NOTHING, at(0)), true);
  machine.sizeBytes = 2_000;
  assertEquals(policy.isDue(NOTHING, at(0)), false);
  machine.sizeBytes = 0;
  for (const [index, isDueAgain] of [[6, true], [7, false]] as const) {
    policy.onBegin();
    policy.onSaved(snapshot([index, 1], 100));
    assertEquals(see(policy, 1).isDue(NOTHING, at(0)), isDueAgain);
  }
});

// [S-10]
Deno.test("onSaved allows log compaction up to the second-newest snapshot", () => {
  const policy = new SnapshotPolicy(100, null, late);
  const through = [3, 6, 9].map((index) => policy.onSaved(snapshot([index, 1])));
  assertEquals(through, [0, 3, 6].map((index) => index as LogIndex));
});

// [S-3]
Deno.test("the next snapshot is postponed, up to a limit, while an older snapshot is being sent to a follower", () => {
  const policy = see(new SnapshotPolicy(100, null, late), 3);
  assertEquals([policy.isDue(NOTHING, at(0)), policy.isDue(OLDER_IN_TRANSFER, at(0))], [
    true,
    false,
  ]);
  assertEquals(see(policy, 20).isDue(OLDER_IN_TRANSFER, at(0)), true);
});

//
Deno.test("a snapshot that a follower needs is due at once, unless one is already being written", () => {
  const policy = new SnapshotPolicy(100, snapshot([5, 1]), late);
  assertEquals(policy.isDue(HASTE, at(0)), true);
  policy.onBegin();
  assertEquals(policy.isDue(HASTE, at(0)), false);
  policy.onFailed(0);
  assertEquals(policy.isDue(HASTE, at(0)), true);
});

Deno.test("each snapshot threshold is randomly lowered by up to a quarter, so nodes do not snapshot simultaneously", () => {
  const draws = [0, 0.5, 0.999, 0.25];
  const random = () => draws.shift() as number;
  const dueAfter = (policy: SnapshotPolicy) => {
    for (let count = 1;; count++) if (see(policy, 1).isDue(NOTHING, at(0))) return count;
  };
  const policies = Array.from({ length: 3 }, () => new SnapshotPolicy(3_500, null, random));
  assertEquals(policies.map(dueAfter), [100, 88, 76]);
  const [first] = policies as [SnapshotPolicy];
  first.onBegin();
  first.onSaved(snapshot([100, 1]));
  assertEquals(dueAfter(first), 94);
});

/** Returns how many entries of a size make a snapshot due, at a distance of 1 MB. */
function entriesUntilDue(
  payloadBytes: number,
  freeDiskBytes: () => number,
  stateBytes = 1_300_000,
): number {
  const policy = new SnapshotPolicy(1_000_000, snapshot([0, 1], stateBytes), late);
  policy.fitTo({ freeDiskBytes });
  const entry = { ...entries(0, [1])[0]!, payload: new Uint8Array(payloadBytes) };
  for (let count = 1;; count++) {
    policy.onApplied(entry);
    if (policy.isDue(NOTHING, at(0))) return count;
  }
}

Deno.test("large entries count for a quarter of the distance while the disk has room, and small ones in full", () => {
  const counts = (freeBytes: number) =>
    [100_000, 900].map((bytes) => entriesUntilDue(bytes, () => freeBytes));
  const [large, small] = counts(0);
  assertEquals([large, counts(3_900_000)], [10, [10, small]]);
  assertEquals(counts(Infinity), [39, small]);
});

Deno.test("a postponed snapshot is due as soon as the log takes a quarter of the free space", () => {
  assertEquals(entriesUntilDue(100_000, () => 13_200_000), 20);
});

Deno.test("the log of a small state grows to at most twice the distance, so that a start stays short", () => {
  assertEquals(entriesUntilDue(100_000, () => Infinity, 0), 20);
});
