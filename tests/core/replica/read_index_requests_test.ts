import { assert, assertEquals } from "@std/assert";
import type { LogIndex, NodeId, ReadProof } from "@raftkv/core/raft";
import { pcg32 } from "@raftkv/core";
import { ReplicaOutput } from "../../../core/replica/output.ts";
import { ReadIndexRequests } from "../../../core/replica/read_index_requests.ts";
import { append, heartbeat, heartbeatAnswer } from "../../support/harness/raft_messages.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

const n2 = "n2" as NodeId;

/** A follower of n2 in term 3 that has applied one entry. */
function follower(): ReplicaHarness {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  return harness.receive("n2", append(3, { previous: [0, 0], entries: [3], commit: 1 }));
}

function answer(
  harness: ReplicaHarness,
  requestId: number,
  index: number | null,
  proof: ReadProof = "quorum",
): ReplicaHarness {
  const granted = index === null ? null : { index: index as LogIndex, proof };
  return harness.receive("n2", { type: "read_index_response", requestId, granted });
}

/** The proof on which a served read rests. */
function proofOf(harness: ReplicaHarness, requestId: number): ReadProof | undefined {
  const reply = harness.replies.find((each) => each.requestId === requestId);
  return reply?.kind === "readable" ? reply.round.proof : undefined;
}

//
Deno.test("a leader serves a read once a majority has confirmed it", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.read();
  assertEquals(harness.end(requestId), null);
  harness.acknowledge();
  assertEquals(harness.end(requestId), "readable");
});

Deno.test("alone, a node serves reads by itself", () => {
  const harness = new ReplicaHarness({ size: 1 }).lead();
  assertEquals(harness.end(harness.read()), "readable");
});

//
Deno.test("a follower asks its leader and waits until it has applied the index (§6.4)", () => {
  const harness = follower();
  const requestId = harness.read();
  const [question] = harness.take("read_index_request");
  answer(harness, question!.requestId, 2);
  assertEquals(harness.end(requestId), null);
  harness.receive("n2", append(3, { previous: [1, 3], entries: [3], commit: 2 }));
  assertEquals(harness.end(requestId), "readable");
});

//
Deno.test("reads that arrive together share one question", () => {
  const harness = follower();
  harness.replica.step({ monotonicMs: 0, wallMs: 0 }, {
    kind: "read",
    requestId: 91,
    deadlineMs: 900,
  });
  harness.read();
  const questions = harness.take("read_index_request");
  assertEquals(questions.length, 1);
  answer(harness, questions[0]!.requestId, 1);
  assertEquals(harness.replies.length, 2);
});

//
Deno.test("a read never joins a question that is already on its way", () => {
  const harness = follower();
  harness.read();
  const [first] = harness.take("read_index_request");
  const late = harness.read();
  answer(harness, first!.requestId, 1);
  assertEquals(harness.end(late), null);
  const [second] = harness.take("read_index_request");
  answer(harness, second!.requestId, 1);
  assertEquals(harness.end(late), "readable");
});

/** Lets the leader be slow to answer, and returns the questions that it has been asked. */
function questionsWithin(harness: ReplicaHarness, ms: number) {
  for (let waited = 0; waited < ms; waited += 100) harness.wait(100).receive("n2", heartbeat(3));
  return harness.take("read_index_request");
}

//
Deno.test("a late answer serves the reads that it was asked for, and no later ones (L3)", () => {
  const harness = follower();
  const reads = [harness.read(5_000), harness.read(5_000)];
  const [first, second] = questionsWithin(harness, 2_000);
  answer(harness, first!.requestId, 1);
  answer(harness, first!.requestId, 1);
  assertEquals(reads.map((read) => harness.end(read)), ["readable", null]);
  answer(harness, second!.requestId, 1);
  assertEquals(harness.end(reads[1]!), "readable");
});

//
Deno.test("a later question stands in for a lost one, and asks for a quorum if that did", () => {
  const harness = follower();
  const reads = [harness.read(5_000), harness.read(5_000, "lease")];
  const [, second] = questionsWithin(harness, 600);
  assertEquals(second!.lease, false);
  answer(harness, second!.requestId, 1);
  assertEquals(reads.map((read) => harness.end(read)), ["readable", "readable"]);
});

//
Deno.test("an unanswered question is repeated under its number until its reads have ended", () => {
  const harness = follower();
  harness.read(1_800);
  const numbers = questionsWithin(harness, 10_000).map(({ requestId }) => requestId);
  assertEquals([numbers.length, new Set(numbers).size], [4, 1]);
});

//
Deno.test("questions of two runs of a process do not share a number", () => {
  const numbers = [1, 2].map((seed) => {
    const harness = new ReplicaHarness({ term: 3, seed }).linked().follow(3);
    harness.read();
    return harness.take("read_index_request")[0]!.requestId;
  });
  assertEquals(numbers[0] === numbers[1], false);
});

//
Deno.test("a read asked of a node that does not lead is asked anew", () => {
  const harness = follower();
  const requestId = harness.read();
  const [first] = harness.take("read_index_request");
  answer(harness, first!.requestId, null).wait(100);
  assertEquals([harness.end(requestId), harness.take("read_index_request").length], [null, 1]);
});

//
Deno.test("a read asked of a node that does not lead is asked of the next leader at once", () => {
  const harness = follower();
  harness.read();
  const [first] = harness.take("read_index_request");
  answer(harness, first!.requestId, null);
  harness.receive("n2", heartbeat(3));
  assertEquals(harness.take("read_index_request"), []);
  harness.receive("n3", heartbeat(4));
  assertEquals([harness.take("read_index_request").length, harness.sent.at(-1)?.to], [
    1,
    "n3" as NodeId,
  ]);
});

//
Deno.test("a read on its way over a link that breaks is asked of the next leader", () => {
  const harness = follower();
  const requestId = harness.read();
  harness.take("read_index_request");
  harness.step({ kind: "peer_down", peer: n2 }).receive("n3", heartbeat(4));
  assertEquals([harness.end(requestId), harness.sent.at(-1)?.to], [null, "n3" as NodeId]);
});

//
Deno.test("a leader that is deposed asks its successor for the reads it had begun (L4)", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.read(5_000);
  harness.sent = [];
  harness.follow(harness.replica.term + 1);
  assertEquals([harness.end(requestId), harness.take("read_index_request").length], [null, 1]);
});

//
Deno.test("a peer's question is answered with the index once it is confirmed", () => {
  const harness = new ReplicaHarness().lead();
  harness.receive("n2", { type: "read_index_request", requestId: 5, lease: false });
  assertEquals(harness.take("read_index_response"), []);
  harness.acknowledge();
  assertEquals(harness.take("read_index_response"), [
    {
      type: "read_index_response",
      requestId: 5,
      granted: { index: 1 as LogIndex, proof: "quorum" },
    },
  ]);
});

//
Deno.test("a node that does not lead answers a read index request at once", () => {
  const harness = follower().receive("n3", {
    type: "read_index_request",
    requestId: 5,
    lease: false,
  });
  assertEquals(harness.take("read_index_response"), [
    { type: "read_index_response", requestId: 5, granted: null },
  ]);
});

// [Q-5] [P-5]
Deno.test("a read ends by its deadline, wherever it waits (L8)", () => {
  const noLeader = new ReplicaHarness({ term: 3 }).linked();
  const first = noLeader.read(500);
  assertEquals(noLeader.wait(560).end(first), "no_leader");
  const asked = follower();
  const second = asked.read(500);
  assertEquals(asked.wait(560).end(second), "timeout");
  const unapplied = follower();
  const third = unapplied.read(500);
  answer(unapplied, unapplied.take("read_index_request")[0]!.requestId, 9);
  assertEquals(unapplied.wait(560).end(third), "timeout");
});

//
Deno.test("a read that ended is not served again by a late answer", () => {
  const harness = follower();
  harness.read(100);
  const [question] = harness.take("read_index_request");
  harness.wait(200);
  answer(harness, question!.requestId, 1);
  assertEquals(harness.replies.length, 1);
});

const lease = { timing: { leaseDriftMs: 100 } };

/** Every voter answers the heartbeats it was sent, with a promise. */
function promiseAll(harness: ReplicaHarness): ReplicaHarness {
  const beats = harness.take("heartbeat_request");
  for (const { term, round, sentAtMs } of beats) {
    harness.receive("n2", heartbeatAnswer(term, round, { sentAtMs, withheldMs: 1_000 }));
  }
  harness.sent = [];
  return harness;
}

//
Deno.test("a leader with a lease serves a lease read in the turn in which it arrives", () => {
  const harness = promiseAll(new ReplicaHarness(lease).lead().wait(200));
  const requestId = harness.read(1_000, "lease");
  assertEquals([harness.end(requestId), proofOf(harness, requestId)], ["readable", "lease"]);
  assertEquals([harness.end(harness.read()), harness.take("heartbeat_request").length], [null, 2]);
});

//
Deno.test("without a lease, a lease read is served like any other", () => {
  const harness = new ReplicaHarness(lease).lead();
  const requestId = harness.read(1_000, "lease");
  assertEquals(harness.end(requestId), null);
  harness.acknowledge();
  assertEquals([harness.end(requestId), proofOf(harness, requestId)], ["readable", "quorum"]);
});

//
Deno.test("a follower passes on what its leader's word rests on, whatever was asked for", () => {
  for (const proof of ["lease", "quorum"] as const) {
    const harness = follower();
    const requestId = harness.read(1_000, "lease");
    answer(harness, harness.take("read_index_request")[0]!.requestId, 1, proof);
    assertEquals(proofOf(harness, requestId), proof);
  }
});

//
Deno.test("a follower asks its leader whether the lease will do; one strict read asks for a quorum", () => {
  const harness = follower();
  const requestId = harness.read(1_000, "lease");
  const [question] = harness.take("read_index_request");
  const strict = harness.read();
  const late = harness.read(1_000, "lease");
  answer(harness, question!.requestId, 1);
  assertEquals([question!.lease, harness.end(requestId)], [true, "readable"]);
  const [shared] = harness.take("read_index_request");
  answer(harness, shared!.requestId, 1);
  assertEquals([shared!.lease, harness.end(strict), harness.end(late)], [
    false,
    "readable",
    "readable",
  ]);
});

//
Deno.test("a peer's question is answered from the lease, if it says that the lease will do", () => {
  const harness = promiseAll(new ReplicaHarness(lease).lead().wait(200));
  harness.receive("n2", { type: "read_index_request", requestId: 5, lease: false });
  harness.receive("n2", { type: "read_index_request", requestId: 6, lease: true });
  const byLease = { index: 1 as LogIndex, proof: "lease" } as const;
  assertEquals(harness.take("read_index_response"), [
    { type: "read_index_response", requestId: 6, granted: byLease },
  ]);
});

Deno.test("a read tells when the leader was asked: what was acknowledged before is seen", () => {
  const harness = new ReplicaHarness().lead();
  const askedAtMs = harness.nowMs;
  const requestId = harness.read();
  harness.nowMs += 7;
  harness.acknowledge();
  const reply = harness.replies.find((each) => each.requestId === requestId);
  assertEquals(reply?.kind === "readable" && reply.round, {
    askedAtMs,
    grantedAtMs: askedAtMs + 7,
    proof: "quorum",
  });
});

Deno.test("a read that had to be asked about twice counts from the second question", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked().follow(3);
  const requestId = harness.read();
  const [first] = harness.take("read_index_request");
  harness.nowMs += 7;
  answer(harness, first!.requestId, null);
  harness.wait(60);
  const [second] = harness.take("read_index_request");
  const askedAtMs = harness.nowMs;
  harness.nowMs += 2;
  answer(harness, second!.requestId, 0);
  const reply = harness.replies.find((each) => each.requestId === requestId);
  assert(reply?.kind === "readable");
  assert(reply.round.askedAtMs > askedAtMs - 60 && reply.round.askedAtMs <= askedAtMs);
});

// [P-4]
Deno.test("too many that wait to read are refused", () => {
  const output = new ReplicaOutput<never>();
  const reads = new ReadIndexRequests(pcg32(1), output);
  for (let requestId = 1; requestId <= 100_000; requestId++) {
    reads.add(requestId, 1, "linearizable");
  }
  assertEquals(output.take().replies, []);
  reads.add(100_001, 1, "linearizable");
  assertEquals(output.take().replies, [{
    kind: "failed",
    requestId: 100_001,
    reason: "overloaded",
  }]);
});

//
Deno.test("a read waits for the turn that applies its index, however far the commit index is", () => {
  const harness = follower();
  harness.isBusy = true;
  const read = harness.read();
  const [query] = harness.take("read_index_request");
  harness.receive("n2", append(3, { previous: [1, 3], entries: [3, 3, 3, 3, 3, 3], commit: 7 }));
  answer(harness, query!.requestId, 6);
  while (harness.machine.lines.length < 6) {
    assertEquals(harness.end(read), null, `after ${harness.machine.lines.length} entries`);
    harness.drain();
  }
  assertEquals([harness.end(read), harness.machine.lines.length], ["readable", 6]);
});
