import { assertEquals } from "@std/assert";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  append,
  chunk,
  chunkAnswer,
  heartbeat,
  heartbeatAnswer,
  preVote,
  preVoteRequest,
  rejected,
  snapshot,
  timeoutNow,
  vote,
  voteRequest,
} from "../../support/harness/raft_messages.ts";
import type { NodeId, RaftMessage, Term } from "@raftkv/core/raft";

/** A node in term 3 with a log of three entries, the last one of term 2. */
function voter(votedFor?: string): RaftHarness {
  const given = votedFor === undefined ? {} : { votedFor };
  return new RaftHarness({ term: 3, log: [1, 1, 2], ...given });
}

// [E-1]
Deno.test("a vote goes to the first candidate of a term and to no other (§5.2)", () => {
  const harness = voter().receive("n2", voteRequest(4, [3, 2]), voteRequest(4, [3, 2])).sync();
  harness.receive("n3", voteRequest(4, [9, 3])).sync();
  assertEquals(harness.take(), [
    "n2 <- vote_response t4 granted",
    "n3 <- vote_response t4 refused",
  ]);
});

// [E-1]
Deno.test("a vote is kept across a restart (I2)", () => {
  const harness = voter("n2").receive("n3", voteRequest(3, [9, 3])).receive(
    "n2",
    voteRequest(3, [3, 2]),
  );
  assertEquals(harness.take(), [
    "n3 <- vote_response t3 refused",
    "n2 <- vote_response t3 granted",
  ]);
});

// [E-2]
Deno.test("a vote goes only to a candidate whose log is at least as up to date (§5.4.1)", () => {
  const refused = voter().receive("n2", voteRequest(4, [2, 2])).receive(
    "n3",
    voteRequest(4, [9, 1]),
  );
  assertEquals(refused.sync().take(), [
    "n2 <- vote_response t4 refused",
    "n3 <- vote_response t4 refused",
  ]);
  assertEquals(voter().receive("n2", voteRequest(4, [1, 3])).sync().take(), [
    "n2 <- vote_response t4 granted",
  ]);
});

// [D-1]
Deno.test("term and vote are persisted in one record before the vote response is sent (E1, E4)", () => {
  const harness = voter().receive("n2", voteRequest(4, [3, 2]));
  assertEquals(harness.take(), []);
  assertEquals(JSON.stringify(harness.batch?.hardState), '{"term":4,"votedFor":"n2"}');
  assertEquals(harness.syncOnce().take(), ["n2 <- vote_response t4 granted"]);
});

// [D-1]
Deno.test("a candidate asks for votes only once its own vote is durable (E4)", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.quiet().receive("n2", preVote(4, true));
  assertEquals([harness.node.role, harness.take()], ["candidate", [] as string[]]);
  assertEquals(harness.sync().take(), [
    "n2 <- vote_request t4 last=3/2",
    "n3 <- vote_request t4 last=3/2",
  ]);
});

// [D-1]
Deno.test("vote requests that waited for the disk are not sent after the campaign has ended", () => {
  const harness = new RaftHarness({ term: 2 }).becomeLeader().sync();
  for (let count = 0; count < 2; count++) {
    harness.node.propose(new Uint8Array(1));
    harness.drain();
  }
  while (harness.node.role === "leader") harness.wait(50);
  // One batch is done at last, and the next one is on its way when the candidacy begins.
  harness.wait(950).syncOnce();
  while (harness.node.role === "follower") harness.wait(50);
  harness.receive("n2", preVote(4, true)).quiet();
  assertEquals([harness.node.role, harness.batch?.hardState], ["candidate", null]);
  harness.receive("n3", append(4, { previous: [1, 3], entries: [4] }));
  assertEquals([harness.node.role, harness.terms()], ["follower", [3, 4]]);
  assertEquals(harness.sync().take(), ["n3 <- append_accepted t4 match=2"]);
});

// [E-1]
Deno.test("a candidate that steps down within its term keeps its vote (E7)", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.receive("n2", preVote(4, true)).sync();
  harness.receive("n2", heartbeat(4));
  assertEquals([harness.node.role, harness.node.votedFor], ["follower", "n1" as NodeId]);
  harness.quiet().receive("n3", voteRequest(4, [9, 9])).sync();
  assertEquals(harness.take(), ["n3 <- vote_response t4 refused"]);
});

// [E-1]
Deno.test("a leader without a quorum steps down within its term and keeps its vote (E7)", () => {
  const harness = new RaftHarness({ term: 3 }).becomeLeader().sync();
  while (harness.node.role === "leader") harness.wait(50);
  harness.quiet().receive("n3", voteRequest(4, [9, 9])).sync();
  assertEquals(harness.take(), ["n3 <- vote_response t4 refused"]);
});

// [E-1] [E-16]
Deno.test("a node that knows the leader of a term votes for no other node in it", () => {
  const harness = voter().receive("n2", heartbeat(3)).quiet();
  harness.receive("n3", voteRequest(3, [9, 9]));
  assertEquals(harness.take(), ["n3 <- vote_response t3 refused"]);
});

// [E-5]
Deno.test("a follower of an active leader does not adopt a candidate's later term (thesis §4.2.3)", () => {
  const harness = voter().receive("n2", heartbeat(3)).quiet();
  harness.wait(900).receive("n3", voteRequest(9, [9, 9]));
  assertEquals([harness.take(), harness.node.term === 3], [[], true]);
  harness.wait(100).receive("n3", voteRequest(9, [9, 9])).sync();
  assertEquals(harness.take().at(-1), "n3 <- vote_response t9 granted");
});

// [E-5] [T-1]
Deno.test("a voter grants a leadership-transfer vote request even while the leader is active (thesis §3.10)", () => {
  const harness = voter().receive("n2", heartbeat(3)).quiet();
  harness.receive("n3", voteRequest(4, [9, 9], true)).sync();
  assertEquals(harness.take(), ["n3 <- vote_response t4 granted"]);
});

// [E-5]
Deno.test("a leader ignores a vote request of a later term", () => {
  const harness = new RaftHarness({ term: 3 }).becomeLeader().sync().quiet();
  harness.receive("n3", voteRequest(9, [9, 9]));
  assertEquals([harness.node.role, harness.take()], ["leader", [] as string[]]);
});

// [E-3]
Deno.test("granting a pre-vote does not change the voter's term, vote or election timer (thesis §9.6)", () => {
  const harness = voter();
  const deadlineMs = harness.node.wakeAtMs;
  harness.receive("n2", preVoteRequest(9, [9, 9]));
  assertEquals(harness.take(), ["n2 <- pre_vote_response t9 granted"]);
  assertEquals([
    harness.node.term === 3,
    harness.node.votedFor,
    harness.node.wakeAtMs,
    harness.batch,
  ], [
    true,
    null,
    deadlineMs,
    null,
  ]);
});

// [E-2] [E-5]
Deno.test("a pre-vote is rejected for a stale log, for a term that is not higher, and while a leader is active", () => {
  const harness = voter().receive("n2", preVoteRequest(4, [2, 2])).receive(
    "n2",
    preVoteRequest(3, [9, 9]),
  );
  harness.receive("n2", preVoteRequest(2, [9, 9]));
  harness.receive("n3", heartbeat(3)).receive("n2", preVoteRequest(4, [9, 9]));
  assertEquals(harness.take().filter((line) => line.startsWith("n2")), [
    "n2 <- pre_vote_response t3 refused",
    "n2 <- pre_vote_response t3 refused",
    "n2 <- pre_vote_response t3 refused",
    "n2 <- pre_vote_response t3 refused",
  ]);
});

// [E-3]
Deno.test("a pre-candidate keeps its term and vote", () => {
  const harness = voter("n2");
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  assertEquals([harness.node.term === 3, harness.node.votedFor, harness.batch], [
    true,
    "n2" as NodeId,
    null,
  ]);
  assertEquals(harness.take(), [
    "n2 <- pre_vote_request t4 last=3/2",
    "n3 <- pre_vote_request t4 last=3/2",
  ]);
});

// [E-6]
Deno.test("a pre-candidate grants a pre-vote to another node (E14)", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.quiet().receive("n2", preVoteRequest(4, [3, 2]));
  assertEquals(harness.take(), ["n2 <- pre_vote_response t4 granted"]);
});

// [E-6]
Deno.test("a leader that stepped down grants a pre-vote at once (E14)", () => {
  const harness = new RaftHarness({ term: 3 }).becomeLeader().sync();
  while (harness.node.role === "leader") harness.wait(50);
  harness.quiet().receive("n2", preVoteRequest(5, [9, 9]));
  assertEquals(harness.take(), ["n2 <- pre_vote_response t5 granted"]);
});

// [E-4]
Deno.test("a pre-candidate adopts the higher term of a pre-vote rejection (E15)", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.receive("n2", preVote(8, false));
  assertEquals([harness.node.role, harness.node.term === 8, harness.node.votedFor], [
    "follower",
    true,
    null,
  ]);
});

// [E-9]
Deno.test("a late pre-vote for another term is not counted", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.receive("n2", preVote(3, true)).receive("n2", preVote(9, true));
  assertEquals([harness.node.role, harness.node.term === 3], ["pre_candidate", true]);
});

// [E-9]
Deno.test("a duplicated vote is counted once", () => {
  const harness = new RaftHarness({ size: 5, term: 3 });
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.receive("n2", preVote(4, true), preVote(4, true), preVote(4, true));
  assertEquals(harness.node.role, "pre_candidate");
  harness.receive("n3", preVote(4, true)).sync();
  harness.receive("n2", vote(4, true), vote(4, true), vote(4, true));
  assertEquals(harness.node.role, "candidate");
  harness.receive("n4", vote(4, true));
  assertEquals(harness.node.role, "leader");
});

// [E-9]
Deno.test("a vote of an earlier term, or of a node that is no voter, is not counted", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.receive("n2", preVote(4, true)).sync();
  harness.receive("n2", vote(3, true)).receive("n9", vote(4, true));
  assertEquals(harness.node.role, "candidate");
});

// [E-3]
Deno.test("after a lost election the next one starts with a pre-vote in the same term", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.receive("n2", preVote(4, true)).sync();
  harness.receive("n2", vote(4, false)).receive("n3", vote(4, false));
  assertEquals(harness.node.role, "follower");
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  assertEquals(harness.node.term === 4, true);
});

// [E-3]
Deno.test("a candidate that gets no responses falls back to pre-vote instead of incrementing its term", () => {
  const harness = voter();
  while (harness.node.role !== "pre_candidate") harness.wait(50);
  harness.receive("n2", preVote(4, true)).sync().wait(30_000);
  assertEquals([harness.node.role, harness.node.term === 4], ["pre_candidate", true]);
});

const LATER: readonly RaftMessage[] = [
  preVote(9, false),
  vote(9, false),
  append(9, { previous: [0, 0] }),
  accepted(9, 1),
  rejected(9, { index: 1, hint: [0, 0] }),
  heartbeat(9),
  heartbeatAnswer(9),
  chunk(9, { meta: snapshot([9, 9]) }),
  chunkAnswer(9, { index: 1, next: 0 }),
  timeoutNow(9),
];

for (const message of LATER) {
  // [E-7]
  Deno.test(`a later term in a ${message.type} deposes a leader (E21)`, () => {
    const harness = new RaftHarness({ term: 3 }).becomeLeader().sync().receive("n2", message);
    assertEquals([harness.node.role, harness.node.term === 9], ["follower", true]);
  });
}

for (
  const message of [
    append(2, { previous: [3, 2] }),
    heartbeat(2),
    chunk(2, { meta: snapshot([9, 1]) }),
  ]
) {
  // [E-7]
  Deno.test(`a ${message.type} of an earlier term is rejected with the current term`, () => {
    const harness = voter().receive("n2", message);
    assertEquals(harness.take(), ["n2 <- append_rejected t3 at=3 hint=3/2"]);
    assertEquals([harness.node.leaderId, harness.node.lastIndex === 3], [null, true]);
  });
}

// [E-7]
Deno.test("responses and requests of an earlier term change nothing", () => {
  const harness = new RaftHarness({ term: 3, log: [1] }).becomeLeader().sync().quiet();
  harness.receive("n2", accepted(3, 2), heartbeatAnswer(3, 9), vote(3, true), preVote(3, true));
  harness.receive("n2", rejected(3, { index: 1, hint: [0, 0] }), timeoutNow(3));
  assertEquals([harness.node.role, harness.node.commitIndex === 0, harness.take()], [
    "leader",
    true,
    [] as string[],
  ]);
});

// [T-1]
Deno.test("a follower obeys timeout_now only from the leader of the current term", () => {
  const harness = voter().receive("n2", heartbeat(3)).quiet().receive("n3", timeoutNow(3));
  assertEquals(harness.node.role, "follower");
  harness.receive("n2", timeoutNow(3)).sync();
  assertEquals([harness.node.role, harness.node.term === 4], ["candidate", true]);
});

// [E-8]
Deno.test("a refused append resets the election timer like an accepted one (E17)", () => {
  const harness = voter();
  for (let waited = 0; waited < 5_000; waited += 500) {
    harness.receive("n2", append(3, { previous: [9, 3] })).wait(500);
  }
  assertEquals([harness.node.role, harness.node.leaderId], ["follower", "n2" as NodeId]);
});

// [E-13]
Deno.test("a node whose disk hangs does not campaign", () => {
  const harness = voter().receive("n2", append(3, { previous: [3, 2], entries: [3] }));
  assertEquals(harness.wait(20_000).node.role, "follower");
  harness.sync();
  while (harness.node.role === "follower") harness.wait(50);
  assertEquals(harness.node.role, "pre_candidate");
});

// [C-1] [E-17]
Deno.test("a single voter leads once its vote is durable, and commits entries once they are (R10)", () => {
  const harness = new RaftHarness({ size: 1 }).wait(1);
  assertEquals([harness.node.role, harness.node.commitIndex === 0], ["candidate", true]);
  harness.syncOnce();
  assertEquals([harness.node.role, harness.node.commitIndex === 0], ["leader", true]);
  harness.syncOnce();
  assertEquals(harness.node.commitIndex === 1, true);
});

// [E-17]
for (const size of [1, 3]) {
  Deno.test(`in a cluster of ${size}, a candidate with a slow disk wins without incrementing its term again`, () => {
    const harness = new RaftHarness({ size });
    while (harness.node.role === "follower") harness.wait(50);
    if (size > 1) {
      harness.receive("n2", {
        type: "pre_vote_response",
        term: harness.node.term + 1 as Term,
        granted: true,
      });
    }
    const { term } = harness.node;
    harness.wait(900);
    assertEquals([harness.node.role, harness.node.term], ["candidate", term]);
    harness.syncOnce();
    if (size > 1) harness.receive("n2", { type: "vote_response", term, granted: true });
    assertEquals([harness.node.role, harness.node.term], ["leader", term]);
  });
}
