import { assertEquals } from "@std/assert";
import type { BatchId, LogIndex, NodeId, RaftMessage, Term } from "@raftkv/core/raft";
import { OutboxBuilder } from "../../../core/raft/outbox.ts";
import { RaftHarness } from "../../support/harness/raft_harness.ts";
import {
  accepted,
  append,
  chunk,
  chunkAnswer,
  describeMessage,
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

const batch = { ticket: 1 as BatchId, hardState: null, entries: [], repairs: [] };

/** Sends one message; says whether it left at once, given what is durable. */
function leavesAtOnce(
  message: RaftMessage,
  durable: { term: number; vote?: boolean; index?: number },
): boolean {
  const outbox = new OutboxBuilder<string>();
  outbox.send("n2" as NodeId, message);
  const claims = {
    term: durable.term as Term,
    vote: durable.vote ?? false,
    index: (durable.index ?? 0) as LogIndex,
  };
  const { now, after } = outbox.takeMessages(claims, batch);
  assertEquals(now.length + after.length, 1);
  return now.length === 1;
}

const meta = snapshot([5, 1]);
const AT_ONCE: readonly RaftMessage[] = [
  preVoteRequest(3, [5, 1]),
  preVote(3, false),
  append(3, { previous: [0, 0] }),
  rejected(3, { index: 5, hint: [0, 0] }),
  heartbeat(3),
  heartbeatAnswer(3),
  chunk(3, { meta }),
  chunkAnswer(3, { index: 5, next: 0 }),
  timeoutNow(3),
];

for (const message of AT_ONCE) {
  // [D-2]
  Deno.test(`sending a ${message.type} needs at most a durable term, not a durable vote or entries`, () => {
    assertEquals(leavesAtOnce(message, { term: 3 }), true);
    const carriesNoTerm = message.type === "pre_vote_request";
    assertEquals(leavesAtOnce(message, { term: 2 }), carriesNoTerm);
  });
}

// [D-2]
Deno.test("a granted pre-vote is sent without waiting for its term to be durable", () => {
  assertEquals(leavesAtOnce(preVote(9, true), { term: 2 }), true);
});

for (const message of [voteRequest(3, [5, 1]), vote(3, true)]) {
  // [D-1]
  Deno.test(`a ${message.type} is sent only after term and vote are durable`, () => {
    assertEquals(leavesAtOnce(message, { term: 2, vote: true }), false);
    assertEquals(leavesAtOnce(message, { term: 3, vote: false }), false);
    assertEquals(leavesAtOnce(message, { term: 3, vote: true }), true);
  });
}

for (const message of [accepted(3, 5), chunkAnswer(3, { index: 5, next: 9, installed: true })]) {
  // [D-3]
  Deno.test(`a ${message.type} is sent only after the entries it acknowledges are durable`, () => {
    assertEquals(leavesAtOnce(message, { term: 3, index: 4 }), false);
    assertEquals(leavesAtOnce(message, { term: 2, index: 5 }), false);
    assertEquals(leavesAtOnce(message, { term: 3, index: 5 }), true);
  });
}

// [D-5]
Deno.test("a message that needs a disk write stays in the outbox until a write batch starts", () => {
  const outbox = new OutboxBuilder<string>();
  const durable = { term: 3 as Term, vote: true, index: 0 as LogIndex };
  outbox.send("n2" as NodeId, accepted(3, 5));
  assertEquals(outbox.takeMessages(durable, null), { now: [], after: [] });
  assertEquals(outbox.takeMessages(durable, batch).after.length, 1);
  assertEquals(outbox.takeMessages(durable, batch).after.length, 0);
});

// [D-5]
Deno.test("dropOlderThan discards queued messages of earlier terms", () => {
  const outbox = new OutboxBuilder<string>();
  outbox.send("n2" as NodeId, accepted(3, 5));
  outbox.send("n2" as NodeId, vote(4, true));
  outbox.dropOlderThan(4 as Term);
  const durable = { term: 4 as Term, vote: false, index: 0 as LogIndex };
  const { after } = outbox.takeMessages(durable, batch);
  assertEquals(after.map(({ message }) => describeMessage(message)), ["vote_response t4 granted"]);
});

// [D-5]
Deno.test("only the highest acknowledgement per peer is sent after a write batch", () => {
  const outbox = new OutboxBuilder<string>();
  for (const index of [5, 7, 6]) outbox.send("n2" as NodeId, accepted(3, index));
  outbox.send("n3" as NodeId, accepted(3, 4));
  const durable = { term: 3 as Term, vote: true, index: 0 as LogIndex };
  const { after } = outbox.takeMessages(durable, batch);
  assertEquals(after.map(({ to, message }) => `${to} ${describeMessage(message)}`), [
    "n2 append_accepted t3 match=7",
    "n3 append_accepted t3 match=4",
  ]);
});

// [D-5]
Deno.test("a follower whose disk hangs coalesces its queued acknowledgements into one", () => {
  const harness = new RaftHarness({ term: 3 });
  const request = append(3, { previous: [0, 0], entries: [3] });
  for (let turn = 0; turn < 100; turn++) harness.receive("n2", request);
  // One went with the batch, one stands for the 99 that came while it was written.
  assertEquals(harness.sync().take(), [
    "n2 <- append_accepted t3 match=1",
    "n2 <- append_accepted t3 match=1",
  ]);
});

// [D-5]
Deno.test("a follower whose disk hangs queues only the latest response of each type", () => {
  const harness = new RaftHarness({ term: 3 });
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3] }));
  for (let round = 1; round <= 100; round++) {
    harness.receive("n3", heartbeat(4, { round }), append(4, { previous: [9, 4] }));
  }
  harness.receive("n2", preVoteRequest(4, [9, 9]), preVoteRequest(4, [9, 9]));
  assertEquals(harness.sync().take(), [
    "n2 <- append_accepted t3 match=1",
    "n3 <- heartbeat_response t4 round=100",
    "n3 <- append_rejected t4 at=9 hint=1/3",
    "n2 <- pre_vote_response t4 refused",
  ]);
});

// [D-3]
Deno.test("a follower acknowledges entries only when they are durable (I19)", () => {
  const harness = new RaftHarness({ term: 3 });
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3, 3] }));
  assertEquals([harness.take(), harness.node.durableIndex === 0], [[], true]);
  assertEquals(harness.syncOnce().take(), ["n2 <- append_accepted t3 match=2"]);
});

// [D-3]
Deno.test("entries that arrive during a sync are acknowledged after the next one", () => {
  const harness = new RaftHarness({ term: 3 });
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3] }));
  harness.receive("n2", append(3, { previous: [1, 3], entries: [3] }));
  assertEquals(harness.syncOnce().take(), ["n2 <- append_accepted t3 match=1"]);
  assertEquals(harness.syncOnce().take(), ["n2 <- append_accepted t3 match=2"]);
});

// [D-2]
Deno.test("a follower responds to a heartbeat while its disk is busy, provided the term is durable", () => {
  const harness = new RaftHarness({ term: 3 });
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3] }), heartbeat(3, { round: 7 }));
  assertEquals(harness.take(), ["n2 <- heartbeat_response t3 round=7"]);
  harness.sync().quiet().receive("n3", heartbeat(4, { round: 8 }));
  assertEquals(harness.take(), []);
  assertEquals(harness.sync().take(), ["n3 <- heartbeat_response t4 round=8"]);
});

// [D-5]
Deno.test("a queued acknowledgement of an earlier term is dropped once a later term is durable", () => {
  const harness = new RaftHarness({ term: 3 });
  harness.receive("n2", append(3, { previous: [0, 0], entries: [3] }));
  harness.receive("n2", append(3, { previous: [1, 3], entries: [3] }));
  harness.receive("n3", append(4, { previous: [0, 0], entries: [4, 4] }));
  assertEquals(harness.sync().take(), [
    "n2 <- append_accepted t3 match=1",
    "n3 <- append_accepted t4 match=2",
  ]);
});

// [C-1]
Deno.test("a leader replicates before its own disk has the entry, and counts it only after", () => {
  const harness = new RaftHarness({ size: 3, term: 3 }).becomeLeader();
  harness.receive("n2", accepted(4, 0));
  assertEquals(harness.take().at(-1), "n2 <- append_request t4 prev=0/0 [4] commit=0");
  harness.receive("n2", accepted(4, 1));
  assertEquals(harness.node.commitIndex === 0, true);
  assertEquals(harness.sync().node.commitIndex === 1, true);
});
