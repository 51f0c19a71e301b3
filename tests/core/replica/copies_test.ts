// What a leader does with a command that its client sends again.

import { assert, assertEquals } from "@std/assert";
import {
  ANONYMOUS,
  type Caller,
  encodeCommand,
  KvStateMachine,
  type RequestKey,
  withCaller,
} from "@raftkv/core/kv";
import { line } from "../../support/core/journal_machine.ts";
import { append } from "../../support/harness/raft_messages.ts";
import { ReplicaHarness } from "../../support/core/replica_harness.ts";

/** A leader of three. The first letter of a command is its request key, and a replay is negative. */
function leader(): ReplicaHarness {
  const harness = new ReplicaHarness();
  const copies = {
    hashOf: (payload: Uint8Array) => payload[0],
    isCopy: (payload: Uint8Array, first: Uint8Array) => `${payload}` === `${first}`,
    replayOf: (result: number) => -result,
  };
  Object.assign(harness.machine, { copies });
  return harness.lead();
}

// [P-8]
Deno.test("retries of a pending command share its log entry, even after the first request timed out", () => {
  const harness = leader();
  const before = harness.lastIndex;
  harness.propose("a", 100);
  harness.propose("a", 100);
  harness.wait(200);
  assertEquals(harness.replica.pendingCount, 0);
  for (const text of ["another", "a", "b", "b"]) harness.propose(text);
  harness.acknowledge();
  assertEquals(
    harness.replies.map((reply) => [reply.requestId, reply.kind === "applied" && reply.result]),
    [[1, false], [2, false], [4, -1], [3, 2], [5, 3], [6, -3]],
  );
  assertEquals([harness.lastIndex - before, harness.replica.pendingCount], [3, 0]);
});

// [P-8]
Deno.test("a forwarded command and its retry at the leader share one log entry", () => {
  const harness = leader();
  const { term } = harness.replica;
  const payload = line("a");
  harness.receive("n2", {
    type: "forward_request",
    sender: 1,
    requestId: 1,
    term,
    isTraced: false,
    payload,
  });
  const index = harness.lastIndex;
  const copy = harness.propose("a");
  harness.acknowledge();
  assertEquals(
    [harness.lastIndex, harness.end(copy), harness.take("forward_response")[0]?.end.kind],
    [index, "applied", "applied"],
  );
});

// [P-8]
Deno.test("a retried command gets a new log entry if the original was proposed in an earlier term", () => {
  const harness = leader();
  for (const text of ["a", "b", "c"]) harness.propose(text, 100);
  harness.wait(200);
  const term = harness.replica.term + 1;
  harness.receive("n2", append(term, { previous: [1, term - 1], entries: [term] })).lead();
  const before = harness.lastIndex;
  const copy = harness.propose("c");
  assertEquals([harness.lastIndex - before, harness.acknowledge().end(copy)], [1, "applied"]);
});

// [P-8]
Deno.test("isCopy treats a command as a retry only if its request key, content and credential match the original", () => {
  const { copies } = new KvStateMachine();
  const payloadOf = (once: RequestKey, lease: number, caller: Partial<Caller> = {}) =>
    withCaller(encodeCommand({ kind: "lease_revoke", once, lease }), { ...ANONYMOUS, ...caller });
  for (const once of [{ session: 2 ** 40, sequence: 2 ** 53 - 1 }, { idempotencyKey: "order-7" }]) {
    const first = payloadOf(once, 1);
    const copy = payloadOf(once, 1, { address: "::1", requestId: "again" });
    assert(copies.hashOf(first) !== null);
    assertEquals(copies.hashOf(copy), copies.hashOf(first));
    const others = [
      payloadOf(once, 2),
      payloadOf(once, 1, { credential: "other" }),
      payloadOf({ idempotencyKey: "order-8" }, 1),
    ];
    assertEquals([copy, ...others].map((each) => copies.isCopy(each, first)), [
      true,
      false,
      false,
      false,
    ]);
  }
  const unnamed = [encodeCommand({ kind: "lease_revoke", lease: 1 }), Uint8Array.of(2, 255)];
  assertEquals(unnamed.map(copies.hashOf), [null, null]);
});
