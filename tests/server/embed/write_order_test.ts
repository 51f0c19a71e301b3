// Which writes of an embedded store wait for which. The node is a fake, and all times are virtual.

import { assertEquals, assertRejects } from "@std/assert";
import { put, remove, removeAll, when, whenCount } from "@raftkv/client";
import { RequestScope } from "../../../client/time/request_scope.ts";
import type { OperationRequest } from "../../../client/wire/operation.ts";
import { RANGES_MAX } from "../../../server/embed/pending_footprints.ts";
import { writeOrder } from "../../../server/embed/write_order.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

interface StartOptions {
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  readonly length?: number;
  readonly isDelayed?: boolean;
}

const SMALL = { length: 10 };

/** One handle, whose node takes and answers a write only when the test says so. */
class FakeHandle {
  readonly time = new VirtualTime();
  readonly listeners = new Map<string, () => void>();
  readonly #sent = new Map<string, PromiseWithResolvers<void>>();
  readonly #inOrder = writeOrder({
    whenProposed: (name, callback) => {
      this.listeners.set(name, callback);
      return () => void this.listeners.delete(name);
    },
  });

  /** Starts a write, which is large unless it has a length. Its name serves as its idempotency key. */
  start(name: string, call: OperationRequest, options: StartOptions = {}): Promise<void> {
    const { timeoutMs = Infinity, signal, length = 100_000, isDelayed = false } = options;
    const scope = new RequestScope(this.time, timeoutMs, [signal]);
    return this.#inOrder({
      call,
      scope,
      length,
      isDelayed,
      send: async (onAttempt) => {
        if (scope.remainingMs <= 0) throw new Error("No time is left");
        const turn = onAttempt?.(name);
        if (turn) await scope.waitFor(turn, Infinity);
        await this.#sent.getOrInsert(name, Promise.withResolvers<void>()).promise;
      },
    });
  }

  /** Returns the names of the writes that the node has received. */
  async sent(): Promise<string[]> {
    await this.time.settle();
    return [...this.#sent.keys()];
  }

  propose(name: string): void {
    this.listeners.get(name)!();
  }

  fail(name: string): void {
    this.#sent.get(name)!.reject(new Error("Refused"));
  }
}

type Part = { readonly json: unknown };

const putOf = (key: string): OperationRequest => ({ op: "put", fields: { key } });
const deleteOf = (fields: Record<string, string>): OperationRequest => ({
  op: "deleteRange",
  fields,
});
const txnOf = (parts: Record<string, readonly Part[]>): OperationRequest => ({
  op: "txn",
  fields: Object.fromEntries(
    Object.entries(parts).map(([name, list]) => [name, list.map(({ json }) => json)]),
  ),
});

Deno.test("a write waits until an earlier write to the same key is proposed, not until it is committed", async () => {
  const handle = new FakeHandle();
  for (const name of ["first", "second", "third"]) void handle.start(name, putOf("a"));
  void handle.start("unrelated", putOf("b"));
  assertEquals(await handle.sent(), ["first", "unrelated"]);
  handle.propose("first");
  assertEquals(await handle.sent(), ["first", "unrelated", "second"]);
  handle.propose("second");
  assertEquals((await handle.sent()).at(-1), "third");
});

Deno.test("small writes to a key are sent in order, and aborting one does not let later writes overtake", async () => {
  const handle = new FakeHandle();
  const caller = new AbortController();
  void handle.start("first", putOf("a"), SMALL);
  const aborted = handle.start("aborted", putOf("a"), { ...SMALL, signal: caller.signal });
  void handle.start("small", putOf("a"), SMALL);
  void handle.start("large", putOf("a"));
  caller.abort(new Error("Enough"));
  await assertRejects(() => aborted, Error, "Enough");
  assertEquals(await handle.sent(), ["first"]);
  handle.propose("first");
  assertEquals(await handle.sent(), ["first", "small"]);
  handle.propose("small");
  assertEquals(await handle.sent(), ["first", "small", "large"]);
});

Deno.test("a large, range or delayed write blocks only the small writes whose keys overlap it", async () => {
  const slowWrites = [
    [putOf("a"), {}],
    [deleteOf({ prefix: "a" }), SMALL],
    [putOf("a"), { ...SMALL, isDelayed: true }],
  ] as const;
  for (const [write, options] of slowWrites) {
    const handle = new FakeHandle();
    void handle.start("slow", write, options);
    void handle.start("same key", putOf("a"), SMALL);
    void handle.start("other key", putOf("b"), SMALL);
    assertEquals(await handle.sent(), ["slow", "other key"]);
    handle.propose("slow");
    assertEquals(await handle.sent(), ["slow", "other key", "same key"]);
  }
});

Deno.test("a write waits for an earlier write if and only if their keys or ranges overlap", async () => {
  const nested = { json: { txn: txnOf({ failure: [remove("a")] }).fields } };
  const cases: readonly (readonly [OperationRequest, OperationRequest, boolean])[] = [
    [putOf("a/1"), deleteOf({ prefix: "a/" }), true],
    [putOf("a0"), deleteOf({ prefix: "a/" }), false],
    [putOf("a/\u{10ffff}"), deleteOf({ prefix: "a/" }), true],
    [putOf("b"), deleteOf({ start: "b", end: "c" }), true],
    [putOf("c"), deleteOf({ start: "b", end: "c" }), false],
    [putOf("z"), deleteOf({ start: "b" }), true],
    [putOf("z"), deleteOf({}), true],
    // In the order of UTF-16 code units, this key would come before the start.
    [putOf("\u{1f600}"), deleteOf({ start: "\uffff" }), true],
    [deleteOf({ start: "a", end: "c" }), deleteOf({ start: "b", end: "d" }), true],
    [deleteOf({ start: "a", end: "b" }), deleteOf({ start: "b", end: "d" }), false],
    [putOf("a"), txnOf({ compare: [when("a").exists()], success: [put("b", 1)] }), true],
    [putOf("a"), txnOf({ compare: [whenCount({ prefix: "a" }).is("=", 0)] }), true],
    [putOf("a"), txnOf({ failure: [removeAll({ end: "b" })] }), true],
    [putOf("a"), txnOf({ success: [nested] }), true],
    [putOf("a"), txnOf({ compare: [when("b").exists()], success: [put("c", 1)] }), false],
    [deleteOf({}), { op: "leaseGrant", fields: { ttl: 10 } }, false],
  ];
  for (const [one, other, overlaps] of cases) {
    for (const writes of [[one, other], [other, one]]) {
      const handle = new FakeHandle();
      for (const [at, write] of writes.entries()) void handle.start(`${at}`, write);
      assertEquals(await handle.sent(), overlaps ? ["0"] : ["0", "1"], JSON.stringify(writes));
    }
  }
});

Deno.test("a write that the node rejects unblocks the next write to the same key", async () => {
  const handle = new FakeHandle();
  const refused = handle.start("refused", putOf("a"));
  void handle.start("next", putOf("a"));
  handle.fail("refused");
  await assertRejects(() => refused, Error, "Refused");
  assertEquals(await handle.sent(), ["refused", "next"]);
  assertEquals([...handle.listeners.keys()], ["next"]);
});

Deno.test("a write that times out or is aborted while queued unblocks later writes without reordering them", async () => {
  for (
    const middle of [txnOf({ success: [put("a", 1), put("b", 1)] }), deleteOf({ prefix: "a" })]
  ) {
    const handle = new FakeHandle();
    const caller = new AbortController();
    void handle.start("slow", putOf("a"));
    const late = handle.start("late", middle, { timeoutMs: 100 });
    const aborted = handle.start("aborted", middle, { signal: caller.signal });
    void handle.start("same key", putOf("a"));
    void handle.start("other key", putOf("b"));
    caller.abort(new Error("Enough"));
    await assertRejects(() => aborted, Error, "Enough");
    await assertRejects(() => handle.time.run(late), Error, "No time is left");
    assertEquals([handle.time.nowMs(), await handle.sent()], [100, ["slow", "other key"]]);
    handle.propose("slow");
    assertEquals(await handle.sent(), ["slow", "other key", "same key"]);
    assertEquals(handle.time.pending, 0);
  }
});

Deno.test("with RANGES_MAX range deletes pending, a further one waits for all earlier writes", async () => {
  const handle = new FakeHandle();
  const names = Array.from({ length: RANGES_MAX }, (_, at) => `${at}/`);
  for (const prefix of [...names, "excess/"]) void handle.start(prefix, deleteOf({ prefix }));
  void handle.start("put", putOf("0/a"));
  assertEquals(await handle.sent(), names);
  for (const name of names) handle.propose(name);
  assertEquals((await handle.sent()).slice(RANGES_MAX), ["excess/"]);
  handle.propose("excess/");
  await handle.time.settle();
  void handle.start("later/", deleteOf({ prefix: "later/" }));
  assertEquals((await handle.sent()).slice(RANGES_MAX), ["excess/", "put", "later/"]);
});
