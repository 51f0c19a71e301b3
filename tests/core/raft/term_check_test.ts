import { assertEquals } from "@std/assert";
import type { RaftMessage } from "@raftkv/core/raft";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  append,
  chunk,
  chunkAnswer,
  heartbeat,
  heartbeatAnswer,
  preVote,
  rejected,
  snapshot,
  vote,
} from "../../support/harness/raft_messages.ts";

const LATER = 9;

const ANSWERS: readonly RaftMessage[] = [
  preVote(LATER, false),
  vote(LATER, false),
  vote(LATER, true),
  accepted(LATER, 1),
  rejected(LATER, { index: 1, hint: [1, 1] }),
  heartbeatAnswer(LATER),
  chunkAnswer(LATER, { index: 1, next: 0 }),
];

Deno.test("a leader steps down at any response of a later term (E21)", () => {
  for (const answer of ANSWERS) {
    const harness = new RaftHarness().becomeLeader().sync().receive("n2", answer);
    const { leaderId, role, term } = harness.node;
    assertEquals({ leaderId, role, term }, { leaderId: null, role: "follower", term: LATER });
  }
});

Deno.test("a leader becomes a follower of the sender of an append, heartbeat or snapshot of a later term", () => {
  const meta = snapshot([1, 1]);
  for (
    const request of [append(LATER, { previous: [0, 0] }), heartbeat(LATER), chunk(LATER, { meta })]
  ) {
    const harness = new RaftHarness().becomeLeader().sync().receive("n2", request);
    const { leaderId, role, term } = harness.node;
    assertEquals({ leaderId, role, term }, { leaderId: "n2", role: "follower", term: LATER });
  }
});

Deno.test("a granted pre-vote does not change the term", () => {
  const harness = new RaftHarness().becomeLeader().sync().receive("n2", preVote(LATER, true));
  assertEquals([harness.node.role, harness.node.term], ["leader", 1]);
});
