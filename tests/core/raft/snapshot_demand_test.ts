// Followers that lost the state before their log, and need a snapshot that the leader has not made
// yet.

import { assertEquals } from "@std/assert";
import { DEFAULT_TIMING, type LogIndex } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  append,
  chunk,
  chunkAnswer,
  heartbeatAnswer,
  rejected,
  snapshot,
} from "../../support/harness/raft_messages.ts";

/** Whether a snapshot at `index` would help anyone. */
function isNeeded({ node }: RaftHarness, index: number): boolean {
  return node.snapshotDemandAt(index as LogIndex).isNeeded;
}

function offered({ tasks }: RaftHarness): number[] {
  return tasks.splice(0).map((task) =>
    task.kind === "read_chunk" ? Number(task.meta.last.index) : NaN
  );
}

/** A leader in term 2 with a snapshot at 9 and a log up to 13, of which n2 lost everything before 11. */
function leaderWithHelpless(): RaftHarness {
  const harness = new RaftHarness({ term: 1, snapshot: snapshot([9, 1]), log: [1, 1, 1] });
  harness.becomeLeader().sync();
  harness.receive("n2", rejected(2, { index: 12, hint: [0, 0], isDamaged: true }));
  harness.receive("n2", rejected(2, { index: 9, hint: [0, 0], isDamaged: true }));
  assertEquals(offered(harness), [9]);
  return harness.receive("n2", chunkAnswer(2, { index: 11, next: 0 })).quiet();
}

//
Deno.test("a follower whose log starts after the offered snapshot responds with the snapshot index it needs", () => {
  const harness = new RaftHarness({ term: 3, base: [5, 2], log: [3, 3] });
  harness.receive("n2", chunk(3, { meta: snapshot([4, 2]) }));
  assertEquals(harness.take(), ["n2 <- snapshot_response t3 index=5 next=0"]);
});

//
Deno.test("a leader asks for a snapshot that reaches a damaged follower's log, and sends it once it is saved", () => {
  const harness = leaderWithHelpless();
  assertEquals([10, 11, 12].map((index) => isNeeded(harness, index)), [false, true, true]);
  harness.node.onSnapshotSaved(snapshot([10, 1]));
  harness.drain();
  assertEquals(
    [offered(harness), isNeeded(harness, 12)],
    [[], true],
    "that one does not reach it either",
  );
  harness.node.onSnapshotSaved(snapshot([12, 1]));
  harness.drain();
  assertEquals([offered(harness), isNeeded(harness, 13)], [[12], false]);
});

//
Deno.test("a late rejection of an older snapshot neither restarts the transfer nor asks for another snapshot", () => {
  const harness = leaderWithHelpless();
  harness.receive("n3", accepted(2, 13));
  harness.node.onSnapshotSaved(snapshot([13, 2]));
  harness.drain();
  offered(harness);
  harness.receive("n2", chunkAnswer(2, { index: 11, next: 0 }));
  assertEquals(
    [offered(harness), isNeeded(harness, 13)],
    [[], false],
    "an answer to the one before",
  );
});

//
Deno.test("a leader without a snapshot takes one for a follower that lost its state", () => {
  const harness = new RaftHarness({ term: 1, log: [1] }).becomeLeader().sync();
  harness.receive("n2", rejected(2, { index: 1, hint: [0, 0], isDamaged: true }));
  assertEquals(isNeeded(harness, 1), false);
  harness.receive("n2", rejected(2, { index: 0, hint: [0, 0], isDamaged: true }));
  assertEquals([0, 1].map((index) => isNeeded(harness, index)), [false, true]);
  harness.node.onSnapshotSaved(snapshot([1, 1]));
  harness.drain();
  assertEquals(offered(harness), [1]);
});

//
Deno.test("after a failed snapshot, a leader waits 16 election timeouts before asking for another for a follower", () => {
  const harness = leaderWithHelpless();
  harness.node.onSnapshotFailed();
  harness.receive("n2", chunkAnswer(2, { index: 11, next: 0 }));
  assertEquals(isNeeded(harness, 12), false);
  const startMs = harness.nowMs;
  while (!isNeeded(harness, 12)) harness.receive("n3", heartbeatAnswer(2)).wait(50);
  assertEquals((harness.nowMs - startMs) / DEFAULT_TIMING.electionTimeoutMsMin, 16);
});

//
Deno.test("a leader stops asking for a snapshot for a follower once that follower acknowledges entries", () => {
  const harness = leaderWithHelpless();
  harness.receive("n2", accepted(2, 12));
  assertEquals(isNeeded(harness, 12), false);
});

//
Deno.test("a deposed leader stops asking for a snapshot for a damaged follower", () => {
  const harness = leaderWithHelpless();
  harness.receive("n3", append(3, { previous: [12, 1], entries: [3] }));
  assertEquals(isNeeded(harness, 12), false);
});
