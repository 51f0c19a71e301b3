// Requests that are under way while the leader changes or its link breaks.

import { assertEquals, assertThrows } from "@std/assert";
import { InvariantViolation } from "@raftkv/core";
import { encodeConfiguration } from "@raftkv/core/codec";
import type {
  Entry,
  ForwardRequest,
  ForwardResult,
  LogIndex,
  NodeId,
  ProposalFailure,
  ProposalId,
  Term,
} from "@raftkv/core/raft";
import { append, heartbeat, members, snapshot } from "../../support/harness/raft_messages.ts";
import { line } from "../../support/core/journal_machine.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

const n2 = "n2" as NodeId;
const n3 = "n3" as NodeId;
const NOOP = { kind: "noop", payload: new Uint8Array(0) } as const;
const OTHER: ProposalId = { sender: 77, requestId: 1 };
const decoder = new TextDecoder();

type Content = Pick<Entry, "kind" | "payload" | "proposal">;

function command(text: string, id?: ProposalId): Content {
  const proposal = id && { proposal: { sender: id.sender, requestId: id.requestId } };
  return { kind: "command", payload: line(text), ...proposal };
}

/** A node whose leader is n2 in term 3, and n3 in all later terms. */
class Follower extends ReplicaHarness {
  #last: [index: number, term: number] = [0, 0];

  constructor() {
    super({ term: 3 });
    this.linked().commit(3, NOOP);
  }

  commit(term: number, content: Content): this {
    const index = this.#last[0] + 1;
    const entry = { index: index as LogIndex, term: term as Term, timeMs: 0, ...content };
    const request = append(term, { previous: this.#last, entries: [], commit: index });
    this.#last = [index, term];
    return this.receive(term === 3 ? n2 : n3, { ...request, entries: [entry] });
  }

  install(index: number, term: number): this {
    const meta = snapshot([index, term]);
    const chunk = { meta, offsetBytes: 0, data: new Uint8Array(4) };
    this.#last = [index, term];
    this.receive(n3, { type: "snapshot_request", term: 4 as Term, chunk });
    this.step({ kind: "chunk_staged", from: n3, meta, nextOffsetBytes: 4 });
    return this.step({ kind: "installed", meta, ok: true });
  }

  respond({ sender, requestId }: ForwardRequest, end: ForwardResult | ProposalFailure): this {
    const result = typeof end === "string" ? { kind: "failed", reason: end } as const : end;
    return this.receive(n2, { type: "forward_response", sender, requestId, end: result });
  }

  cut(): this {
    return this.step({ kind: "peer_down", peer: n2 });
  }

  rejoin(): this {
    return this.step({ kind: "peer_up", peer: n2 }).follow(3);
  }
}

function forwarding() {
  const node = new Follower();
  const requestId = node.propose("a", 60_000);
  return { node, requestId, request: node.take("forward_request")[0]! };
}

/** Returns the commands that were forwarded since the last call, each with its term. */
function forwardsOf(node: ReplicaHarness): string[] {
  return node.take("forward_request").map(({ payload, term }) =>
    `${decoder.decode(payload)} ${term}`
  );
}

// [P-10]
Deno.test("a follower resolves a forwarded write from its own applied log if the leader's response is late", () => {
  const { node, requestId, request } = forwarding();
  node.commit(3, command("a", OTHER));
  assertEquals(node.end(requestId), null);
  node.commit(3, command("a", request));
  node.respond(request, { kind: "applied", index: 3 as LogIndex, result: line("2"), times: null });
  node.commit(4, NOOP);
  assertEquals(node.replies, [{ kind: "applied", requestId, index: 3 as LogIndex, result: 2 }]);
  assertEquals(forwardsOf(node), []);
});

// [P-10]
Deno.test("a forwarded write is proposed again only once an entry of a later term is applied", () => {
  const { node, requestId, request } = forwarding();
  node.cut().commit(3, command("a", OTHER)).receive(n3, heartbeat(4)).wait(700);
  assertEquals([node.end(requestId), forwardsOf(node)], [null, []]);
  const [again] = node.commit(4, NOOP).take("forward_request");
  assertEquals([again!.term, again!.requestId], [4, request.requestId + 1]);
  assertEquals(node.commit(4, command("a", again)).end(requestId), "applied");
});

// [P-10]
Deno.test("writes keep their order across a change of leader", () => {
  const { node } = forwarding();
  node.propose("b");
  node.respond(node.take("forward_request")[0]!, "not_leader").receive(n3, heartbeat(4));
  node.propose("c");
  assertEquals(forwardsOf(node.commit(4, NOOP)), ["a 4", "b 4", "c 4"]);
});

// [P-10]
Deno.test("a follower that becomes leader proposes the writes it had forwarded", () => {
  const { node, requestId } = forwarding();
  node.cut().lead().acknowledge();
  assertEquals([node.end(requestId), node.machine.lines], ["applied", ["a"]]);
});

// [P-10]
Deno.test("a write that the old leader reports as lost or unknown is retried only after a later term's entry commits", () => {
  for (const reason of ["lost", "unknown"] as const) {
    const { node, request } = forwarding();
    assertEquals(forwardsOf(node.respond(request, reason).wait(200)), []);
    assertEquals(forwardsOf(node.commit(4, NOOP)), ["a 4"]);
  }
});

// [P-10]
Deno.test("a write rejected by a stopping leader is forwarded to the next leader", () => {
  const { node, request } = forwarding();
  node.respond(request, "stopping").receive(n3, heartbeat(4));
  assertEquals([node.replies, forwardsOf(node)], [[], ["a 4"]]);
});

// [P-11]
Deno.test("after a snapshot that may contain it, a forwarded write's outcome is the leader's response or else unknown", () => {
  const applied = {
    kind: "applied",
    index: 2 as LogIndex,
    result: line("1"),
    times: null,
  } as const;
  const ends: [string, (node: Follower, request: ForwardRequest) => void][] = [
    ["applied", (node, request) => node.respond(request, applied)],
    ["lost", (node, request) => node.respond(request, "lost")],
    ["unknown", (node) => node.cut()],
    ["unknown", (node) => node.wait(600)],
  ];
  for (const [end, happen] of ends) {
    const { node, requestId, request } = forwarding();
    node.install(9, 3).commit(4, NOOP).wait(400);
    assertEquals(node.end(requestId), null);
    happen(node, request);
    assertEquals([node.end(requestId), forwardsOf(node)], [end, []]);
  }
});

// [P-11]
Deno.test("a write that a snapshot may contain is not proposed again", () => {
  for (const term of [3, 4]) {
    const { node, requestId } = forwarding();
    node.cut().install(9, term).commit(4, NOOP).wait(100);
    assertEquals([node.end(requestId), forwardsOf(node)], ["unknown", []]);
  }
});

// [P-11]
Deno.test("a write forwarded in a later term than an installed snapshot is still retried with the next leader", () => {
  const node = new Follower().receive(n3, heartbeat(4));
  node.propose("a");
  assertEquals(forwardsOf(node.install(9, 3).commit(5, NOOP)), ["a 4", "a 5"]);
});

// [P-3]
Deno.test("after reconnecting in the same term, a forwarded write is resent with the same id", () => {
  const { node, requestId, request } = forwarding();
  node.cut().propose("b");
  const [again, next] = node.rejoin().take("forward_request");
  assertEquals([again, next!.payload], [request, line("b")]);
  assertEquals(forwardsOf(node.wait(100)), []);
  assertEquals(node.commit(3, command("a", request)).end(requestId), "applied");
});

// [P-3]
Deno.test("a rejection of a resent write leaves it pending, except for quota_exceeded, which only the leader returns", () => {
  for (const reason of ["not_leader", "stopping", "overloaded", "quota_exceeded"] as const) {
    const { node, requestId, request } = forwarding();
    node.cut().rejoin().take("forward_request");
    node.respond(request, reason).wait(200);
    const end = reason === "quota_exceeded" ? reason : null;
    assertEquals([node.end(requestId), forwardsOf(node)], [end, []]);
  }
});

// [T-4]
Deno.test("a stopping node fails its forwarded writes instead of waiting for the log or proposing them again", () => {
  const cut = forwarding();
  assertEquals(cut.node.cut().step({ kind: "stop" }).end(cut.requestId), "unknown");
  const { node, requestId } = forwarding();
  assertEquals(node.step({ kind: "stop" }).commit(4, NOOP).end(requestId), "stopping");
});

Deno.test("a traced write waits a moment for the leader's timings", () => {
  const times = { queueMs: 1, fsyncMs: 2, quorumMs: 3, peers: [] };
  for (const responds of [true, false]) {
    const node = new Follower();
    node.proposeTraced("a");
    const request = node.take("forward_request")[0]!;
    assertEquals(node.commit(3, command("a", request)).replies, []);
    const end = { kind: "applied", index: 2 as LogIndex, result: line("1"), times } as const;
    if (responds) node.respond(request, end);
    const traces = node.wait(200).replies.map((each) =>
      each.kind === "applied" && each.trace?.times
    );
    assertEquals(traces, [responds ? times : undefined]);
  }
});

// [P-10]
Deno.test("a forwarded write applied in a different term than it was sent for violates an invariant", () => {
  const { node, request } = forwarding();
  node.commit(4, NOOP);
  assertThrows(() => node.commit(4, command("a", request)), InvariantViolation, "only in the term");
});

// [M-11]
Deno.test("after a leader change, a forwarded membership change succeeds if its entry committed, else is forwarded again", () => {
  const payload = encodeConfiguration(members(3));
  for (const owner of ["this", "other", "none"]) {
    const node = new Follower();
    const requestId = node.changeMembership({ remove: ["n4" as NodeId] });
    const { sender } = node.take("order_request")[0]!;
    const proposal = { sender: owner === "this" ? sender : 77, requestId: 1 };
    node.cut().commit(3, { kind: "configuration", payload, ...owner !== "none" && { proposal } });
    node.commit(4, NOOP).wait(100);
    assertEquals(
      [node.end(requestId), node.take("order_request").length],
      { this: ["membership_changed", 0], other: [null, 1], none: [null, 1] }[owner],
    );
  }
});

// [M-11]
Deno.test("a membership change waits until a new leader has committed an entry", () => {
  const node = new ReplicaHarness().elect();
  const requestId = node.changeMembership({ remove: [n3] });
  assertEquals(node.acknowledge().acknowledge().acknowledge().end(requestId), "membership_changed");
});

// [M-11]
Deno.test("a forwarded leadership transfer succeeds if an election picks its target, else goes to the new leader", () => {
  for (const target of [null, n3, "n1" as NodeId]) {
    const node = new Follower();
    const requestId = node.transfer(target);
    node.take("order_request");
    node.cut().commit(4, NOOP);
    assertEquals(
      [node.end(requestId), node.take("order_request").length],
      target === "n1" ? [null, 1] : ["leadership_transferred", 0],
    );
  }
});

//
Deno.test("a read goes to a new leader without waiting for the old one", () => {
  const node = new Follower();
  node.read();
  node.sent = [];
  node.receive(n3, heartbeat(4));
  const asked = node.sent.filter(({ message }) => message.type === "read_index_request");
  assertEquals(asked.map(({ to }) => to), [n3]);
});
