import { assertEquals } from "@std/assert";
import { type Entry, isCorrupt, type StoredEntry } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  append,
  configurationEntry,
  entries,
  heartbeat,
  members,
  preVoteRequest,
  rejected,
  snapshot,
  timeoutNow,
  voteRequest,
} from "../../support/harness/raft_messages.ts";

/** Entries of which some are lost to damage. */
function withLost(held: readonly Entry[], lost: readonly number[]): StoredEntry[] {
  return held.map((entry) => {
    const { index, term } = entry;
    return lost.includes(index) ? { kind: "lost", index, term } : entry;
  });
}

/** A node in term 3 whose log has lost entry 2 of four. */
function damaged(): RaftHarness {
  return new RaftHarness({ term: 3, stored: withLost(entries(0, [1, 2, 2, 3]), [2]) });
}

/** A node in term 3 whose snapshots are all gone: its log begins behind entry 5. */
function stateless(): RaftHarness {
  return new RaftHarness({ term: 3, base: [5, 2], log: [3, 3] });
}

// [E-13]
//
Deno.test("a node with a corrupt entry does not campaign, however long there is no leader (S7)", () => {
  for (const harness of [damaged(), stateless()]) {
    assertEquals([harness.wait(20_000).take(), harness.node.role], [[], "follower"]);
  }
});

// [E-13]
//
Deno.test("a node with a corrupt entry ignores the leader's timeout_now", () => {
  const harness = damaged().receive("n2", heartbeat(3)).sync().quiet();
  harness.receive("n2", timeoutNow(3));
  assertEquals([harness.sync().take(), harness.node.role], [[], "follower"]);
});

// [D-6]
//
Deno.test("a node with a corrupt entry still compares candidates' logs with its full log when voting", () => {
  for (const [last, granted] of [[[3, 2], false], [[4, 3], true]] as const) {
    const harness = damaged().wait(1_000).receive("n2", preVoteRequest(4, last));
    harness.receive("n2", voteRequest(4, last)).sync();
    const votes = harness.take().map((line) => line.endsWith("granted"));
    assertEquals(votes, [granted, granted]);
  }
  const harness = stateless().wait(1_000).receive("n2", voteRequest(4, [7, 3])).sync();
  assertEquals(harness.take(), ["n2 <- vote_response t4 granted"]);
});

// [D-6]
//
Deno.test("a follower rejects an append past a corrupt entry and hints at the last intact position before it", () => {
  const harness = damaged();
  harness.receive("n2", append(3, { previous: [4, 3], entries: [3], commit: 4 })).sync();
  assertEquals(harness.take(), ["n2 <- append_rejected t3 at=4 hint=1/1 damaged"]);
  assertEquals([harness.terms(), harness.committed.length], [[1, 2, 2, 3], 0]);
});

// [D-6]
//
Deno.test("a follower applies only the entries before a corrupt entry, whatever the leader has committed", () => {
  const harness = damaged().receive("n2", heartbeat(3, { commit: 4 }));
  assertEquals(harness.committed.map(({ index }) => Number(index)), [1]);
});

// [D-6]
//
Deno.test("an append with a copy of a corrupt entry repairs the log, and is acknowledged once that is durable", () => {
  const harness = damaged();
  harness.receive("n2", append(3, { previous: [1, 1], entries: [2, 2, 3], commit: 4 }));
  assertEquals(harness.take(), []);
  assertEquals(harness.batch?.repairs.map(({ index }) => Number(index)), [2]);
  assertEquals(harness.batch?.entries, []);
  assertEquals(harness.sync().take(), ["n2 <- append_accepted t3 match=4"]);
  assertEquals([harness.node.repair.isWhole, harness.committed.length], [true, 4]);
});

// [D-7]
Deno.test("a corrupt entry that a new leader overwrites needs no repair", () => {
  const harness = damaged();
  harness.receive("n2", append(3, { previous: [1, 1], entries: [3, 3] })).sync();
  assertEquals([harness.terms(), harness.node.repair.isWhole], [[1, 3, 3], true]);
  assertEquals(harness.take(), ["n2 <- append_accepted t3 match=3"]);
});

// [D-6]
//
Deno.test("a corrupt entry is restored from a peer's entry with the same index and term, without a leader", () => {
  const [first, second, third, fourth] = entries(0, [1, 2, 2, 3]) as [Entry, Entry, Entry, Entry];
  const peer = new RaftHarness({ term: 9, stored: withLost([first, second, third], [3]) });
  const harness = new RaftHarness({
    term: 3,
    stored: withLost([first, second, third, fourth], [2, 3, 4]),
  });
  assertEquals(harness.node.repair.lost.length, 3);
  const supplied = peer.node.repair.supply(harness.node.id, harness.node.repair.lost);
  assertEquals(supplied, [second]);
  assertEquals(harness.node.repair.restore(supplied), true);
  assertEquals(harness.node.repair.restore(supplied), false, "once is enough");
  assertEquals(
    harness.node.repair.restore(entries(0, [1, 1, 1])),
    false,
    "another history's is another's",
  );
  assertEquals(harness.drain().batch?.repairs, [second]);
  assertEquals(harness.node.repair.lost.map(({ index }) => Number(index)), [3, 4]);
});

// [D-6]
//
Deno.test("for any set of corrupt entries, a node requests exactly those and is fully repaired by them", () => {
  const held = entries(0, [1, 2, 2, 3, 3]);
  for (let choice = 1; choice < 1 << held.length; choice++) {
    const lost = held.filter((_, place) => choice & 1 << place);
    const indexes = lost.map(({ index }) => Number(index));
    const harness = new RaftHarness({ term: 3, stored: withLost(held, indexes) });
    const { repair } = harness.node;
    assertEquals(repair.lost.map(({ index }) => Number(index)), indexes);
    const supplied = new RaftHarness({ term: 3, stored: held }).node.repair.supply(
      harness.node.id,
      repair.lost,
    );
    assertEquals([repair.restore(supplied), repair.isWhole, supplied], [true, true, lost]);
    assertEquals(harness.drain().batch?.repairs, lost);
  }
});

// [D-7]
//
Deno.test("a corrupt configuration applies again once it is repaired", () => {
  const joining = configurationEntry([2, 2], members(5));
  const stored = withLost([entries(0, [1])[0]!, joining, ...entries(2, [2])], [2]);
  const harness = new RaftHarness({ term: 3, stored });
  assertEquals(harness.node.configuration.voters.length, 3);
  harness.node.repair.restore([joining]);
  assertEquals(
    [harness.node.configuration.voters.length, Number(harness.node.configurationIndex)],
    [
      5,
      2,
    ],
  );
});

// [D-7]
Deno.test("corrupt entries that a snapshot covers need no repair", () => {
  const stored = withLost(entries(0, [1, 1, 1, 1]), [2]);
  const harness = new RaftHarness({ term: 3, base: [0, 0], snapshot: snapshot([3, 1]), stored });
  assertEquals([harness.node.repair.isWhole, harness.terms(3), stored.filter(isCorrupt).length], [
    true,
    [1, 1],
    1,
  ]);
  assertEquals(harness.becomeLeader().node.role, "leader");
});

// [D-7]
//
Deno.test("a node that lost its snapshot rejects every append as damaged", () => {
  const harness = stateless();
  for (const previous of [[7, 3], [5, 2], [0, 0]] as const) {
    harness.receive("n2", append(3, { previous, entries: previous[0] === 0 ? [1] : [3] }));
    assertEquals(harness.take(), [`n2 <- append_rejected t3 at=${previous[0]} hint=0/0 damaged`]);
  }
  assertEquals([harness.batch, harness.committed], [null, []]);
});

// [D-7]
//
Deno.test("a node that lost its snapshot installs a snapshot only if it reaches the start of its log", () => {
  const harness = stateless();
  const request = (last: readonly [number, number]) => ({
    type: "snapshot_request" as const,
    term: append(3, { previous: [0, 0] }).term,
    chunk: { meta: snapshot(last), offsetBytes: 0, data: new Uint8Array(4) },
  });
  harness.receive("n2", request([4, 2]));
  assertEquals(harness.tasks, []);
  harness.receive("n2", request([6, 3]));
  assertEquals(harness.tasks.map(({ kind }) => kind), ["stage_chunk"]);
  const meta = snapshot([6, 3]);
  harness.node.onChunkStaged("n2" as never, { meta, nextOffsetBytes: 4 });
  harness.drain().node.onInstalled({ meta, ok: true });
  harness.drain();
  assertEquals([harness.node.repair.isWhole, harness.terms(6)], [true, [3, 3]]);
});

// [D-6]
//
Deno.test("a leader resends from a damaged follower's last intact entry, even entries it had acknowledged", () => {
  const harness = new RaftHarness({ term: 1, log: [1, 1] }).becomeLeader().sync();
  harness.receive("n2", { ...rejected(2, { index: 2, hint: [0, 0] }), isDamaged: false }).quiet();
  const accept = { type: "append_accepted", term: harness.node.term, matchIndex: 3 } as never;
  harness.receive("n2", accept).quiet();
  harness.node.onPeerUp("n2" as never);
  harness.drain().quiet();
  harness.receive("n2", rejected(2, { index: 3, hint: [1, 1], isDamaged: true }));
  assertEquals(harness.take(), ["n2 <- append_request t2 prev=1/1 [1,2] commit=3"]);
});

// [D-7]
Deno.test("a leader starts a snapshot transfer to a follower that lost its state, if it has a snapshot", () => {
  const bare = new RaftHarness({ term: 1, log: [1] }).becomeLeader();
  bare.receive("n2", rejected(2, { index: 1, hint: [0, 0], isDamaged: true }));
  assertEquals(bare.take().length, 1);
  bare.receive("n2", rejected(2, { index: 0, hint: [0, 0], isDamaged: true }));
  assertEquals([bare.take(), bare.tasks], [[], []]);
  const harness = new RaftHarness({ term: 1, snapshot: snapshot([9, 1]), log: [1] }).becomeLeader();
  harness.receive("n2", rejected(2, { index: 10, hint: [0, 0], isDamaged: true }));
  harness.receive("n2", rejected(2, { index: 9, hint: [0, 0], isDamaged: true }));
  assertEquals(harness.tasks.map(({ kind }) => kind), ["read_chunk"]);
});
