import { assertEquals } from "@std/assert";
import type { ForwardResult, LogIndex, NodeId, Term } from "@raftkv/core/raft";
import { line } from "../../support/core/journal_machine.ts";
import { append, heartbeat, snapshot } from "../../support/harness/raft_messages.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

const n2 = "n2" as NodeId;

function forwardRequest(term: number, requestId: number, sender = 77) {
  const payload = line(`forwarded ${requestId}`);
  const named = { type: "forward_request", sender, requestId, term: term as Term } as const;
  return { ...named, payload, isTraced: false };
}

/** A follower of n2 in term 3, and what it forwarded for one client. */
function forwarding() {
  const harness = new ReplicaHarness({ term: 3 }).linked().follow(3);
  const requestId = harness.propose("a");
  const [request] = harness.take("forward_request");
  const answer = (end: ForwardResult, sender = request!.sender) =>
    harness.receive("n2", {
      type: "forward_response",
      sender,
      requestId: request!.requestId,
      end,
    });
  return { harness, requestId, request: request!, answer };
}

// [P-1]
Deno.test("a leader answers when the command is applied, not before", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.propose("a");
  assertEquals(harness.end(requestId), null);
  harness.acknowledge();
  assertEquals([harness.end(requestId), harness.machine.lines], ["applied", ["a"]]);
});

// [P-10]
Deno.test("a deposed leader forwards its overwritten commands in order once the new leader commits an entry", () => {
  const harness = new ReplicaHarness().lead();
  for (const text of ["a", "b"]) harness.propose(text);
  const term = harness.replica.term;
  harness.receive("n2", append(term + 1, { previous: [1, term], entries: [term + 1] }));
  harness.propose("c");
  assertEquals(harness.take("forward_request"), []);
  harness.receive("n2", append(term + 1, { previous: [2, term + 1], entries: [], commit: 2 }));
  const payloads = harness.take("forward_request").map(({ payload }) => payload);
  assertEquals([harness.replies, payloads], [[], ["a", "b", "c"].map(line)]);
});

// [P-1]
Deno.test("a deposed leader's command that the next leader commits is reported as applied", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.propose("a");
  const term = harness.replica.term;
  harness.receive("n2", append(term + 1, { previous: [2, term], entries: [], commit: 2 }));
  assertEquals([harness.end(requestId), harness.machine.lines], ["applied", ["a"]]);
});

// [P-10]
Deno.test("a re-elected leader holds new commands until the outcome of its earlier proposals is known, keeping order", () => {
  const harness = new ReplicaHarness().lead();
  const { term } = harness.replica;
  for (const text of ["x", "y"]) harness.propose(text, 90_000);
  const requestId = harness.propose("a", 90_000);
  harness.receive("n2", append(term + 1, { previous: [1, term], entries: [term + 1] }));
  harness.elect().propose("b", 90_000);
  assertEquals([harness.lastIndex === 3, harness.end(requestId)], [true, null]);
  harness.acknowledge().acknowledge();
  assertEquals(harness.machine.lines.slice(-4), ["x", "y", "a", "b"]);
});

// [P-1]
Deno.test("pending commands whose indexes an installed snapshot covers end with an unknown outcome", () => {
  for (const behind of [0, 1, 7]) {
    const harness = new ReplicaHarness().lead();
    const ids = ["a", "b", "c"].map((text) => harness.propose(text, 60_000));
    const term = harness.replica.term;
    const meta = snapshot([harness.lastIndex + behind, term + 1]);
    const chunk = { meta, offsetBytes: 0, data: new Uint8Array(4) };
    harness.receive("n2", heartbeat(term + 1));
    harness.receive("n2", { type: "snapshot_request", term: (term + 1) as Term, chunk });
    harness.step({ kind: "chunk_staged", from: n2, meta, nextOffsetBytes: 4 });
    harness.step({ kind: "installed", meta, ok: true });
    assertEquals(ids.map((id) => harness.end(id)), ["unknown", "unknown", "unknown"]);
  }
});

// [P-5]
Deno.test("without a leader, a command waits and fails with no_leader at its deadline, without being appended", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  const requestId = harness.propose("a", 500);
  harness.wait(450);
  assertEquals(harness.end(requestId), null);
  harness.wait(100);
  assertEquals([harness.end(requestId), harness.lastIndex === 0], ["no_leader", true]);
});

// [P-5]
Deno.test("a command in the log that is not committed by its deadline is a timeout", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.propose("a", 500);
  harness.wait(600);
  assertEquals(harness.end(requestId), "timeout");
});

Deno.test("a queued command is forwarded as soon as a leader is known", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  harness.propose("a");
  assertEquals(harness.take("forward_request"), []);
  harness.follow(3);
  assertEquals(harness.take("forward_request").length, 1);
});

// [P-2]
Deno.test("a follower forwards a command with the current term to its leader and returns the leader's result", () => {
  const { harness, requestId, request, answer } = forwarding();
  assertEquals([request.term === 3, request.payload], [true, line("a")]);
  answer({ kind: "applied", index: 9 as LogIndex, result: line("4"), times: null });
  assertEquals(harness.replies, [{
    kind: "applied",
    requestId,
    index: 9 as LogIndex,
    result: 4,
  }]);
});

// [P-2]
Deno.test("a follower does not forward over a closed connection", () => {
  const harness = new ReplicaHarness({ term: 3 }).follow(3);
  harness.propose("a");
  assertEquals(harness.take("forward_request"), []);
  harness.step({ kind: "peer_up", peer: n2 });
  assertEquals(harness.take("forward_request").length, 1);
});

// [P-2]
Deno.test("a forwarded command rejected with not_leader is retried with a new request id", () => {
  const { harness, requestId, request, answer } = forwarding();
  answer({ kind: "failed", reason: "not_leader" });
  harness.wait(100);
  const [again] = harness.take("forward_request");
  assertEquals([harness.end(requestId), again!.requestId > request.requestId], [null, true]);
});

// [P-2]
Deno.test("after not_leader, forwarding to the same node backs off but forwarding to a new leader does not", () => {
  const { harness, answer } = forwarding();
  answer({ kind: "failed", reason: "not_leader" });
  harness.receive("n2", heartbeat(3));
  assertEquals(harness.take("forward_request"), []);
  harness.receive("n3", heartbeat(4));
  assertEquals(harness.take("forward_request").map(({ term }) => term as number), [4]);
});

// [P-2]
Deno.test("a refusal by the old leader does not delay requests to the new one", () => {
  const { harness, answer } = forwarding();
  harness.receive("n3", heartbeat(4));
  answer({ kind: "failed", reason: "not_leader" });
  assertEquals(harness.take("forward_request").map(({ term }) => term as number), [4]);
});

// [P-5]
Deno.test("a forwarded command without an answer is a timeout at its deadline", () => {
  const { harness, requestId } = forwarding();
  harness.wait(1_100);
  assertEquals(harness.end(requestId), "timeout");
});

// [P-3]
Deno.test("a response to an earlier run of the process is ignored", () => {
  const { harness, requestId, request, answer } = forwarding();
  answer({ kind: "failed", reason: "overloaded" }, request.sender + 1);
  assertEquals(harness.end(requestId), null);
});

// [P-1]
Deno.test("a forward response that cannot be decoded gives an unknown outcome and does not crash the node", () => {
  const { harness, requestId, answer } = forwarding();
  answer({ kind: "applied", index: 9 as LogIndex, result: line("not a number"), times: null });
  assertEquals(harness.end(requestId), "unknown");
});

// [P-3]
Deno.test("a duplicated forward request is appended once and gets one response", () => {
  const harness = new ReplicaHarness().lead();
  const request = forwardRequest(harness.replica.term, 1);
  harness.receive("n2", request).receive("n2", request).acknowledge().receive("n2", request);
  assertEquals(harness.machine.lines, ["forwarded 1"]);
  assertEquals(harness.take("forward_response").map(({ end }) => end.kind), ["applied"]);
});

// [P-3]
Deno.test("forward requests that arrive out of order and duplicated are each applied once", () => {
  const harness = new ReplicaHarness().lead();
  const { term } = harness.replica;
  for (const number of [2, 3, 1, 2, 3, 1]) harness.receive("n2", forwardRequest(term, number));
  harness.acknowledge();
  assertEquals(harness.machine.lines, ["forwarded 2", "forwarded 3", "forwarded 1"]);
});

// [P-3]
Deno.test("forward requests with the same id from different senders are not treated as duplicates", () => {
  const harness = new ReplicaHarness().lead();
  const { term } = harness.replica;
  harness.receive("n2", forwardRequest(term, 1, 77)).receive("n2", forwardRequest(term, 1, 78));
  harness.receive("n3", forwardRequest(term, 1, 77)).acknowledge();
  assertEquals(harness.machine.lines.length, 3);
});

// [P-2]
Deno.test("a leader rejects a forward request for another term with not_leader", () => {
  const harness = new ReplicaHarness().lead();
  harness.follow(harness.replica.term + 1).lead();
  harness.receive("n2", forwardRequest(harness.replica.term + 1, 1));
  harness.receive("n2", forwardRequest(harness.replica.term - 1, 2));
  assertEquals(harness.take("forward_response").map(({ end }) => end), [
    { kind: "failed", reason: "not_leader" },
    { kind: "failed", reason: "not_leader" },
  ]);
  assertEquals(harness.lastIndex === 2, true);
});

// [P-2]
Deno.test("a follower rejects a forward request with not_leader instead of forwarding it again", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked().follow(4);
  harness.receive("n3", forwardRequest(4, 1));
  assertEquals(harness.take("forward_response").map(({ end }) => end), [
    { kind: "failed", reason: "not_leader" },
  ]);
  assertEquals(harness.take("forward_request"), []);
});

// [P-3]
Deno.test("a restarted node responds unknown to forward requests of terms in which it may have been leader", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked().follow(3);
  harness.receive("n3", forwardRequest(3, 1)).receive("n3", forwardRequest(2, 2));
  assertEquals(harness.take("forward_response").map(({ end }) => end), [
    { kind: "failed", reason: "unknown" },
    { kind: "failed", reason: "unknown" },
  ]);
});

// [T-2]
Deno.test("during a leadership transfer commands wait, and are then forwarded to the next leader", () => {
  const harness = new ReplicaHarness().lead();
  harness.step({ kind: "transfer_leadership", target: n2 });
  const requestId = harness.propose("a");
  assertEquals([harness.end(requestId), harness.lastIndex === 1], [null, true]);
  harness.follow(harness.replica.term + 1);
  assertEquals(harness.take("forward_request").length, 1);
});

// [T-2]
Deno.test("after a failed leadership transfer the leader proposes the waiting commands", () => {
  const harness = new ReplicaHarness().lead();
  harness.step({ kind: "transfer_leadership", target: n2 });
  const requestId = harness.propose("a", 5_000);
  for (let waited = 0; waited < 1_100; waited += 100) harness.wait(100).acknowledge();
  assertEquals(harness.end(requestId), "applied");
});

// [T-4]
Deno.test("a stopping node fails both queued and new requests with stopping", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  const waiting = harness.propose("a");
  harness.step({ kind: "stop" });
  const late = harness.propose("b");
  assertEquals([harness.end(waiting), harness.end(late), harness.end(harness.read())], [
    "stopping",
    "stopping",
    "stopping",
  ]);
});

// [T-4]
Deno.test("a stopping leader finishes the commands in its log and transfers its leadership", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.propose("a");
  harness.step({ kind: "stop" }).acknowledge();
  assertEquals([harness.end(requestId), harness.take("timeout_now").length], ["applied", 1]);
});

// [T-4]
Deno.test("a stopping leader rejects forwarded commands with not_leader, so that they go to its successor", () => {
  const harness = new ReplicaHarness().lead().step({ kind: "transfer_leadership", target: n2 });
  const { term } = harness.replica;
  harness.receive("n3", forwardRequest(term, 1)).step({ kind: "stop" });
  harness.receive("n3", forwardRequest(term, 2));
  const refusal = { kind: "failed", reason: "not_leader" } as const;
  assertEquals(harness.take("forward_response").map(({ end }) => end), [refusal, refusal]);
});

// [P-4]
Deno.test("a command is rejected as overloaded when 64 MiB of commands are already waiting for a leader", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  const requestIds = Array.from(
    { length: 65 },
    () => harness.propose("x".repeat(1024 * 1024), 900),
  );
  assertEquals(requestIds.map((requestId) => harness.end(requestId)), [
    ...Array(64).fill(null),
    "overloaded",
  ]);
});

// [P-4]
Deno.test("a command is rejected as overloaded when 10,000 commands are already waiting for a leader", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked();
  const instant = { monotonicMs: 0, wallMs: 0 };
  for (let requestId = 1; requestId <= 10_001; requestId++) {
    harness.replica.step(instant, {
      kind: "propose",
      requestId,
      payload: line("a"),
      deadlineMs: 900,
    });
  }
  harness.drain();
  assertEquals(harness.replies.map((reply) => reply.kind === "failed" && reply.reason), [
    "overloaded",
  ]);
});

Deno.test("a stopping leader does not wait for its own pending maintenance command", () => {
  const harness = new ReplicaHarness().lead();
  Object.assign(harness.machine, { maintenance: () => line("due") });
  harness.wait(200);
  assertEquals(harness.replica.pendingCount, 1);
  assertEquals(harness.step({ kind: "stop" }).replica.pendingCount, 0);
});
