import { assertEquals } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { type HarnessOptions, RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  append,
  entries,
  heartbeat,
  heartbeatAnswer,
  rejected,
  snapshot,
} from "../../support/harness/raft_messages.ts";

const payload = new Uint8Array(8);

/** A leader whose own disk is done. */
function leader(options: HarnessOptions): RaftHarness {
  return new RaftHarness(options).becomeLeader().sync().quiet();
}

/** A leader in term 2 whose no-op at 1 is committed and whose followers replicate. */
function settled(options: HarnessOptions = {}): RaftHarness {
  const harness = leader({ term: 1, ...options });
  for (const peer of harness.node.configuration.voters.slice(1)) {
    harness.receive(peer, accepted(harness.node.term, harness.node.lastIndex));
  }
  return harness.quiet();
}

/** Keeps `peers` in touch for a while. */
function keepTouch(harness: RaftHarness, options: { ms: number; peers: readonly string[] }): void {
  for (let waited = 0; waited < options.ms; waited += 50) {
    for (const peer of options.peers) harness.receive(peer, heartbeatAnswer(harness.node.term));
    harness.wait(50);
  }
}

//
Deno.test("a new leader begins with a no-op of its own term (§8)", () => {
  const harness = new RaftHarness({ term: 1, log: [1] }).becomeLeader();
  assertEquals(harness.batch?.entries.map(({ kind, term }) => `${kind} ${term}`), ["noop 2"]);
});

// [C-2]
Deno.test("an entry of an earlier term is not committed by counting replicas (§5.4.2, E11)", () => {
  const harness = leader({ term: 3, log: [1, 2] });
  harness.receive("n2", accepted(4, 2)).receive("n3", accepted(4, 2));
  assertEquals(harness.node.commitIndex === 0, true);
  harness.receive("n2", accepted(4, 3));
  assertEquals([harness.node.commitIndex === 3, harness.committed.length], [true, 3]);
});

// [C-1]
Deno.test("an entry is committed once a majority, counting the leader, has persisted it", () => {
  const harness = leader({ size: 5, term: 3 });
  harness.receive("n2", accepted(4, 1));
  assertEquals(harness.node.commitIndex === 0, true);
  harness.receive("n3", accepted(4, 1));
  assertEquals(harness.node.commitIndex === 1, true);
});

// [C-1]
Deno.test("the leader counts toward the commit quorum only after persisting the entry (R10)", () => {
  const harness = new RaftHarness({ term: 3 }).becomeLeader().receive("n2", accepted(4, 1));
  assertEquals(harness.node.commitIndex === 0, true);
  harness.receive("n3", accepted(4, 1));
  assertEquals(harness.node.commitIndex === 1, true);
});

// [C-1]
Deno.test("duplicate acknowledgements from one follower count once toward the quorum (R6)", () => {
  const harness = leader({ size: 5, term: 3 });
  for (let copy = 0; copy < 5; copy++) harness.receive("n2", accepted(4, 1));
  assertEquals(harness.node.commitIndex === 0, true);
});

//
Deno.test("an acknowledgement of a node that is no member is ignored", () => {
  const harness = leader({ term: 3 }).receive("n9", accepted(4, 1));
  assertEquals(harness.node.commitIndex === 0, true);
});

// [C-1]
Deno.test("an acknowledgement of entries that the leader lacks is ignored", () => {
  const harness = leader({ term: 3 }).receive("n2", accepted(4, 9));
  assertEquals([harness.node.role, harness.node.commitIndex === 0], ["leader", true]);
  harness.receive("n3", accepted(4, 1));
  assertEquals(harness.node.commitIndex === 1, true);
});

//
Deno.test("a late acknowledgement of an earlier term is ignored (R7)", () => {
  const harness = leader({ term: 3 }).receive("n2", accepted(3, 1));
  assertEquals(harness.node.commitIndex === 0, true);
});

// [C-5]
Deno.test("a new commit index is sent at once to followers that have the entry", () => {
  const harness = settled();
  harness.node.propose(payload);
  harness.drain().sync().quiet().receive("n2", accepted(2, 2));
  assertEquals(harness.take(), ["n2 <- heartbeat_request t2 commit=2 round=0"]);
});

// [C-3]
Deno.test("a heartbeat's commit index never exceeds what its receiver has", () => {
  const harness = settled();
  harness.node.propose(payload);
  harness.drain().sync().receive("n2", accepted(2, 2)).quiet();
  harness.wait(100);
  assertEquals(harness.take(), [
    "n2 <- heartbeat_request t2 commit=2 round=0",
    "n3 <- heartbeat_request t2 commit=1 round=0",
  ]);
});

//
Deno.test("commands proposed between two drain() calls are batched into one append per follower", () => {
  const harness = settled();
  for (let count = 0; count < 3; count++) harness.node.propose(payload);
  assertEquals(harness.drain().take(), [
    "n2 <- append_request t2 prev=1/2 [2,2,2] commit=1",
    "n3 <- append_request t2 prev=1/2 [2,2,2] commit=1",
  ]);
  assertEquals(harness.batch?.entries.length, 3);
});

// [P-4]
Deno.test("proposals are refused while too many bytes are uncommitted", () => {
  const harness = settled({ windows: { uncommittedBytesMax: 100 } });
  const kinds = [1, 2, 3, 4].map(() => harness.node.propose(payload).kind);
  assertEquals(kinds, ["appended", "appended", "appended", "refused"]);
  harness.drain().sync().receive("n2", accepted(2, 4));
  assertEquals(harness.node.propose(payload).kind, "appended");
});

// [P-4]
Deno.test("a new leader counts inherited uncommitted entries toward uncommittedBytesMax", () => {
  const harness = leader({ term: 1, log: [1, 1, 1], windows: { uncommittedBytesMax: 100 } });
  assertEquals(harness.node.propose(payload), { kind: "refused", reason: "overloaded" });
});

//
Deno.test("after an append rejection, the leader probes the follower at the hinted position", () => {
  const harness = leader({ term: 5, log: [1, 1, 1, 4, 4] });
  harness.receive("n2", rejected(6, { index: 5, hint: [3, 2] }));
  assertEquals(harness.take(), ["n2 <- append_request t6 prev=3/1 [4,4,6] commit=0"]);
});

//
Deno.test("a leader ignores a stale append rejection (R16)", () => {
  const harness = settled({ log: [1, 1, 1] });
  harness.receive("n2", rejected(2, { index: 3, hint: [0, 0] }));
  assertEquals(harness.take(), []);
});

//
Deno.test("an append rejection never moves a follower's next index below its match index (R16)", () => {
  const harness = settled({ log: [1, 1, 1] });
  harness.node.propose(payload);
  harness.drain().quiet().receive("n2", rejected(2, { index: 5, hint: [0, 0] }));
  assertEquals(harness.take(), ["n2 <- append_request t2 prev=4/2 [2] commit=4"]);
});

//
Deno.test("a leader does not immediately resend to a follower that rejects entries it already acknowledged", () => {
  const harness = settled({ log: [1, 1, 1] });
  harness.node.propose(payload);
  harness.drain().receive("n2", rejected(2, { index: 5, hint: [2, 1] })).quiet();
  harness.receive("n2", rejected(2, { index: 4, hint: [2, 1] }));
  assertEquals(harness.take(), []);
});

//
Deno.test("a lost probe is repeated once the follower answers a heartbeat", () => {
  const harness = leader({ term: 1, log: [1] });
  harness.receive("n2", heartbeatAnswer(2));
  assertEquals(harness.take(), [], "an answer right after the probe tells nothing about it");
  harness.wait(100).quiet().receive("n2", heartbeatAnswer(2));
  assertEquals(harness.take(), ["n2 <- append_request t2 prev=1/1 [2] commit=0"]);
  assertEquals(harness.drain().take(), []);
});

//
Deno.test("repeated probes of a slow follower are empty instead of resending the entries", () => {
  const [small] = entries(0, [1]);
  const harness = leader({ term: 1, stored: [{ ...small!, payload: new Uint8Array(20_000) }] });
  harness.receive("n2", rejected(2, { index: 1, hint: [0, 0] }));
  assertEquals(harness.take(), ["n2 <- append_request t2 prev=0/0 [1,2] commit=0"]);
  keepTouch(harness, { ms: 800, peers: ["n2", "n3"] });
  const repeated = harness.take().filter((line) => line.startsWith("n2 <- append_request"));
  assertEquals(new Set(repeated), new Set(["n2 <- append_request t2 prev=0/0 [] commit=0"]));
  harness.receive("n2", accepted(2, 0));
  assertEquals(harness.take()[0], "n2 <- append_request t2 prev=0/0 [1,2] commit=0");
});

// [S-1]
Deno.test("a follower behind an idle leader with a purged log gets a snapshot (R15)", () => {
  const harness = leader({ term: 1, snapshot: snapshot([9, 1]) });
  harness.receive("n2", accepted(2, 10)).receive("n3", rejected(2, { index: 9, hint: [0, 0] }));
  assertEquals(harness.drain().tasks.map(({ kind }) => kind), ["read_chunk"]);
});

//
Deno.test("an append lost on a live connection is resent after an election timeout (R17)", () => {
  const harness = settled();
  harness.node.propose(payload);
  harness.drain().sync().receive("n3", accepted(2, 2)).quiet();
  keepTouch(harness, { ms: 1_100, peers: ["n2", "n3"] });
  const appends = harness.take().filter((line) => line.startsWith("n2 <- append_request"));
  assertEquals(appends[0], "n2 <- append_request t2 prev=1/2 [2] commit=2");
});

//
Deno.test("in-flight appends on a slow connection are not resent while acknowledgements keep arriving", () => {
  const harness = settled({ windows: { appendBytesMax: 1 } });
  for (let count = 0; count < 30; count++) harness.node.propose(payload);
  harness.drain().sync().quiet();
  for (let index = 2; index < 30; index++) {
    keepTouch(harness, { ms: 200, peers: ["n2", "n3"] });
    harness.receive("n2", accepted(2, index)).receive("n3", accepted(2, index)).sync();
  }
  assertEquals(harness.take().filter((line) => line.includes("append_request")), []);
});

//
Deno.test("a follower that connects again is probed at once", () => {
  const harness = settled();
  harness.node.propose(payload);
  harness.drain().quiet();
  harness.node.onPeerUp("n2" as NodeId);
  assertEquals(harness.drain().take(), ["n2 <- append_request t2 prev=1/2 [2] commit=1"]);
});

//
Deno.test("a leader sends at most inFlightMessagesMax appends to an unresponsive follower", () => {
  const harness = settled({ windows: { inFlightMessagesMax: 4 } });
  for (let count = 0; count < 20; count++) {
    harness.node.propose(payload);
    harness.drain();
  }
  assertEquals(harness.take().filter((line) => line.startsWith("n2")).length, 4);
});

// [E-12]
Deno.test("a leader that no quorum answers for an election timeout steps down (thesis §6.2)", () => {
  const harness = settled();
  keepTouch(harness, { ms: 10_000, peers: ["n3"] });
  assertEquals(harness.node.role, "leader");
  harness.wait(2_000);
  assertEquals(harness.node.role, "follower");
});

// [E-12]
Deno.test("a leader steps down if only a minority responds to its heartbeats", () => {
  const harness = settled({ size: 5 });
  keepTouch(harness, { ms: 2_000, peers: ["n2"] });
  assertEquals(harness.node.role !== "leader", true);
});

// [E-13]
Deno.test("a leader whose disk hangs steps down within an election timeout (E19, I41)", () => {
  const harness = settled();
  harness.node.propose(payload);
  harness.drain().receive("n2", accepted(2, 2)).receive("n3", accepted(2, 2));
  keepTouch(harness, { ms: 900, peers: ["n2", "n3"] });
  assertEquals(harness.node.role, "leader");
  keepTouch(harness, { ms: 200, peers: ["n2", "n3"] });
  assertEquals(harness.node.role, "follower");
});

//
Deno.test("a read waits for a commit in the leader's own term (L2)", () => {
  const harness = leader({ term: 1, log: [1] });
  harness.node.read("a");
  harness.drain().receive("n2", heartbeatAnswer(2, 1)).receive("n3", heartbeatAnswer(2, 1));
  assertEquals(harness.grants, []);
  harness.quiet().receive("n2", accepted(2, 2));
  assertEquals(harness.take().at(-1), "n3 <- heartbeat_request t2 commit=0 round=1");
  harness.receive("n3", heartbeatAnswer(2, 1));
  assertEquals(harness.grants.map(({ token, index }) => `${token} ${index}`), ["a 2"]);
});

//
Deno.test("a read is confirmed only by a majority of heartbeat responses for its own round (L1, L5, L6)", () => {
  const harness = settled({ size: 5 });
  harness.node.read("a");
  harness.drain().receive("n2", heartbeatAnswer(2, 1), heartbeatAnswer(2, 1));
  harness.receive("n3", heartbeatAnswer(2, 0));
  assertEquals(harness.grants, []);
  harness.receive("n3", heartbeatAnswer(2, 1));
  assertEquals(harness.grants.length, 1);
});

//
Deno.test("responses to heartbeats sent before a read arrived do not confirm that read (L3)", () => {
  const harness = settled();
  harness.node.read("a");
  harness.drain();
  harness.node.read("b");
  harness.receive("n2", heartbeatAnswer(2, 1));
  assertEquals(harness.grants.map(({ token }) => token), ["a"]);
  harness.receive("n3", heartbeatAnswer(2, 1)).receive("n2", heartbeatAnswer(2, 1));
  assertEquals(harness.grants.map(({ token }) => token), ["a"]);
  harness.receive("n3", heartbeatAnswer(2, 2));
  assertEquals(harness.grants.map(({ token }) => token), ["a", "b"]);
});

//
Deno.test("heartbeat responses from an earlier term do not confirm a read (L3)", () => {
  const harness = settled();
  harness.node.read("a");
  harness.drain().receive("n2", heartbeatAnswer(1, 9)).receive("n3", heartbeatAnswer(1, 9));
  assertEquals(harness.grants, []);
});

//
Deno.test("each heartbeat repeats an unconfirmed read round", () => {
  const harness = settled();
  harness.node.read("a");
  harness.drain().quiet().wait(100);
  assertEquals(harness.take(), [
    "n2 <- heartbeat_request t2 commit=1 round=1",
    "n3 <- heartbeat_request t2 commit=1 round=1",
  ]);
});

//
Deno.test("a leader that steps down abandons all unconfirmed reads (L4)", () => {
  const harness = settled();
  harness.node.read("a");
  harness.drain();
  harness.node.read("b");
  harness.receive("n2", heartbeat(3));
  assertEquals([harness.abandoned, harness.grants], [["a", "b"], []]);
  harness.receive("n3", heartbeatAnswer(2, 1));
  assertEquals(harness.grants, []);
});

//
Deno.test("a non-leader abandons a read at once", () => {
  const harness = new RaftHarness({ term: 3 });
  harness.node.read("a");
  assertEquals(harness.drain().abandoned, ["a"]);
});

//
Deno.test("a leader that was paused for too long steps down before it confirms a read", () => {
  const harness = settled();
  harness.node.read("a");
  harness.drain();
  harness.node.tick({ monotonicMs: harness.nowMs + 60_000, wallMs: 0 });
  harness.receive("n2", heartbeatAnswer(2, 1));
  assertEquals([harness.node.role, harness.grants, harness.abandoned], ["follower", [], ["a"]]);
});

// [E-7]
Deno.test("an append from a later term's leader deposes the leader and overwrites its uncommitted entries", () => {
  const harness = settled();
  harness.node.propose(payload);
  harness.drain().receive("n2", append(3, { previous: [1, 2], entries: [3] })).sync();
  assertEquals([harness.node.role, harness.terms()], ["follower", [2, 3]]);
});
