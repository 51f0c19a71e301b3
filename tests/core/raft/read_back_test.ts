// Entries leave memory, and are read back from storage.

import { assert, assertEquals } from "@std/assert";
import type { LogIndex, NodeId, StoredEntry } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  append,
  chunk,
  configurationEntry,
  entries,
  heartbeat,
  members,
  position,
  rejected,
  snapshot,
} from "../../support/harness/raft_messages.ts";

/** Memory for two entries. */
const logMemoryBytes = 600;
const SIX = [1, 1, 1, 1, 1, 1];
const n2 = "n2" as NodeId;

function indexesOf(list: readonly StoredEntry[]): number[] {
  return list.map(({ index }) => index);
}

function inMemory({ node }: RaftHarness): number[] {
  return indexesOf(node.inspect(100).entries);
}

/** Ends the only task, which must be a read, with the entries from `first` on. Returns those to send. */
function endRead(harness: RaftHarness, stored: readonly StoredEntry[]): readonly StoredEntry[] {
  const [task, ...others] = harness.tasks.splice(0);
  assert(task?.kind === "read_entries" && others.length === 0, JSON.stringify(task));
  const read = stored.filter(({ index }) => index >= task.first && index <= task.last);
  const copies = harness.node.onEntriesRead(task.reader, read);
  harness.drain();
  return copies;
}

function losing(index: number): StoredEntry[] {
  return entries(0, SIX).with(index - 1, { kind: "lost", ...position([index, 1]) } as never);
}

/** Returns a follower that has six committed entries, and has asked for the first four. */
function replaying(stored: readonly StoredEntry[] = entries(0, SIX)): RaftHarness {
  return new RaftHarness({ term: 1, stored, logMemoryBytes })
    .receive("n2", heartbeat(1, { commit: 6 })).quiet();
}

/** Returns a leader that has applied its seven entries, and has asked for those that n3 lacks. */
function leaderWithLaggard(): RaftHarness {
  const harness = new RaftHarness({ term: 1, log: SIX, logMemoryBytes }).becomeLeader().sync();
  harness.receive("n2", accepted(2, 7));
  while (harness.committed.length < 7) endRead(harness, entries(0, SIX));
  harness.receive("n3", rejected(2, { index: 6, hint: [1, 1] }));
  assertEquals(harness.tasks, [], "a probe needs no entries");
  return harness.receive("n3", accepted(2, 1)).quiet();
}

function sentEntries({ sent }: RaftHarness): number[] {
  return sent.flatMap(({ message }) =>
    message.type === "append_request" ? indexesOf(message.entries) : []
  );
}

// [S-13]
Deno.test("an entry leaves memory only once it is durable", () => {
  const harness = new RaftHarness({ logMemoryBytes });
  harness.receive("n2", append(1, { previous: [0, 0], entries: SIX }));
  assertEquals(inMemory(harness), [1, 2, 3, 4, 5, 6]);
  assertEquals([inMemory(harness.sync()), harness.terms()], [[5, 6], SIX]);
});

// [S-13]
Deno.test("an entry stays in memory while the disk holds one of another term at its index", () => {
  const harness = new RaftHarness({ term: 1, log: SIX, logMemoryBytes });
  harness.receive("n2", append(2, { previous: [1, 1], entries: [2, 2, 2, 2] }));
  assertEquals(inMemory(harness), [2, 3, 4, 5]);
  assertEquals(inMemory(harness.sync()), [4, 5]);
});

// [S-13]
Deno.test("committed entries that have left memory are applied once they are read back", () => {
  const harness = replaying();
  assertEquals([harness.committed, harness.node.drain().hasMore], [[], false]);
  endRead(harness, entries(0, SIX));
  assertEquals([harness.committed, harness.tasks], [entries(0, SIX), []]);
});

Deno.test("a drain that holds the application applies nothing, reports no more work, and unloads", () => {
  const harness = new RaftHarness({ logMemoryBytes });
  const hold = () => harness.node.drain(() => true, { holdsApplying: true });
  harness.node.step(n2, append(1, { previous: [0, 0], entries: SIX, commit: 6 }));
  harness.node.onPersisted(hold().persist!.ticket);
  const { committed, hasMore, tasks } = hold();
  assertEquals([committed, hasMore, tasks, inMemory(harness)], [[], false, [], [5, 6]]);
});

// [S-13]
Deno.test("an entry that is read back with another term than the log's is not applied", () => {
  const harness = replaying();
  endRead(harness, entries(0, [1, 2, 2, 2]));
  assertEquals(indexesOf(harness.committed), [1]);
  endRead(harness, entries(0, SIX));
  assertEquals(harness.committed, entries(0, SIX));
});

// [S-13]
Deno.test("a lagging follower gets the entries that are read back, and then those in memory", () => {
  const harness = leaderWithLaggard();
  assertEquals(sentEntries(harness), []);
  endRead(harness, entries(0, SIX));
  assertEquals(sentEntries(harness), [2, 3, 4, 5, 6, 7]);
});

//
Deno.test("a leader replaces an applied entry that turns out corrupt by a snapshot, and leads on", () => {
  const harness = leaderWithLaggard();
  endRead(harness, losing(3));
  const { node } = harness;
  assertEquals([sentEntries(harness), node.role], [[], "leader"]);
  assert(node.snapshotDemandAt(7 as LogIndex).isNeeded);
  node.onSnapshotSaved(snapshot([7, 2]));
  assertEquals(harness.drain().tasks.map(({ kind }) => kind), ["read_chunk"]);
  assertEquals(node.snapshotDemandAt(7 as LogIndex).isNeeded, false);
});

Deno.test("a follower gets the snapshot if storage has compacted its entries unasked", () => {
  const harness = leaderWithLaggard();
  harness.node.onSnapshotSaved(snapshot([6, 1]));
  endRead(harness, []);
  assertEquals(harness.tasks.map(({ kind }) => kind), ["read_chunk"]);
});

//
Deno.test("a committed entry that turns out corrupt is repaired before it is applied", () => {
  const repairs: Record<string, (harness: RaftHarness) => unknown> = {
    "by a peer": (harness) => harness.node.repair.restore(entries(2, [1])),
    "by the leader": (harness) =>
      harness.receive("n2", append(1, { previous: [2, 1], entries: [1], commit: 6 })),
  };
  for (const [name, repair] of Object.entries(repairs)) {
    const harness = replaying();
    endRead(harness, losing(3));
    assertEquals([indexesOf(harness.committed), harness.node.repair.lost], [[1, 2], [
      position([3, 1]),
    ]]);
    harness.tasks = [];
    repair(harness);
    assertEquals(harness.drain().batch?.repairs, entries(2, [1]), name);
    endRead(harness.sync(), entries(0, SIX));
    assertEquals(harness.committed, entries(0, SIX), name);
  }
});

//
Deno.test("an entry that could not be read once is repaired from the node's own disk", () => {
  const harness = replaying();
  endRead(harness, losing(3));
  endRead(harness, entries(0, SIX));
  assertEquals([harness.node.repair.isWhole, indexesOf(harness.committed)], [true, [1, 2, 3]]);
});

//
Deno.test("a snapshot replaces a committed entry that turns out corrupt, and later configurations stay", () => {
  const grown = configurationEntry([4, 1], members(4));
  const harness = replaying(entries(0, SIX).with(3, grown));
  endRead(harness, losing(2).with(3, grown));
  const meta = snapshot([3, 1]);
  harness.receive("n2", chunk(1, { meta }));
  harness.node.onChunkStaged(n2, { meta, nextOffsetBytes: meta.sizeBytes });
  assertEquals(harness.drain().tasks.at(-1)?.kind, "install");
  harness.node.onInstalled({ meta, ok: true });
  const { repair, commitIndex, configuration } = harness.node;
  assertEquals([repair.isWhole, commitIndex, configuration.members.length], [true, 6, 4]);
});

//
Deno.test("a leader steps down if an entry that it has yet to apply turns out corrupt", () => {
  const harness = new RaftHarness({ term: 1, log: SIX, logMemoryBytes }).becomeLeader().sync();
  endRead(harness.receive("n2", accepted(2, 7)), losing(3));
  assertEquals([harness.node.role, harness.node.stepDownReason], ["follower", "corrupt_log"]);
});

//
Deno.test("a follower gets a snapshot while a read of the log has stalled, and the late entries are dropped", () => {
  const harness = leaderWithLaggard();
  const { node } = harness;
  const [late] = harness.tasks.splice(0);
  node.onDiskStalled({ log: true, snapshot: false, writes: false });
  harness.drain();
  assert(node.snapshotDemandAt(7 as LogIndex).isNeeded);
  node.onSnapshotSaved(snapshot([7, 2]));
  assertEquals(harness.drain().tasks.map(({ kind }) => kind), ["read_chunk"]);
  harness.tasks = [late!];
  endRead(harness, entries(0, SIX));
  assertEquals([sentEntries(harness), node.isHandingOver], [[], false]);
});

//
Deno.test("a leader that cannot read the entries to apply hands over to a voter that has them", () => {
  const harness = new RaftHarness({ term: 1, log: SIX, logMemoryBytes }).becomeLeader().sync();
  harness.receive("n2", accepted(2, 7)).quiet();
  harness.node.onDiskStalled({ log: true, snapshot: false, writes: false });
  assert(harness.node.isHeldUpByDisk);
  const { sent } = harness.wait(1);
  assertEquals(sent.filter(({ message }) => message.type === "timeout_now").map(({ to }) => to), [
    n2,
  ]);
});

//
Deno.test("a leader whose writes wait for stalled disk work hands over, and pauses before it tries again", () => {
  const harness = new RaftHarness().becomeLeader().sync();
  harness.receive("n2", accepted(harness.node.term, 1)).quiet();
  harness.node.onDiskStalled({ log: false, snapshot: false, writes: true });
  assert(harness.node.isHeldUpByDisk);
  for (let count = 0; count < 10; count++) {
    harness.wait(500).receive("n2", accepted(harness.node.term, 1));
  }
  const asked = harness.sent.filter(({ message }) => message.type === "timeout_now");
  assertEquals([asked.map(({ to }) => to), harness.node.role], [[n2], "leader"]);
});

//
Deno.test("a node reads back the entries that a peer needs for a repair, and supplies the intact ones", () => {
  const harness = new RaftHarness({ term: 1, log: SIX, logMemoryBytes });
  const positions = [2, 3, 6].map((index) => position([index, 1]));
  assertEquals(indexesOf(harness.node.repair.supply(n2, positions)), [6]);
  assertEquals(indexesOf(endRead(harness.drain(), losing(2))), [3]);
});

Deno.test("the history of a snapshot does not depend on which entries are in memory", () => {
  const stored = entries(0, [1, 1, 1, 2, 2, 3, 3, 3]).map((entry) => ({
    ...entry,
    timeMs: entry.index,
  }));
  const [small, large] = [logMemoryBytes, 1 << 20].map((logMemoryBytes) => {
    const options = { term: 3, base: [0, 0] as const, snapshot: snapshot([1, 1]) };
    const harness = new RaftHarness({ ...options, stored, logMemoryBytes });
    harness.receive("n2", heartbeat(3, { commit: 8 }));
    if (harness.tasks.length > 0) endRead(harness, stored);
    return harness.node.historyAt(8 as LogIndex);
  });
  assertEquals([small, small?.sinceMs, small?.terms.map(({ timeMs }) => timeMs)], [large, 2, [
    4,
    6,
  ]]);
});
