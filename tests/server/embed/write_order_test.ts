// The queue of an embedded store's writes. The node is a fake, and all times are virtual.

import { assertEquals, assertRejects } from "@std/assert";
import { RequestScope } from "../../../client/time/request_scope.ts";
import { WriteOrder } from "../../../server/embed/write_order.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

/** One handle, whose node takes and answers a write only when the test says so. */
class FakeHandle {
  readonly time = new VirtualTime();
  readonly listeners = new Map<number, () => void>();
  readonly order = new WriteOrder(({ sequence }, callback) => {
    this.listeners.set(sequence, callback);
    return () => void this.listeners.delete(sequence);
  }, this.time);
  readonly #calls = new Map<number, PromiseWithResolvers<void>>();

  /** Starts the write with a sequence number. Like the client, it gives up without waiting for the node. */
  start(
    sequence: number,
    { timeoutMs = Infinity, signal }: { timeoutMs?: number; signal?: AbortSignal } = {},
  ): Promise<void> {
    const scope = new RequestScope(this.time, timeoutMs, [signal]);
    return this.order.inOrder(scope, async (onSequence) => {
      if (scope.remainingMs <= 0) throw new Error("Not sent");
      onSequence({ session: "7", sequence, idempotencyKey: `7/${sequence}` });
      const { promise: call } = this.#calls.getOrInsert(sequence, Promise.withResolvers<void>());
      this.order.holdDuring(`7/${sequence}`, call);
      await scope.waitFor(call, scope.remainingMs);
      if (scope.remainingMs <= 0) throw new Error("No response");
      await call;
    });
  }

  /** Returns the numbers of the writes that the node has received. */
  async sent(): Promise<number[]> {
    await this.time.settle();
    return [...this.#calls.keys()];
  }

  propose(sequence: number): void {
    this.listeners.get(sequence)!();
  }

  fail(sequence: number): void {
    this.#calls.get(sequence)!.reject(new Error("Refused"));
  }
}

Deno.test("a write waits until the one before it is proposed, not until it is committed", async () => {
  const handle = new FakeHandle();
  for (const sequence of [1, 2, 3]) void handle.start(sequence);
  assertEquals(await handle.sent(), [1]);
  handle.propose(1);
  assertEquals(await handle.sent(), [1, 2]);
  assertEquals(["7/1", "7/2", "7/3", undefined].filter((key) => handle.order.isFirst(key)), [
    "7/2",
  ]);
  handle.propose(2);
  assertEquals(await handle.sent(), [1, 2, 3]);
});

Deno.test("a write that the node rejects unblocks the next write", async () => {
  const handle = new FakeHandle();
  const refused = handle.start(1);
  void handle.start(2);
  handle.fail(1);
  await assertRejects(() => refused, Error, "Refused");
  assertEquals(await handle.sent(), [1, 2]);
  assertEquals([...handle.listeners.keys()], [2]);
});

Deno.test("a write that fails after it was proposed does not unblock a second write", async () => {
  const handle = new FakeHandle();
  const lost = handle.start(1);
  for (const sequence of [2, 3]) void handle.start(sequence);
  handle.propose(1);
  handle.fail(1);
  await assertRejects(() => lost, Error, "Refused");
  assertEquals(await handle.sent(), [1, 2]);
});

Deno.test("a queued write that times out or is aborted is never sent, and lets no later one overtake", async () => {
  const handle = new FakeHandle();
  const caller = new AbortController();
  void handle.start(1);
  const late = handle.start(2, { timeoutMs: 100 });
  const aborted = handle.start(3, { timeoutMs: 500, signal: caller.signal });
  void handle.start(4);
  caller.abort(new Error("Enough"));
  await assertRejects(() => aborted, Error, "Enough");
  await assertRejects(() => handle.time.run(late), Error, "Not sent");
  assertEquals([handle.time.nowMs(), await handle.sent()], [100, [1]]);
  handle.propose(1);
  assertEquals(await handle.sent(), [1, 4]);
  assertEquals(handle.time.pending, 0);
});

Deno.test("a sent write that times out or is aborted keeps its place until the node proposes or rejects it", async () => {
  const handle = new FakeHandle();
  const caller = new AbortController();
  const aborted = handle.start(1, { signal: caller.signal });
  const late = handle.start(2, { timeoutMs: 100 });
  void handle.start(3);
  caller.abort(new Error("Enough"));
  await assertRejects(() => aborted, Error, "Enough");
  assertEquals(await handle.sent(), [1]);
  handle.propose(1);
  await assertRejects(() => handle.time.run(late), Error, "No response");
  assertEquals(await handle.sent(), [1, 2]);
  handle.fail(2);
  assertEquals(await handle.sent(), [1, 2, 3]);
});
