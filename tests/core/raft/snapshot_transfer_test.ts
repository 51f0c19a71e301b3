import { assertEquals } from "@std/assert";
import type { LogIndex, NodeId } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  append,
  chunk,
  chunkAnswer,
  heartbeat,
  heartbeatAnswer,
  type Pair,
  rejected,
  snapshot,
  voteRequest,
} from "../../support/harness/raft_messages.ts";

const n2 = "n2" as NodeId;

/** A leader in term 2 whose log begins after a snapshot at 10, and which n2 asks for entry 4. */
function leaderWithLaggard(sizeBytes = 4): RaftHarness {
  const meta = snapshot([10, 1], sizeBytes);
  const harness = new RaftHarness({ term: 1, snapshot: meta, log: [1, 1] }).becomeLeader();
  harness.receive("n2", rejected(2, { index: 12, hint: [3, 1] }));
  return harness.receive("n2", rejected(2, { index: 10, hint: [3, 1] })).quiet();
}

function isOlderOnItsWay({ node }: RaftHarness): boolean {
  return node.snapshotDemandAt(node.commitIndex).isOlderOnItsWay;
}

/** Answers the oldest `read_chunk` task as storage would. */
function readChunk(harness: RaftHarness, bytes = 2): RaftHarness {
  const task = harness.tasks.shift();
  if (task?.kind !== "read_chunk") throw new Error(`Expected a read: ${task?.kind}`);
  const { to, meta, offsetBytes } = task;
  const data = new Uint8Array(Math.min(bytes, meta.sizeBytes - offsetBytes));
  harness.node.onChunkRead(to, { index: meta.last.index, chunk: { meta, offsetBytes, data } });
  return harness.drain();
}

/** A follower in term 2, log of five entries of term 1, to which a whole snapshot was staged. */
function followerWithStaged(last: Pair): RaftHarness {
  const harness = new RaftHarness({ term: 2, log: [1, 1, 1, 1, 1] });
  const meta = snapshot(last);
  harness.receive("n2", chunk(2, { meta })).quiet();
  harness.tasks = [];
  harness.node.onChunkStaged(n2, { meta, nextOffsetBytes: meta.sizeBytes });
  return harness.drain();
}

// [S-1]
Deno.test("a follower that needs compacted entries gets the snapshot, chunk by chunk", () => {
  const harness = leaderWithLaggard();
  assertEquals(readChunk(harness).take(), ["n2 <- snapshot_request t2 last=10/1 offset=0"]);
  harness.receive("n2", chunkAnswer(2, { index: 10, next: 2 }));
  assertEquals(readChunk(harness).take(), ["n2 <- snapshot_request t2 last=10/1 offset=2"]);
  harness.receive("n2", chunkAnswer(2, { index: 10, next: 4, installed: true }));
  assertEquals(harness.take().map((line) => line.slice(0, 38)), [
    "n2 <- append_request t2 prev=10/1 [1,1",
  ]);
});

// [S-2]
Deno.test("a chunk that was lost is sent again within an election timeout", () => {
  const harness = leaderWithLaggard().sync();
  readChunk(harness).take();
  for (let waited = 0; waited < 1_000; waited += 50) {
    harness.receive("n2", heartbeatAnswer(2)).receive("n3", heartbeatAnswer(2)).wait(50);
  }
  harness.quiet();
  assertEquals(readChunk(harness).take(), ["n2 <- snapshot_request t2 last=10/1 offset=0"]);
});

// [S-2]
Deno.test("an unacknowledged snapshot chunk is resent with increasing backoff", () => {
  const harness = leaderWithLaggard().sync();
  let sent = 0;
  const sentDuring = (ms: number) => {
    const before = sent;
    for (let waited = 0; waited < ms; waited += 50) {
      harness.receive("n2", heartbeatAnswer(2)).receive("n3", heartbeatAnswer(2)).wait(50);
      for (; harness.tasks.length > 0; sent++) readChunk(harness);
    }
    return sent - before;
  };
  assertEquals([900, 2_000, 4_000, 4_000, 4_000].map(sentDuring), [1, 1, 1, 1, 1]);
  harness.receive("n2", chunkAnswer(2, { index: 10, next: 2 }));
  assertEquals(sentDuring(1_900), 2, "an answer makes it impatient again");
});

// [S-2]
Deno.test("a follower that connects again gets the rest of the snapshot at once", () => {
  const harness = leaderWithLaggard();
  readChunk(harness);
  harness.receive("n2", chunkAnswer(2, { index: 10, next: 2 }));
  readChunk(harness).quiet();
  harness.node.onPeerUp(n2);
  harness.drain();
  assertEquals(readChunk(harness).take(), ["n2 <- snapshot_request t2 last=10/1 offset=2"]);
});

// [S-3]
Deno.test("a snapshot transfer restarts with the newest snapshot if the one being sent was replaced", () => {
  const harness = leaderWithLaggard();
  harness.node.onSnapshotSaved(snapshot([12, 1]));
  harness.tasks = [];
  harness.node.onChunkRead(n2, { index: 10 as LogIndex, chunk: null });
  harness.drain();
  assertEquals(readChunk(harness).take(), ["n2 <- snapshot_request t2 last=12/1 offset=0"]);
});

// [S-3]
Deno.test("isOlderOnItsWay is true only while a responsive follower is receiving an outdated snapshot", () => {
  const harness = leaderWithLaggard().sync();
  assertEquals(isOlderOnItsWay(harness), false);
  harness.node.onSnapshotSaved(snapshot([11, 1]));
  assertEquals(isOlderOnItsWay(harness), true);
  for (let waited = 0; waited < 1_000; waited += 50) {
    harness.receive("n3", heartbeatAnswer(2)).wait(50);
  }
  assertEquals(isOlderOnItsWay(harness), false, "whoever is gone puts nothing off");
});

// [S-1]
Deno.test("a leader ignores a late response about a different snapshot", () => {
  const harness = leaderWithLaggard();
  harness.receive("n2", chunkAnswer(2, { index: 7, next: 4, installed: true }));
  assertEquals(harness.take(), []);
});

// [S-1]
Deno.test("a leader resumes from the lower offset that a follower reports, but only after the chunk timeout", () => {
  const harness = leaderWithLaggard(6).sync();
  readChunk(harness);
  harness.receive("n2", chunkAnswer(2, { index: 10, next: 4 }));
  readChunk(harness);
  harness.receive("n2", chunkAnswer(2, { index: 10, next: 2 })).quiet();
  assertEquals(harness.tasks, [], "it may be a late answer: the next chunk has its time");
  for (let waited = 0; waited < 1_000; waited += 50) {
    harness.receive("n2", heartbeatAnswer(2)).receive("n3", heartbeatAnswer(2)).wait(50);
  }
  harness.quiet();
  assertEquals(readChunk(harness).take(), ["n2 <- snapshot_request t2 last=10/1 offset=2"]);
  harness.receive("n2", chunkAnswer(2, { index: 10, next: 4 }));
  assertEquals(readChunk(harness).take(), ["n2 <- snapshot_request t2 last=10/1 offset=4"]);
});

Deno.test("duplicate snapshot responses do not trigger extra chunks", () => {
  const harness = leaderWithLaggard(6);
  readChunk(harness);
  const answer = chunkAnswer(2, { index: 10, next: 2 });
  harness.receive("n2", answer);
  readChunk(harness).quiet();
  for (let copy = 0; copy < 3; copy++) harness.receive("n2", answer);
  assertEquals(harness.tasks, []);
});

// [S-1]
Deno.test("a follower acknowledges each stored snapshot chunk with the next offset", () => {
  const harness = new RaftHarness({ term: 2 });
  const meta = snapshot([9, 1]);
  harness.receive("n2", chunk(2, { meta, bytes: 2 })).quiet();
  harness.node.onChunkStaged(n2, { meta, nextOffsetBytes: 2 });
  assertEquals(harness.drain().take(), ["n2 <- snapshot_response t2 index=9 next=2"]);
});

// [S-5]
Deno.test("installing a snapshot replaces the whole log if the log lacks the snapshot's last entry", () => {
  const harness = followerWithStaged([9, 2]);
  assertEquals(harness.tasks.map(({ kind }) => kind), ["install"]);
  harness.node.onInstalled({ meta: snapshot([9, 2]), ok: true });
  assertEquals(harness.drain().take(), ["n2 <- snapshot_response t2 index=9 installed"]);
  const { node } = harness;
  assertEquals([node.lastIndex, node.commitIndex, node.durableIndex, node.snapshotIndex], [
    9,
    9,
    9,
    9,
  ]);
});

// [S-5]
Deno.test("installing a snapshot keeps later entries if the log contains the snapshot's last entry (§7, step 6)", () => {
  const harness = followerWithStaged([3, 1]);
  harness.node.onInstalled({ meta: snapshot([3, 1]), ok: true });
  harness.drain();
  assertEquals([harness.node.lastIndex, harness.node.commitIndex, harness.node.durableIndex], [
    5,
    3,
    5,
  ]);
  assertEquals(harness.terms(3), [1, 1, 1]);
});

// [S-5]
Deno.test("entries after an installed snapshot are removed if the log conflicts with it", () => {
  const harness = followerWithStaged([3, 2]);
  harness.node.onInstalled({ meta: snapshot([3, 2]), ok: true });
  harness.drain();
  assertEquals([harness.node.lastIndex, harness.node.commitIndex, harness.node.durableIndex], [
    3,
    3,
    3,
  ]);
  assertEquals(harness.terms(3), [2]);
});

// [S-4]
Deno.test("a corrupt snapshot changes nothing and is requested again", () => {
  const harness = followerWithStaged([9, 1]);
  harness.node.onInstalled({ meta: snapshot([9, 1]), ok: false });
  assertEquals(harness.drain().take(), ["n2 <- snapshot_response t2 index=9 next=0"]);
  assertEquals([harness.node.lastIndex, harness.node.commitIndex], [5, 0]);
  harness.receive("n2", append(2, { previous: [5, 1], entries: [2], commit: 5 })).sync();
  assertEquals(harness.take(), ["n2 <- append_accepted t2 match=6"]);
});

// [S-9]
Deno.test("a snapshot installation and a log write never run concurrently", () => {
  const harness = new RaftHarness({ term: 2 });
  const meta = snapshot([9, 1]);
  harness.receive("n2", append(2, { previous: [0, 0], entries: [1] }));
  harness.receive("n2", chunk(2, { meta }));
  harness.tasks = [];
  harness.node.onChunkStaged(n2, { meta, nextOffsetBytes: 4 });
  assertEquals(harness.drain().tasks, []);
  assertEquals(harness.syncOnce().tasks.map(({ kind }) => kind), ["install"]);
  harness.receive("n3", voteRequest(5, [9, 9], true));
  assertEquals(harness.batch, null);
  harness.node.onInstalled({ meta, ok: true });
  assertEquals(harness.drain().batch?.hardState?.term === 5, true);
});

// [S-9]
Deno.test("while installing a snapshot, a follower ignores appends and does not advance its commit index", () => {
  const harness = followerWithStaged([9, 1]);
  harness.receive("n2", append(2, { previous: [5, 1], entries: [2], commit: 6 }));
  harness.receive("n2", heartbeat(2, { commit: 5 }));
  assertEquals(harness.take(), ["n2 <- heartbeat_response t2 round=0"]);
  assertEquals([harness.node.lastIndex, harness.node.commitIndex], [5, 0]);
});

// [E-13]
Deno.test("a node that is installing a snapshot does not campaign", () => {
  const harness = followerWithStaged([9, 1]);
  assertEquals(harness.wait(10_000).node.role, "follower");
});

// [S-9]
Deno.test("a snapshot installation completes even if the term changes meanwhile", () => {
  const harness = followerWithStaged([9, 1]);
  harness.receive("n3", heartbeat(4)).quiet();
  harness.node.onInstalled({ meta: snapshot([9, 1]), ok: true });
  harness.drain().sync();
  assertEquals(harness.node.commitIndex, 9);
  assertEquals(harness.take().includes("n2 <- snapshot_response t4 index=9 installed"), true);
});

// [S-9]
Deno.test("a node that has become leader does not install a received snapshot", () => {
  const harness = new RaftHarness({ term: 1, log: [1, 1, 1, 1, 1] });
  const meta = snapshot([3, 1]);
  harness.receive("n2", chunk(1, { meta })).becomeLeader();
  harness.node.onChunkStaged(n2, { meta, nextOffsetBytes: 4 });
  harness.drain();
  assertEquals([harness.node.role, harness.node.isInstalling], ["leader", false]);
  assertEquals(harness.tasks.filter(({ kind }) => kind === "install"), []);
});

// [D-3]
Deno.test("a follower reports a snapshot as installed only once the entries it covers are durable", () => {
  const harness = new RaftHarness({ term: 2 });
  harness.receive("n2", append(2, { previous: [0, 0], entries: [1, 1, 1], commit: 3 }));
  harness.quiet().receive("n2", chunk(2, { meta: snapshot([3, 1]) }));
  assertEquals(harness.take(), []);
  assertEquals(harness.sync().take(), [
    "n2 <- append_accepted t2 match=3",
    "n2 <- snapshot_response t2 index=3 installed",
  ]);
});

// [S-9]
Deno.test("drain() does not report hasMore for committed entries blocked by a snapshot installation", () => {
  const harness = new RaftHarness({ term: 2 });
  const terms = Array.from({ length: 600 }, () => 2);
  harness.receive("n2", append(2, { previous: [0, 0], entries: terms })).sync();
  const meta = snapshot([700, 2]);
  harness.receive("n2", chunk(2, { meta }));
  harness.node.step(n2, heartbeat(2, { commit: 600 }));
  harness.node.onChunkStaged(n2, { meta, nextOffsetBytes: 4 });
  assertEquals(harness.node.drain().hasMore, false);
});

// [S-8]
Deno.test("a follower accepts an append whose previous entry is the snapshot's last entry (R5)", () => {
  const harness = new RaftHarness({ term: 2, snapshot: snapshot([9, 1]) });
  harness.receive("n2", append(2, { previous: [9, 1], entries: [2] })).sync();
  assertEquals(harness.take(), ["n2 <- append_accepted t2 match=10"]);
});

// [S-8]
Deno.test("a leader sends entries, not a snapshot, to a follower whose log ends at the snapshot's last entry (R5)", () => {
  const harness = new RaftHarness({ term: 1, snapshot: snapshot([9, 1]), log: [1] }).becomeLeader();
  harness.receive("n2", rejected(2, { index: 10, hint: [9, 1] }));
  assertEquals(harness.take(), ["n2 <- append_request t2 prev=9/1 [1,2] commit=9"]);
});

//
Deno.test("a follower accepts an append that starts before its snapshot (R3)", () => {
  const harness = new RaftHarness({ term: 2, snapshot: snapshot([9, 1]), log: [1, 1] });
  harness.receive("n2", append(2, { previous: [4, 1], entries: [1, 1, 1] })).sync();
  assertEquals(harness.take(), ["n2 <- append_accepted t2 match=9"]);
  harness.receive("n2", append(2, { previous: [4, 1], entries: [1, 1, 1, 1, 1, 1, 2] })).sync();
  assertEquals(harness.take(), ["n2 <- append_accepted t2 match=11"]);
  assertEquals(harness.terms(9), [1, 1, 2]);
});

/** Whether the leader still holds what comes after each of these places. */
function held(harness: RaftHarness, indexes: readonly number[]): boolean[] {
  return indexes.map((index) => harness.node.termAt(index as LogIndex) !== null);
}

// [S-10]
Deno.test("compact removes only entries that a snapshot covers", () => {
  const harness = new RaftHarness({ term: 1, log: [1, 1, 1, 1, 1, 1] });
  harness.node.compact(3 as LogIndex);
  assertEquals(held(harness, [0]), [true]);
  harness.node.onSnapshotSaved(snapshot([5, 1]));
  harness.node.compact(3 as LogIndex);
  assertEquals(held(harness, [2, 3, 5, 6]), [false, true, true, true]);
  harness.node.compact(6 as LogIndex);
  assertEquals(held(harness, [4, 5, 6]), [false, true, true]);
});
