// A replica from its start until it may answer from its own state, and the records that it leaves.

import { assert, assertEquals } from "@std/assert";
import type { LogIndex, StoredEntry } from "@raftkv/core/raft";
import { append, entries, position } from "../../support/harness/raft_messages.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

const LOG = [3, 3, 3, 3, 3];

/** Answers the replica's request for a read index. */
function grant(harness: ReplicaHarness, index: number): void {
  const { requestId } = harness.take("read_index_request").at(-1)!;
  const granted = { index: index as LogIndex, proof: "quorum" } as const;
  harness.receive("n2", { type: "read_index_response", requestId, granted });
}

/** A follower that has its state of one entry, and has recorded it at time 0. */
function serving(): ReplicaHarness {
  const harness = new ReplicaHarness({ term: 3, log: [3], lastApplied: position([1, 3]) });
  return harness.linked().follow(3);
}

/** Commits one more entry. */
function commit(harness: ReplicaHarness): void {
  const last = harness.lastIndex;
  harness.receive("n2", append(3, { previous: [last, 3], entries: [3], commit: last + 1 }));
}

//
Deno.test("on restart, a node replays its log up to the persisted lastApplied entry without a leader, and no further", () => {
  const harness = new ReplicaHarness({ term: 3, log: LOG, lastApplied: position([4, 3]) }).drain();
  assertEquals([harness.replica.hasState, harness.machine.lines.length], [true, 4]);
  assertEquals(harness.end(harness.awaitState()), "has_state");
  assertEquals(harness.linked().follow(3).take("read_index_request"), []);
});

//
Deno.test("requests waiting for the startup log replay fail only at their full deadline", () => {
  const harness = new ReplicaHarness({ term: 3, log: LOG, lastApplied: position([5, 3]) });
  harness.isBusy = true;
  const [patient, hasty] = [harness.awaitState(1_000), harness.awaitState(900)];
  harness.nowMs = 900;
  harness.step({ kind: "tick" }).drain();
  assertEquals([harness.end(patient), harness.end(hasty)], [null, "no_leader"]);
  assertEquals([harness.machine.lines.length, harness.recorded], [4, []]);
  assertEquals([harness.drain().end(patient), harness.recorded], ["has_state", [5]]);
});

//
Deno.test("a persisted lastApplied position that does not match the log commits nothing", () => {
  for (const lastApplied of [position([6, 4]), position([4, 4])]) {
    const harness = new ReplicaHarness({ term: 4, log: LOG, lastApplied }).linked();
    assertEquals([harness.replica.hasState, harness.replica.status().commitIndex], [false, 0]);
    harness.receive("n2", append(4, { previous: [3, 3], entries: [4, 4, 4], commit: 3 }));
    assertEquals([harness.replica.hasState, harness.recorded], [false, []]);
    harness.receive("n2", append(4, { previous: [6, 4], commit: 6 }));
    assert(harness.replica.hasState);
  }
});

//
Deno.test("a node with a corrupt entry finishes its startup replay once a peer supplies the entry, without a leader", () => {
  const stored = entries(0, LOG).map((entry): StoredEntry =>
    entry.index === 2 ? { kind: "lost", index: entry.index, term: entry.term } : entry
  );
  const harness = new ReplicaHarness({ term: 3, stored, lastApplied: position([4, 3]) }).linked();
  assertEquals([harness.replica.hasState, harness.machine.lines.length], [false, 1]);
  harness.receive("n2", { type: "entries_response", entries: entries(1, [3]) });
  assertEquals([harness.replica.hasState, harness.machine.lines.length], [true, 4]);
});

//
Deno.test("without a persisted lastApplied, a node is not caught up and persists none until it applies a read index", () => {
  const harness = new ReplicaHarness({ term: 3, lastApplied: null }).linked();
  assertEquals(harness.replica.pendingCount, 0, "its own read keeps no process alive");
  harness.receive("n2", append(3, { previous: [0, 0], entries: LOG, commit: 3 }));
  const waiting = harness.awaitState();
  grant(harness, 4);
  assertEquals([harness.end(waiting), harness.replica.lastApplied], [null, null]);
  assertEquals(harness.recorded, []);
  harness.receive("n2", append(3, { previous: [5, 3], commit: 4 }));
  assertEquals([harness.end(waiting), harness.recorded], ["has_state", [4]]);
});

Deno.test("a snapshot that becomes due during the startup replay is taken when the replay ends", () => {
  const lastApplied = position([5, 3]);
  const harness = new ReplicaHarness({ term: 3, log: LOG, lastApplied, snapshotLogBytesMin: 1 });
  harness.isBusy = true;
  for (const _ of LOG) harness.drain();
  const saved = harness.tasks.filter((task) => task.kind === "save_snapshot");
  assertEquals(saved.map(({ point }) => point.last), [lastApplied]);
});

Deno.test("a request to a node that needs peers to catch up fails early with no_leader, so the client can try another", () => {
  const harness = new ReplicaHarness({ term: 3, log: LOG, lastApplied: null }).linked();
  const [short, long] = [harness.awaitState(1_000), harness.awaitState(60_000)];
  const ends = () => [harness.end(short), harness.end(long)];
  harness.wait(499);
  assertEquals(ends(), [null, null]);
  harness.wait(51);
  assertEquals(ends(), ["no_leader", null]);
  harness.wait(3_500);
  assertEquals(ends(), ["no_leader", "no_leader"]);
  const last = harness.awaitState();
  assertEquals(harness.step({ kind: "stop" }).end(last), "stopping");
  assertEquals(harness.replies.length, 3, "the node's own read gets no reply");
});

//
Deno.test("a single voter is caught up only after applying its whole log, with or without a persisted lastApplied", () => {
  for (const lastApplied of [null, position([2, 3])]) {
    const harness = new ReplicaHarness({ size: 1, term: 3, log: LOG, lastApplied });
    harness.diskHangs = true;
    const waiting = harness.awaitState(900);
    assertEquals(harness.wait(800).end(waiting), null);
    harness.diskHangs = false;
    assertEquals([harness.sync().end(waiting), harness.machine.lines.length], ["has_state", 5]);
  }
});

//
Deno.test("a node persists its lastApplied position once a second, and not while idle", () => {
  const harness = serving();
  for (let count = 0; count < 25; count++) commit(harness.wait(100));
  assertEquals(harness.recorded, [1, 10, 20]);
  assertEquals(harness.wait(499).recorded, [1, 10, 20]);
  assertEquals(harness.wait(1).recorded, [1, 10, 20, 26]);
  assertEquals(harness.wait(60_000).recorded, [1, 10, 20, 26]);
});

//
Deno.test("persisting lastApplied waits up to 250 ms for that entry to be durable", () => {
  const harness = serving().wait(1_000);
  harness.diskHangs = true;
  commit(harness);
  assertEquals([harness.machine.lines.length, harness.recorded], [2, [1]]);
  assertEquals(harness.sync().recorded, [1, 2]);
  commit(harness.wait(1_000));
  assertEquals(harness.wait(249).recorded, [1, 2]);
  assertEquals(harness.wait(1).recorded, [1, 2, 3]);
});
