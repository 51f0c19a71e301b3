import { assertEquals } from "@std/assert";
import type { NodeId, Term } from "@raftkv/core/raft";
import { ForwardingQueue } from "../../../core/replica/requests/forwarding_queue.ts";
import type { ClientOrigin } from "../../../core/replica/requests/origin.ts";
import { ReplicaOutput } from "../../../core/replica/output.ts";

const MIB = new Uint8Array(1024 * 1024);
const n2 = "n2" as NodeId;
const LEADER = { role: "leader", term: 1 as Term, leaderId: n2, isHandingOver: false } as const;
const FOLLOWER = { ...LEADER, role: "follower" } as const;

const client = (requestId: number, deadlineMs = 1_000): ClientOrigin => ({
  kind: "client",
  requestId,
  deadlineMs,
  tracedFromMs: null,
});

/** A queue of run 7 of a process. */
function empty() {
  const output = new ReplicaOutput<never>();
  const queue = new ForwardingQueue<Uint8Array>({
    output,
    sender: 7,
    termAtStart: 0 as Term,
    sizeOf: (payload) => payload.length,
    toMessage: (header, { body: payload }) => ({
      type: "forward_request",
      ...header,
      isTraced: false,
      payload,
    }),
    responseType: "forward_response",
  });
  const flush = (node: Parameters<typeof queue.flush>[0], isUp = true) =>
    queue.flush(node, { nowMs: 0, isUp: () => isUp, start: () => {} });
  const respond = (requestId: number, reason: "not_leader" | "overloaded") => {
    const end = { kind: "failed", reason } as const;
    const response = { type: "forward_response", sender: 7, requestId, end } as const;
    queue.onResponse(response, { nowMs: 0, backoffMs: 50 });
  };
  return { queue, output, flush, respond };
}

/** Adds commands of a mebibyte until one fails. Returns their number. */
function fill({ queue, output }: ReturnType<typeof empty>): number {
  output.take();
  for (let count = 0;; count++) {
    queue.add(client(count), MIB);
    if (output.take().replies.length > 0) return count;
  }
}

// [P-4]
Deno.test("the forwarding queue holds at most 64 MiB of waiting requests", () => {
  const held = empty();
  assertEquals([fill(held), held.queue.count], [64, 64]);
});

// [P-4]
Deno.test("a forwarded request counts toward the queue limit until it finishes, even while waiting for a retry", () => {
  const held = empty();
  fill(held);
  held.flush(FOLLOWER);
  assertEquals([fill(held), held.queue.count], [0, 64]);
  held.respond(3, "not_leader");
  assertEquals([fill(held), held.queue.count], [0, 64]);
  held.respond(4, "overloaded");
  held.respond(4, "overloaded");
  assertEquals(fill(held), 1);
});

// [P-4]
Deno.test("a request that leaves the queue makes room for another", () => {
  const exits: ((held: ReturnType<typeof empty>) => void)[] = [
    ({ flush }) => flush(LEADER),
    ({ queue }) => queue.expire(1_000),
    ({ queue }) => queue.stop(),
    ({ queue, flush }) => {
      for (let window = 0; window < 16; window++) {
        flush(FOLLOWER);
        queue.onSnapshotInstalled(1 as Term);
        queue.onPeerDown(n2);
      }
    },
    ({ queue, flush }) => {
      flush(FOLLOWER);
      queue.expire(1_000);
    },
  ];
  for (const exit of exits) {
    const held = empty();
    fill(held);
    exit(held);
    assertEquals([held.queue.count, fill(held)], [0, 64]);
  }
});

// [P-4]
Deno.test("flush does not scan queued client requests while the leader is unreachable", () => {
  const { queue, output, flush } = empty();
  let visits = 0;
  const counted = (requestId: number): ClientOrigin => ({
    ...client(requestId),
    get kind() {
      visits++;
      return "client" as const;
    },
  });
  for (let requestId = 0; requestId < 100; requestId++) {
    queue.add(counted(requestId), new Uint8Array(1));
  }
  visits = 0;
  flush(FOLLOWER, false);
  assertEquals(visits, 0);
  const peer = { kind: "peer", from: n2, sender: 1, requestId: 1, term: 1 as Term } as const;
  queue.addForwarded({ ...peer, deadlineMs: Infinity, tracedFromMs: null }, new Uint8Array());
  flush(FOLLOWER, false);
  const responses = output.take().messages.map(({ to, message }) => [to, message.type]);
  assertEquals(responses, [[n2, "forward_response"]]);
  visits = 0;
  flush(FOLLOWER, false);
  assertEquals(visits, 0);
});

// [P-5]
Deno.test("at its deadline, a queued request fails with no_leader and an already forwarded one with timeout", () => {
  const { queue, output, flush } = empty();
  queue.add(client(1, 500), MIB);
  queue.add(client(2, 501), MIB);
  flush(FOLLOWER);
  queue.add(client(3, 500), MIB);
  queue.add(client(4, 501), MIB);
  queue.expire(500);
  assertEquals(output.take().replies, [
    { kind: "failed", requestId: 3, reason: "no_leader" },
    { kind: "failed", requestId: 1, reason: "timeout" },
  ]);
  assertEquals(queue.count, 2);
});

// [P-9]
Deno.test("at most 4 MiB of forwarded requests are in flight to each leader", () => {
  const { queue, output, flush, respond } = empty();
  const forwardedTo = (leaderId: string) => {
    flush({ ...FOLLOWER, leaderId: leaderId as NodeId });
    return output.take().messages.length;
  };
  for (let requestId = 1; requestId <= 9; requestId++) queue.add(client(requestId), MIB);
  queue.add(client(10, 500), MIB);
  assertEquals([forwardedTo("n2"), forwardedTo("n2")], [4, 0]);
  respond(1, "overloaded");
  assertEquals([forwardedTo("n2"), forwardedTo("n3")], [1, 4]);
  queue.expire(500);
  assertEquals(output.take().replies, [{ kind: "failed", requestId: 10, reason: "overloaded" }]);
});

Deno.test("a queued request that expires fails with overloaded on a leader, and with no_leader on a follower", () => {
  const { queue, output, flush } = empty();
  const steps = [() => queue.postpone(), () => flush(FOLLOWER, false), () => flush(LEADER)];
  const reasons = steps.flatMap((step) => {
    step();
    queue.add(client(1), MIB);
    queue.expire(1_000);
    return output.take().replies.map((reply) => reply.kind === "failed" && reply.reason);
  });
  assertEquals(reasons, ["overloaded", "no_leader", "overloaded"]);
});

// [P-13]
Deno.test("a request is not started, forwarded or sent again once one that it follows has failed", () => {
  for (const way of ["start", "forward", "resend"] as const) {
    const { queue, output } = empty();
    const started: unknown[] = [];
    const flush = () =>
      queue.flush(way === "start" ? LEADER : FOLLOWER, {
        nowMs: 0,
        isUp: () => true,
        start: ({ body }) => void started.push(body[0]),
      });
    queue.add(client(1, 100), Uint8Array.of(1));
    queue.add({ ...client(2), followsId: 1 }, Uint8Array.of(2));
    queue.add({ ...client(3), followsId: 2 }, Uint8Array.of(3));
    queue.add(client(4), Uint8Array.of(4));
    if (way === "resend") {
      flush();
      queue.onPeerDown(n2);
      output.take();
    }
    queue.expire(100);
    flush();
    const { replies, messages } = output.take();
    const sent = messages.map(({ message }) =>
      message.type === "forward_request" && message.payload[0]
    );
    assertEquals([[...started, ...sent], replies.map(({ requestId }) => requestId)], [[4], [
      1,
      2,
      3,
    ]]);
    assertEquals(queue.count, way === "start" ? 0 : 1);
  }
});

// [P-13]
Deno.test("a refusal for the quota, which no client retries, does not stop the requests behind it", () => {
  const { queue, output, flush } = empty();
  queue.fail(client(1), "quota_exceeded");
  queue.add({ ...client(2), followsId: 1 }, MIB);
  flush(FOLLOWER);
  assertEquals(output.take().messages.length, 1);
});
