import { assert, assertEquals } from "@std/assert";
import type { LogIndex, NodeId, ReadProof } from "@raftkv/core/raft";
import { pcg32 } from "@raftkv/core";
import { ReplicaOutput } from "../../../core/replica/output.ts";
import { ReadIndexRequests } from "../../../core/replica/requests/read_index_requests.ts";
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

Deno.test("a single-node cluster serves reads immediately", () => {
  const harness = new ReplicaHarness({ size: 1 }).lead();
  assertEquals(harness.end(harness.read()), "readable");
});

//
Deno.test("a follower gets a read index from its leader and serves the read after applying that index (§6.4)", () => {
  const harness = follower();
  const requestId = harness.read();
  const [question] = harness.take("read_index_request");
  answer(harness, question!.requestId, 2);
  assertEquals(harness.end(requestId), null);
  harness.receive("n2", append(3, { previous: [1, 3], entries: [3], commit: 2 }));
  assertEquals(harness.end(requestId), "readable");
});

//
Deno.test("reads that arrive together share one read index request", () => {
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
Deno.test("a read never joins a read index request that was already sent", () => {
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
Deno.test("a late read index response serves only the reads it was requested for, not later ones (L3)", () => {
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
Deno.test("a later read index request also serves the reads of a lost one, and needs a quorum if the lost one did", () => {
  const harness = follower();
  const reads = [harness.read(5_000), harness.read(5_000, "lease")];
  const [, second] = questionsWithin(harness, 600);
  assertEquals(second!.lease, false);
  answer(harness, second!.requestId, 1);
  assertEquals(reads.map((read) => harness.end(read)), ["readable", "readable"]);
});

//
Deno.test("an unanswered read index request is resent with the same id until its reads time out", () => {
  const harness = follower();
  harness.read(1_800);
  const numbers = questionsWithin(harness, 10_000).map(({ requestId }) => requestId);
  assertEquals([numbers.length, new Set(numbers).size], [4, 1]);
});

//
Deno.test("read index request ids differ between two runs of a process", () => {
  const numbers = [1, 2].map((seed) => {
    const harness = new ReplicaHarness({ term: 3, seed }).linked().follow(3);
    harness.read();
    return harness.take("read_index_request")[0]!.requestId;
  });
  assertEquals(numbers[0] === numbers[1], false);
});

//
Deno.test("a read index request rejected by a non-leader is retried", () => {
  const harness = follower();
  const requestId = harness.read();
  const [first] = harness.take("read_index_request");
  answer(harness, first!.requestId, null).wait(100);
  assertEquals([harness.end(requestId), harness.take("read_index_request").length], [null, 1]);
});

//
Deno.test("a read index request rejected by a non-leader is sent to the next leader without backoff", () => {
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
Deno.test("a read index request in flight on a broken connection is resent to the next leader", () => {
  const harness = follower();
  const requestId = harness.read();
  harness.take("read_index_request");
  harness.step({ kind: "peer_down", peer: n2 }).receive("n3", heartbeat(4));
  assertEquals([harness.end(requestId), harness.sent.at(-1)?.to], [null, "n3" as NodeId]);
});

//
Deno.test("a deposed leader requests a read index from the new leader for its pending reads (L4)", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.read(5_000);
  harness.sent = [];
  harness.follow(harness.replica.term + 1);
  assertEquals([harness.end(requestId), harness.take("read_index_request").length], [null, 1]);
});

//
Deno.test("a leader responds to a follower's read index request only after a quorum confirms its leadership", () => {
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
Deno.test("a non-leader rejects a read index request at once", () => {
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
Deno.test("a read fails at its deadline while waiting for a leader, a read index or the apply (L8)", () => {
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
Deno.test("a late read index response produces no second reply for a read that timed out", () => {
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
Deno.test("a leader with a lease serves a lease read immediately, without a heartbeat round", () => {
  const harness = promiseAll(new ReplicaHarness(lease).lead().wait(200));
  const requestId = harness.read(1_000, "lease");
  assertEquals([harness.end(requestId), proofOf(harness, requestId)], ["readable", "lease"]);
  assertEquals([harness.end(harness.read()), harness.take("heartbeat_request").length], [null, 2]);
});

//
Deno.test("without a lease, a lease read falls back to quorum confirmation", () => {
  const harness = new ReplicaHarness(lease).lead();
  const requestId = harness.read(1_000, "lease");
  assertEquals(harness.end(requestId), null);
  harness.acknowledge();
  assertEquals([harness.end(requestId), proofOf(harness, requestId)], ["readable", "quorum"]);
});

//
Deno.test("a follower's read reports the proof (lease or quorum) that the leader actually used", () => {
  for (const proof of ["lease", "quorum"] as const) {
    const harness = follower();
    const requestId = harness.read(1_000, "lease");
    answer(harness, harness.take("read_index_request")[0]!.requestId, 1, proof);
    assertEquals(proofOf(harness, requestId), proof);
  }
});

//
Deno.test("a follower's read index request allows the lease only if none of its batched reads requires a quorum", () => {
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
Deno.test("a leader serves a follower's read index request from its lease only if the request allows that", () => {
  const harness = promiseAll(new ReplicaHarness(lease).lead().wait(200));
  harness.receive("n2", { type: "read_index_request", requestId: 5, lease: false });
  harness.receive("n2", { type: "read_index_request", requestId: 6, lease: true });
  const byLease = { index: 1 as LogIndex, proof: "lease" } as const;
  assertEquals(harness.take("read_index_response"), [
    { type: "read_index_response", requestId: 6, granted: byLease },
  ]);
});

Deno.test("a read's reply reports when its read index was requested and when it was granted", () => {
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

Deno.test("a retried read reports the time of its second read index request as askedAtMs", () => {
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
Deno.test("a read is rejected as overloaded when 100,000 reads are already waiting", () => {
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
Deno.test("a read is served as soon as its read index is applied, not when that index is committed", () => {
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
