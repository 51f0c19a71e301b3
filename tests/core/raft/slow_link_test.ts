import { assertEquals, assertMatch } from "@std/assert";
import { ADAPTIVE_TIMING, type NodeId } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  chunkAnswer,
  heartbeat,
  heartbeatAnswer,
  preVote,
  preVoteRequest,
  rejected,
  snapshot,
} from "../../support/harness/raft_messages.ts";

/** Lets a message take ten seconds, and returns right after its last part. */
function trickle(harness: RaftHarness, peer: string, direction: "inbound" | "outbound") {
  for (let part = 0; part < 100; part++) {
    harness.wait(100).node.onPartArrived(peer as NodeId, direction);
  }
  return harness;
}

function followerOfN2(): RaftHarness {
  return new RaftHarness({ term: 3, log: [1], timing: ADAPTIVE_TIMING })
    .receive("n2", heartbeat(3)).quiet();
}

/** A leader in term 2 whose first entry n2 has. */
function leader(): RaftHarness {
  return new RaftHarness({ term: 1 }).becomeLeader().sync().receive("n2", accepted(2, 1));
}

/** A leader in term 2 that sends n2 its snapshot at 10. */
function sendingSnapshot(): RaftHarness {
  return new RaftHarness({ term: 1, snapshot: snapshot([10, 1]) }).becomeLeader().sync()
    .receive("n2", rejected(2, { index: 10, hint: [0, 0] }));
}

// [R-12] [E-18]
Deno.test("a follower does not suspect its leader while a large message is arriving, only after the bytes stop", () => {
  const harness = trickle(followerOfN2(), "n2", "inbound");
  assertEquals([harness.wait(450).node.leaderId, harness.take()], ["n2", []]);
  assertEquals(harness.wait(50).node.leaderId, null);
});

//
Deno.test("bytes from a non-leader peer, or bytes sent to the leader, do not keep a follower from campaigning", () => {
  assertEquals(trickle(followerOfN2(), "n3", "inbound").node.role, "pre_candidate");
  assertEquals(trickle(followerOfN2(), "n2", "outbound").node.role, "pre_candidate");
});

//
Deno.test("a partly received message from the leader does not keep a follower from granting a pre-vote", () => {
  const harness = trickle(followerOfN2(), "n2", "inbound").receive("n3", preVoteRequest(4, [1, 1]));
  assertEquals(harness.sent[0]?.message, preVote(4, true));
});

// [R-12] [E-12]
Deno.test("a leader does not step down while a large message to or from its quorum is progressing, only after it stops", () => {
  for (const direction of ["inbound", "outbound"] as const) {
    const harness = trickle(leader(), "n2", direction);
    assertEquals(harness.node.role, "leader");
    assertEquals(harness.wait(2_000).node.role, "follower");
  }
});

//
Deno.test("a leader does not resend an append still in transit when a heartbeat response overtakes it", () => {
  const harness = leader();
  harness.node.propose(new Uint8Array(1));
  trickle(harness.drain().sync(), "n2", "outbound").quiet();
  assertEquals(harness.receive("n2", heartbeatAnswer(2)).take(), []);
  harness.wait(1_050).quiet();
  assertMatch(harness.receive("n2", heartbeatAnswer(2)).take().join(), /^n2 <- append_request/);
});

// [R-12] [S-2]
Deno.test("a leader resends a snapshot chunk only after its transmission has stopped progressing", () => {
  const harness = trickle(sendingSnapshot(), "n2", "outbound");
  assertEquals(harness.tasks.length, 1);
  assertEquals(harness.wait(1_000).tasks.length, 2);
});

// [S-3]
Deno.test("a leader delays its next snapshot until a slow follower has caught up to the newest snapshot", () => {
  const harness = sendingSnapshot();
  const isDelayed = () => harness.node.snapshotDemandAt(harness.node.commitIndex).isOlderOnItsWay;
  harness.node.onSnapshotSaved(snapshot([11, 2]));
  trickle(harness, "n2", "outbound");
  assertEquals(isDelayed(), true);
  harness.receive("n2", chunkAnswer(2, { index: 10, next: 4, installed: true }));
  assertEquals(isDelayed(), true);
  harness.receive("n2", accepted(2, 11));
  assertEquals(isDelayed(), false);
});

// [M-5]
Deno.test("a learner that lacks a large entry is promoted only if that entry is recent", () => {
  const isPromoted = (sizeBytes: number, ageMs: number, dateMs = 0) => {
    const harness = leader();
    const n4 = { id: "n4" as NodeId, url: "sim://n4", votes: true, replaces: null };
    harness.node.changeMembership({ add: [n4], remove: [], promote: [], move: [] }, null);
    harness.node.tick({ monotonicMs: harness.nowMs, wallMs: harness.nowMs + dateMs });
    harness.node.propose(new Uint8Array(sizeBytes));
    harness.drain().sync().wait(ageMs).receive("n2", accepted(2, 3));
    return harness.receive("n4", accepted(2, 2)).node.configuration.voters.includes(n4.id);
  };
  assertEquals(isPromoted(132_000, 1_000), false);
  assertEquals(isPromoted(132_000, 950), true);
  assertEquals(isPromoted(130_000, 1_000), true);
  // The date was corrected after the proposal.
  assertEquals(isPromoted(132_000, 1_000, 500), false);
  assertEquals(isPromoted(132_000, 950, -500), true);
});
