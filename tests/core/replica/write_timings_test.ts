import { assert, assertEquals } from "@std/assert";
import type { LogIndex, NodeId, Term } from "@raftkv/core/raft";
import { line } from "../../support/core/journal_machine.ts";
import { accepted } from "../../support/harness/raft_messages.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

const n2 = "n2" as NodeId;
const n3 = "n3" as NodeId;

function traceOf(harness: ReplicaHarness, requestId: number) {
  const reply = harness.replies.find((each) => each.requestId === requestId);
  assert(reply?.kind === "applied");
  return reply.trace;
}

/** A leader with a traced write in its log, whose disk has not finished. */
function leading() {
  const harness = new ReplicaHarness().lead();
  harness.diskHangs = true;
  const startMs = harness.nowMs;
  const requestId = harness.proposeTraced("a");
  const acknowledge = (id: NodeId, atMs: number) => {
    harness.nowMs = startMs + atMs;
    harness.receive(id, accepted(harness.replica.term, harness.lastIndex));
  };
  const sync = (atMs: number) => {
    harness.nowMs = startMs + atMs;
    harness.sync();
  };
  return { harness, requestId, startMs, acknowledge, sync };
}

Deno.test("a traced write reports the times of the leader's fsync, each peer's acknowledgement and the quorum", () => {
  const { harness, requestId, startMs, acknowledge, sync } = leading();
  sync(3);
  acknowledge(n2, 5);
  assertEquals(traceOf(harness, requestId), {
    arrivedAtMs: startMs,
    forwarded: null,
    times: { queueMs: 0, fsyncMs: 3, quorumMs: 5, peers: [{ id: n2, ackMs: 5 }] },
  });
});

Deno.test("a traced write has no fsync time if the followers commit it before the leader's disk finishes", () => {
  const { harness, requestId, acknowledge } = leading();
  acknowledge(n2, 2);
  acknowledge(n3, 4);
  const peers = [{ id: n2, ackMs: 2 }, { id: n3, ackMs: 4 }];
  assertEquals(traceOf(harness, requestId)?.times, {
    queueMs: 0,
    fsyncMs: null,
    quorumMs: 4,
    peers,
  });
});

Deno.test("a write without tracing returns no timings", () => {
  const harness = new ReplicaHarness().lead();
  const requestId = harness.propose("a");
  harness.acknowledge();
  assertEquals(traceOf(harness, requestId), undefined);
});

Deno.test("the time that a write waits for a leader counts as queue time", () => {
  const harness = new ReplicaHarness();
  const requestId = harness.proposeTraced("a");
  const startMs = harness.nowMs;
  harness.lead();
  const ledMs = harness.nowMs;
  harness.acknowledge();
  const trace = traceOf(harness, requestId);
  assertEquals([trace?.arrivedAtMs, trace?.times.queueMs], [startMs, ledMs - startMs]);
});

Deno.test("a follower requests timings from the leader and adds when and where it forwarded the write", () => {
  const harness = new ReplicaHarness({ term: 3 }).linked().follow(3);
  const requestId = harness.proposeTraced("a");
  const atMs = harness.nowMs;
  const [request] = harness.take("forward_request");
  assertEquals(request?.isTraced, true);
  const times = { queueMs: 1, fsyncMs: 2, quorumMs: 3, peers: [{ id: n3, ackMs: 3 }] };
  harness.nowMs += 9;
  harness.receive("n2", {
    type: "forward_response",
    sender: request!.sender,
    requestId: request!.requestId,
    end: { kind: "applied", index: 9 as LogIndex, result: line("4"), times },
  });
  assertEquals(traceOf(harness, requestId), {
    arrivedAtMs: atMs,
    forwarded: { to: n2, atMs },
    times,
  });
});

Deno.test("a leader returns timings of a forwarded write if the peer requests them", () => {
  for (const isTraced of [true, false]) {
    const harness = new ReplicaHarness().lead();
    const term = harness.replica.term as Term;
    const payload = line("a");
    const request = { type: "forward_request", sender: 7, requestId: 1, term, payload } as const;
    harness.receive("n3", { ...request, isTraced }).acknowledge();
    const [response] = harness.take("forward_response");
    assert(response?.end.kind === "applied");
    assertEquals(response.end.times?.quorumMs, isTraced ? 0 : undefined);
  }
});

Deno.test("at most 64 writes are traced at once, and further ones succeed without timings", () => {
  const harness = new ReplicaHarness().lead();
  const ids = Array.from({ length: 66 }, (_, i) => harness.proposeTraced(`${i}`));
  harness.acknowledge();
  const told = ids.map((id) => traceOf(harness, id) !== undefined);
  assertEquals([told.lastIndexOf(true), told.indexOf(false)], [63, 64]);
});
