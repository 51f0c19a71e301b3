import { assertEquals, assertLess, assertLessOrEqual } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  heartbeat,
  preVote,
  preVoteRequest,
  rejected,
  vote,
  voteRequest,
} from "../../support/harness/raft_messages.ts";

/** A node in term 3 with a log of three entries, the last one of term 2. */
function voter(): RaftHarness {
  return new RaftHarness({ term: 3, log: [1, 1, 2] });
}

/** Returns the time until a node campaigns. */
function waitMsMax(harness: RaftHarness): number {
  return harness.node.wakeAtMs - harness.nowMs;
}

// [E-10]
Deno.test("a candidate whose vote request is rejected retries soon, with exponential backoff", () => {
  const harness = new RaftHarness({ size: 5, term: 3 });
  const waitsMs: number[] = [];
  for (let term = 4; term < 12; term++) {
    while (harness.node.role !== "pre_candidate") harness.wait(10);
    harness.receive("n2", preVote(term, true)).receive("n3", preVote(term, true)).sync();
    assertEquals([harness.node.role, harness.node.term === term], ["candidate", true]);
    harness.receive("n2", vote(term, false)).receive("n3", vote(term, false));
    waitsMs.push(waitMsMax(harness));
  }
  const [first = NaN, second = NaN, third = NaN, ...later] = waitsMs;
  assertLessOrEqual(first, 20);
  assertLessOrEqual(second, 80);
  assertLessOrEqual(third, 320);
  for (const ms of later) assertLessOrEqual(ms, 1_000);
  assertLess(320, Math.max(...later));
});

// [E-10]
Deno.test("a candidate that loses an election retries soon, and returns to the normal timeout once there is a leader", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.receive("n2", preVote(4, true)).sync();
  harness.receive("n2", vote(4, false)).receive("n3", vote(4, false));
  assertEquals(harness.node.role, "follower");
  assertLessOrEqual(waitMsMax(harness), 20);
  harness.receive("n3", heartbeat(4));
  assertLessOrEqual(1_000, waitMsMax(harness));
});

// [E-14]
Deno.test("a candidate resends its vote request when a voter that has not responded connects", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.receive("n2", preVote(4, true)).sync().quiet();
  harness.node.onPeerUp("n3" as NodeId);
  harness.node.onPeerUp("n9" as NodeId);
  assertEquals(harness.drain().take(), ["n3 <- vote_request t4 last=3/2"]);
  harness.receive("n3", vote(4, false)).node.onPeerUp("n3" as NodeId);
  assertEquals(harness.drain().take(), []);
});

// [D-1]
Deno.test("a candidate does not repeat its vote request before its own vote is durable", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.quiet().receive("n2", preVote(4, true));
  harness.node.onPeerUp("n3" as NodeId);
  assertEquals(harness.drain().take(), []);
  harness.sync();
  assertEquals(harness.take().filter((line) => line.includes("vote_request t4")).length, 3);
});

// [E-14]
Deno.test("a pre-candidate repeats its request after a random delay when a voter connects", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.quiet().node.onPeerUp("n3" as NodeId);
  assertEquals(harness.drain().take(), []);
  assertLessOrEqual(waitMsMax(harness), 5);
  assertEquals(harness.wait(5).take(), [
    "n2 <- pre_vote_request t4 last=3/2",
    "n3 <- pre_vote_request t4 last=3/2",
  ]);
});

// [E-11]
Deno.test("a follower starts a pre-vote within 5 ms of losing its connection to the leader", () => {
  const harness = voter().receive("n2", heartbeat(3));
  harness.node.onPeerDown("n2" as NodeId);
  assertEquals(harness.wait(5).node.role, "pre_candidate");
});

// [E-11]
Deno.test("a follower starts a pre-vote soon after losing its connection to the candidate it voted for", () => {
  const harness = voter().receive("n2", voteRequest(4, [3, 2])).sync();
  harness.node.onPeerDown("n3" as NodeId);
  assertEquals(harness.wait(20).node.role, "follower");
  harness.node.onPeerDown("n2" as NodeId);
  assertEquals(harness.wait(5).node.role, "pre_candidate");
});

// [E-11]
Deno.test("a follower starts no pre-vote after losing its connection to another follower", () => {
  const harness = voter().receive("n2", heartbeat(3));
  harness.node.onPeerDown("n3" as NodeId);
  assertEquals([harness.wait(900).node.role, harness.node.leaderId], ["follower", "n2" as NodeId]);
});

// [E-11]
Deno.test("a follower that wrongly suspects its leader has its pre-vote rejected and follows again in the same term", () => {
  const harness = voter().receive("n2", heartbeat(3));
  harness.node.onPeerDown("n2" as NodeId);
  harness.wait(100).receive("n3", preVote(3, false)).receive("n2", heartbeat(3));
  assertEquals([harness.node.role, harness.node.leaderId, harness.node.term === 3], [
    "follower",
    "n2" as NodeId,
    true,
  ]);
});

/** A node that asks for pre-votes, its log as long as that of {@linkcode voter}. */
function preCandidate(id: string): RaftHarness {
  const harness = new RaftHarness({ id, term: 3, log: [1, 1, 2] });
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  return harness.quiet();
}

// [E-15]
Deno.test("of two competing pre-candidates with equal logs, the one with the larger id becomes a follower", () => {
  const later = preCandidate("n3").receive("n2", preVoteRequest(4, [3, 2]));
  assertEquals([later.node.role, later.take()], [
    "follower",
    ["n2 <- pre_vote_response t4 granted"],
  ]);
  later.receive("n2", preVote(4, true));
  assertEquals(later.node.role, "follower");
  const earlier = preCandidate("n1").receive("n2", preVoteRequest(4, [3, 2]));
  assertEquals([earlier.node.role, earlier.take()], [
    "pre_candidate",
    ["n2 <- pre_vote_response t4 granted"],
  ]);
});

// [E-15]
Deno.test("of two competing pre-candidates, the one with the less up-to-date log becomes a follower", () => {
  assertEquals(preCandidate("n1").receive("n2", preVoteRequest(4, [4, 2])).node.role, "follower");
  const ahead = preCandidate("n3").receive("n2", preVoteRequest(4, [2, 2]));
  assertEquals([ahead.node.role, ahead.take()], [
    "pre_candidate",
    ["n2 <- pre_vote_response t3 refused"],
  ]);
});

// [E-15]
Deno.test("a pre-candidate does not yield to a pre-vote request from a non-voter", () => {
  const harness = preCandidate("n3").receive("n0", preVoteRequest(4, [9, 9]));
  assertEquals(harness.node.role, "pre_candidate");
});

// [E-15]
Deno.test("a pre-candidate that yielded to another starts a new pre-vote within 400 ms", () => {
  const harness = preCandidate("n3").receive("n2", preVoteRequest(4, [3, 2]));
  assertLessOrEqual(waitMsMax(harness), 400);
  assertEquals(harness.wait(400).node.role, "pre_candidate");
});

/** A leader of term 2 that n2 has just told of term 3. */
function deposed(prepare: (harness: RaftHarness) => unknown = () => {}): RaftHarness {
  const harness = new RaftHarness({ term: 1 }).becomeLeader().sync();
  prepare(harness);
  return harness.receive("n2", rejected(3, { index: 0, hint: [0, 0] }));
}

// [E-22]
Deno.test("a deposed leader campaigns one disk sync time after persisting the new term, even if it has voted", () => {
  const voted = deposed().receive("n2", voteRequest(3, [1, 2])).syncOnce();
  for (const harness of [deposed(), voted]) {
    assertEquals(harness.wait(100).sync().wait(95).node.role, "follower");
    assertEquals(harness.wait(10).node.role, "pre_candidate");
  }
});

// [E-22]
Deno.test("a deposed leader does not campaign early after a leadership transfer or a heartbeat from the new leader", () => {
  const chosen = deposed(({ node }) => node.transferLeadership("n2" as NodeId));
  for (const harness of [chosen, deposed().receive("n2", heartbeat(3))]) {
    assertEquals(harness.sync().wait(950).node.role, "follower");
  }
});

// [E-23]
Deno.test("a follower grants its own leader a pre-vote for a later term, unless a leader lease is active", () => {
  const ask = (from: string, term: number, timing = {}) => {
    const harness = new RaftHarness({ term: 3, timing }).receive("n2", heartbeat(3)).quiet();
    harness.receive(from, preVoteRequest(term, [0, 0]));
    return [harness.sent[0]?.message, harness.node.leaderId as string | null];
  };
  assertEquals(ask("n2", 4), [preVote(4, true), null]);
  assertEquals(ask("n2", 4, { leaseDriftMs: 100 }), [preVote(3, false), null]);
  assertEquals(ask("n2", 3), [preVote(3, false), "n2"]);
  assertEquals(ask("n3", 4), [preVote(3, false), "n2"]);
});
