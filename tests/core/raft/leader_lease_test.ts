import { assertEquals, assertThrows } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { type HarnessOptions, RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  heartbeat,
  heartbeatAnswer,
  preVote,
  preVoteRequest,
  timeoutNow,
  voteRequest,
} from "../../support/harness/raft_messages.ts";

const n2 = "n2" as NodeId;
/** Leases of 900 ms: an election timeout of 1,000 without what clocks may run apart in it. */
const timing = { leaseDriftMs: 100 };

/** A leader in term 2, 200 ms and two heartbeats old, its no-op committed, and no promise heard. */
function leader(options: HarnessOptions = {}): RaftHarness {
  const harness = new RaftHarness({ term: 1, timing, ...options }).becomeLeader().sync();
  for (const peer of harness.node.configuration.voters.slice(1)) {
    harness.receive(peer, accepted(2, harness.node.lastIndex));
  }
  return harness.wait(200).quiet();
}

/** The promise of `from` in answer to the heartbeat that left `sentAtMs` after the election. */
function promise(
  harness: RaftHarness,
  from: string,
  sentAtMs: number,
  withheldMs = 1_000,
): RaftHarness {
  return harness.receive(from, heartbeatAnswer(2, 0, { sentAtMs, withheldMs }));
}

/** Whether a lease read is granted at once. */
function grants(harness: RaftHarness): boolean {
  const before = harness.grants.length;
  harness.node.read("lease", { lease: true });
  return harness.drain().grants.length > before;
}

/** A follower of n2 in term 3 that has promised its vote away now. */
function promised(options: HarnessOptions = {}): RaftHarness {
  return new RaftHarness({ term: 3, log: [1], timing, ...options }).receive(n2, heartbeat(3))
    .quiet();
}

//
Deno.test("a leader holding leases from a quorum serves a read without sending any message", () => {
  const harness = promise(leader(), "n2", 200);
  assertEquals(grants(harness), true);
  const [grant] = harness.grants;
  assertEquals([grant?.index === 1, grant?.proof, harness.take()], [true, "lease", []]);
});

//
Deno.test("a leader lease starts when the heartbeat was sent and is shortened by the allowed clock drift", () => {
  const harness = promise(leader().wait(600).quiet(), "n2", 200);
  assertEquals(grants(harness.wait(299)), true);
  assertEquals(grants(harness.wait(1)), false);
});

//
Deno.test("a response to an older heartbeat does not shorten the lease, and a response to a newer one extends it", () => {
  const harness = promise(promise(leader().wait(600), "n2", 700), "n2", 100);
  assertEquals(grants(harness.wait(700)), true);
  promise(harness, "n3", 1_400);
  assertEquals(grants(harness.wait(700)), true);
});

//
Deno.test("leases from a minority of voters do not allow a lease read", () => {
  const harness = leader({ size: 5 });
  assertEquals(grants(promise(harness, "n2", 200)), false);
  assertEquals(grants(promise(harness, "n2", 200)), false);
  assertEquals(grants(promise(harness, "n3", 200)), true);
});

//
Deno.test("a voter may grant a shorter lease, or none", () => {
  const harness = leader();
  assertEquals(grants(promise(harness, "n2", 200, 0)), false);
  promise(harness, "n2", 200, 300);
  assertEquals([grants(harness.wait(150)), grants(harness.wait(50))], [true, false]);
  // The drift allowed for is that within the own election timeout.
  promise(harness, "n2", 400, 60_000);
  assertEquals(grants(harness.wait(899)), true);
  assertEquals(grants(harness.wait(1)), false);
});

//
Deno.test("without a lease a lease read waits for a quorum", () => {
  const harness = leader();
  harness.node.read("a", { lease: true });
  harness.drain().receive("n2", heartbeatAnswer(2, 1));
  assertEquals(harness.grants.map(({ token, proof }) => [token, proof]), [["a", "quorum"]]);
});

//
Deno.test("a quorum read waits for heartbeat responses even while the leader holds a lease", () => {
  const harness = promise(leader(), "n2", 200);
  harness.node.read("a");
  assertEquals(harness.drain().grants, []);
  harness.receive("n3", heartbeatAnswer(2, 1));
  assertEquals(harness.grants.map(({ token, proof }) => [token, proof]), [["a", "quorum"]]);
});

//
Deno.test("leases are off by default", () => {
  const harness = leader({ timing: {} });
  assertEquals(harness.wait(100).take()[0], "n2 <- heartbeat_request t2 commit=1 round=0");
  assertEquals(grants(promise(harness, "n2", 200)), false);
  const follower = new RaftHarness({ term: 3 }).receive(n2, heartbeat(3));
  assertEquals(follower.take(), ["n2 <- heartbeat_response t3 round=0"]);
});

//
Deno.test("a leader serves no lease read before it commits an entry of its own term (L2)", () => {
  const harness = new RaftHarness({ term: 1, log: [1], timing }).becomeLeader().sync().wait(200);
  assertEquals(grants(promise(harness, "n2", 200)), false);
  harness.receive("n2", accepted(2, 2));
  assertEquals(grants(harness), true);
});

//
Deno.test("a leader serves no lease read during a leadership transfer, or after a failed one that sent timeout_now", () => {
  const harness = promise(leader(), "n2", 200);
  harness.node.propose(new Uint8Array(1));
  harness.node.transferLeadership(n2);
  assertEquals(grants(harness.drain()), false);
  harness.sync().receive("n2", accepted(2, 2));
  assertEquals(harness.take().includes("n2 <- timeout_now t2"), true);
  for (let at = 300; at < 1_600; at += 100) promise(harness.wait(100), "n2", at);
  assertEquals([harness.node.isHandingOver, grants(harness)], [false, false]);
});

//
Deno.test("a failed leadership transfer that never sent timeout_now leaves lease reads enabled", () => {
  const harness = promise(leader(), "n2", 200);
  harness.node.propose(new Uint8Array(1));
  harness.node.transferLeadership(n2);
  harness.drain().sync();
  for (let at = 300; at < 1_600; at += 100) promise(harness.wait(100), "n2", at);
  assertEquals([harness.node.isHandingOver, grants(harness)], [false, true]);
});

//
Deno.test("a leader that was paused for longer than its lease does not use it", () => {
  const harness = promise(leader(), "n2", 200);
  harness.node.tick({ monotonicMs: harness.nowMs + 901, wallMs: harness.nowMs + 901 });
  assertEquals(grants(harness), false);
});

//
Deno.test("the lease ends when the system clock jumps ahead of the monotonic clock, as after a suspend", () => {
  const harness = promise(leader(), "n2", 200);
  const { nowMs } = harness;
  for (const aheadMs of [60, 100, 101]) {
    harness.node.tick({ monotonicMs: nowMs + 1, wallMs: nowMs + 1, systemMs: nowMs + 1 + aheadMs });
    assertEquals(grants(harness), aheadMs <= 100);
  }
  promise(harness, "n2", 200);
  assertEquals(grants(harness), false, "what was asked before the suspension counts for nothing");
  harness.node.tick({ monotonicMs: nowMs + 100, wallMs: nowMs + 100 + 101 });
  promise(harness.drain(), "n2", Math.ceil(harness.nowMs));
  assertEquals(grants(harness), true);
});

//
Deno.test("a heartbeat response echoes the heartbeat's send time and states the lease duration", () => {
  const harness = new RaftHarness({ term: 3, timing }).receive(
    n2,
    heartbeat(3, { sentAtMs: 4_321 }),
  );
  assertEquals(harness.take(), ["n2 <- heartbeat_response t3 round=0 sent=4321 withheld=1000"]);
});

//
Deno.test("heartbeats carry the time elapsed since the leader was elected", () => {
  const harness = leader().wait(100);
  assertEquals(harness.take()[0], "n2 <- heartbeat_request t2 commit=1 round=0 sent=300");
});

//
Deno.test("a voter with a granted lease votes in no later term, except in a leadership transfer", () => {
  const harness = promised();
  // Some refusal pulls the voter into a later term; the promise stands.
  harness.receive("n3", preVote(9, false));
  assertEquals(harness.node.term === 9, true);
  harness.wait(900).quiet().receive("n3", preVoteRequest(10, [9, 9]), voteRequest(9, [9, 9]));
  assertEquals(harness.sync().take(), [
    "n3 <- vote_response t9 refused",
    "n3 <- pre_vote_response t9 refused",
  ]);
  harness.receive("n3", voteRequest(9, [9, 9], true)).sync();
  assertEquals(harness.take(), ["n3 <- vote_response t9 granted"]);
});

//
Deno.test("a voter votes again once its lease has ended", () => {
  const harness = promised().receive("n3", preVote(9, false)).wait(1_000).quiet();
  harness.receive("n3", voteRequest(9, [9, 9])).sync();
  assertEquals(harness.take().at(-1), "n3 <- vote_response t9 granted");
});

//
Deno.test("a follower that loses its connection to the leader neither grants a pre-vote nor campaigns until the lease ends", () => {
  const harness = promised();
  harness.node.onPeerDown(n2);
  harness.wait(950).receive("n3", preVoteRequest(4, [9, 9]));
  assertEquals([harness.node.role, harness.take()], ["follower", [
    "n3 <- pre_vote_response t3 refused",
  ]]);
  assertEquals(harness.wait(150).node.role, "pre_candidate");
});

//
Deno.test("a restarted voter rejects votes until any lease it may have granted has expired", () => {
  const harness = new RaftHarness({ term: 3, log: [1], timing });
  harness.wait(950).receive("n3", preVoteRequest(4, [9, 9]), voteRequest(3, [9, 9]));
  assertEquals(harness.sync().take(), [
    "n3 <- pre_vote_response t3 refused",
    "n3 <- vote_response t3 refused",
  ]);
  harness.wait(50).receive("n3", voteRequest(3, [9, 9])).sync();
  assertEquals(harness.take().at(-1), "n3 <- vote_response t3 granted");
});

//
Deno.test("a voter of a new cluster has granted no lease and votes at once", () => {
  const harness = new RaftHarness({ timing }).receive("n3", preVoteRequest(1, [0, 0]));
  assertEquals(harness.take(), ["n3 <- pre_vote_response t1 granted"]);
});

//
Deno.test("a restarted single voter campaigns only after the lease duration has passed", () => {
  const harness = new RaftHarness({ size: 1, term: 3, timing });
  while (harness.node.role === "follower") harness.wait(50);
  assertEquals([harness.node.role, harness.nowMs > 1_000], ["candidate", true]);
  assertEquals(harness.sync().node.role, "leader");
});

//
Deno.test("the target of a leadership transfer campaigns in spite of its lease", () => {
  assertEquals(promised().receive(n2, timeoutNow(3)).node.role, "candidate");
});

Deno.test("a leaseDriftMs that is not positive, or is as long as the lease, throws a RangeError", () => {
  for (const leaseDriftMs of [0, -1, NaN, 1_000]) {
    assertThrows(() => new RaftHarness({ timing: { leaseDriftMs } }), RangeError, "leaseDriftMs");
  }
});
