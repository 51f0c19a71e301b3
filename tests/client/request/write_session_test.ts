// The sequence numbers of writes, and the order of writes to one key. All times are virtual.

import { assertEquals, assertRejects } from "@std/assert";
import type { Link } from "../../../client/connection/link.ts";
import { CallTable } from "../../../client/request/call_table.ts";
import { touchesOf } from "../../../client/request/touched_keys.ts";
import {
  ADMITTED_WRITES_MAX,
  IN_FLIGHT_WRITE_LENGTH_MAX,
  SESSION_WINDOW,
  WriteRecord,
  WriteSession,
} from "../../../client/request/write_session.ts";
import type { OperationFields } from "../../../client/wire/operation.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

interface WriteOptions {
  readonly timeoutMs?: number;
  readonly length?: number;
  readonly signal?: AbortSignal;
}

/** A session whose opening takes 100 ms. */
class Stage {
  readonly time = new VirtualTime();
  opened = 0;
  failsToOpen = false;
  heldUntilMs = -Infinity;
  readonly #table = new CallTable(this.time);
  readonly session = new WriteSession({
    heldUntilMs: () => this.heldUntilMs,
    open: async (write) => {
      const { failsToOpen } = this;
      this.failsToOpen = false;
      await write.sleep(100);
      if (failsToOpen) throw new Error("No luck");
      return { id: `s${++this.opened}`, generation: 0 };
    },
  });

  /** Resolves to a write once it has its sequence number, or its time is over. */
  async take({ timeoutMs = 9_000, length = 0, signal }: WriteOptions = {}): Promise<WriteRecord> {
    const write = Object.assign(new WriteRecord(this.#table, timeoutMs, [signal]), { length });
    this.session.add(write);
    try {
      await this.session.awaitRoom(write);
      if (write.session !== null) void write.idempotencyKey;
      return write;
    } finally {
      if (write.session === null || write.isAborted) this.session.delete(write);
    }
  }

  fill(count = SESSION_WINDOW): Promise<WriteRecord[]> {
    return this.time.run(Promise.all(Array.from({ length: count }, () => this.take())));
  }
}

Deno.test("concurrent writes share one session and get sequence numbers from 1", async () => {
  const writes = await new Stage().fill(3);
  assertEquals(writes.map((write) => write.idempotencyKey), ["s1/1", "s1/2", "s1/3"]);
});

Deno.test("if one write fails to open the session, the next write opens it", async () => {
  const stage = Object.assign(new Stage(), { failsToOpen: true });
  const [first, second] = [stage.take(), stage.take()];
  await stage.time.run(assertRejects(() => first, Error, "No luck"));
  assertEquals((await stage.time.run(second)).idempotencyKey, "s1/1");
});

Deno.test("a write waits while its sequence number would be 64 or more ahead of an unanswered one", async () => {
  const stage = new Stage();
  const [oldest, ...others] = await stage.fill();
  const keys: string[] = [];
  for (const _ of [1, 2]) void stage.take().then((write) => keys.push(write.idempotencyKey));
  for (const write of others) stage.session.delete(write);
  await stage.time.settle();
  assertEquals(keys, [], "number 1 still waits for its answer");
  stage.session.delete(oldest!);
  await stage.time.settle();
  assertEquals([keys, stage.time.pending], [["s1/65", "s1/66"], 0]);
});

Deno.test("a write aborted while waiting for a sequence number leaves it to the next write", async () => {
  const stage = new Stage();
  const [first] = await stage.fill();
  const caller = new AbortController();
  const [abandoned, next] = [stage.take(caller), stage.take()];
  caller.abort(new Error("Enough"));
  await assertRejects(() => abandoned, Error, "Enough");
  stage.session.delete(first!);
  assertEquals((await next).idempotencyKey, "s1/65");
});

Deno.test("a sequence number granted just as its write is aborted is released", async () => {
  const stage = new Stage();
  const [first, ...others] = await stage.fill();
  const caller = new AbortController();
  const abandoned = stage.take(caller);
  stage.session.delete(first!);
  caller.abort(new Error("Enough"));
  await assertRejects(() => abandoned, Error, "Enough");
  for (const write of others) stage.session.delete(write);
  assertEquals((await stage.fill()).at(-1)?.idempotencyKey, "s1/128");
});

Deno.test("each waiting write gives up at its own timeout, and all share one timer", async () => {
  const stage = new Stage();
  await stage.fill();
  const endOf = (timeoutMs: number) =>
    stage.take({ timeoutMs }).then(({ session }) => [session, stage.time.nowMs() - 100]);
  const ends = Promise.all([700, 500, 600].map(endOf));
  assertEquals(stage.time.pending, 1);
  assertEquals(await stage.time.run(ends), [[null, 700], [null, 500], [null, 600]]);
  assertEquals(stage.time.pending, 0);
});

Deno.test("forgetting a session moves its waiting writes to a new session", async () => {
  const stage = new Stage();
  const [first] = await stage.fill();
  const { session: former } = first!;
  const waiting = stage.take();
  stage.session.forget(former);
  stage.session.delete(first!);
  assertEquals((await stage.time.run(waiting)).idempotencyKey, "s2/1");
  stage.session.forget(former);
  assertEquals((await stage.take()).idempotencyKey, "s2/2", "the newer one stays");
});

Deno.test("large writes wait in order for the session's size budget, and an oversized one runs alone", async () => {
  const stage = new Stage();
  const started: number[] = [];
  const write = (share: number) =>
    stage.take({ length: IN_FLIGHT_WRITE_LENGTH_MAX * share }).finally(() => started.push(share));
  const halves = await stage.time.run(Promise.all([write(0.5), write(0.5)]));
  const [whole, small] = [write(2), write(0)];
  stage.session.delete(halves[0]);
  await stage.time.settle();
  assertEquals(started, [0.5, 0.5], "nobody overtakes: a long one would wait for ever");
  stage.session.delete(halves[1]);
  stage.session.delete(await whole);
  await small;
  assertEquals(started.slice(2), [2, 0]);
});

Deno.test("aborting a waiting large write unblocks the write behind it", async () => {
  const stage = new Stage();
  await stage.time.run(stage.take({ length: 1 }));
  const caller = new AbortController();
  const long = stage.take({ signal: caller.signal, length: IN_FLIGHT_WRITE_LENGTH_MAX });
  const next = stage.take({ length: 1 });
  caller.abort(new RangeError("Enough"));
  await assertRejects(() => long, RangeError);
  assertEquals((await next).idempotencyKey, "s1/2");
});

Deno.test("a held write goes on in time for a later one with a short timeout", async () => {
  const stage = new Stage();
  await stage.fill(1);
  stage.heldUntilMs = 1_100;
  const writes = await stage.time.run(Promise.all([stage.take(), stage.take({ timeoutMs: 300 })]));
  assertEquals([writes.map(({ sequence }) => sequence), stage.time.nowMs()], [[2, 3], 200]);
});

type Write = readonly [op: string, fields: OperationFields];

const PUT: Write = ["put", { key: "a/1" }];
const SUM: Write = ["increment", { key: "a/1" }];
const CHECK: Write = ["txn", { compare: [{ key: "a/1" }], success: [{ put: { key: "c" } }] }];

const CONFLICTS: readonly (readonly [Write, Write, boolean])[] = [
  [PUT, PUT, true],
  [PUT, ["put", { key: "a/2" }], false],
  [PUT, ["delete", { key: "a/1" }], true],
  [PUT, ["deleteRange", { prefix: "a/" }], true],
  [PUT, ["deleteRange", { prefix: "b/" }], false],
  [PUT, ["deleteRange", { start: "a/0", end: "a/5" }], true],
  [PUT, ["deleteRange", { all: true }], true],
  [PUT, SUM, true],
  [SUM, SUM, false],
  [PUT, CHECK, true],
  [CHECK, ["txn", { compare: [{ key: "a/1" }], failure: [{ get: { key: "a/1" } }] }], false],
  [SUM, ["txn", { success: [{ increment: { key: "a/1" } }, { put: { key: "a/1" } }] }], true],
  [PUT, ["leaseGrant", { ttl: 5 }], false],
];

Deno.test("a write waits for an earlier one only if their keys conflict, and it takes another link", async () => {
  const [link, otherLink] = [{}, {}] as [Link, Link];
  for (const [one, other, conflicts] of CONFLICTS) {
    for (const pair of [[one, other], [other, one]]) {
      const stage = new Stage();
      const [earlier, later] = (await stage.fill(2)).map((write, at) =>
        Object.assign(write, { touches: () => touchesOf(...pair[at]!) })
      );
      const waits = (way: Link | null) => stage.session.blockerOf(later!, way) !== undefined;
      earlier!.settle(link);
      assertEquals([link, otherLink, null].map(waits), [false, conflicts, conflicts]);
      earlier!.settle(null);
      assertEquals([link, null].map(waits), [conflicts, conflicts], JSON.stringify(pair));
    }
  }
});

Deno.test("writes that stand aside leave their room to new ones up to a limit, and can always return", async () => {
  const stage = new Stage();
  const held: { write: WriteRecord; back: Promise<void> }[] = [];
  for (let count = 0; count <= ADMITTED_WRITES_MAX; count++) {
    void stage.take().then((write) => held.push({ write, back: stage.session.standAside(write) }));
  }
  await stage.time.pass(200);
  assertEquals(held.length, ADMITTED_WRITES_MAX);
  const { write, back } = held[0]!;
  write.wake();
  await stage.time.run(back);
  assertEquals(write.session?.id, "s1");
  stage.session.delete(write);
  await stage.time.settle();
  assertEquals(held.length, ADMITTED_WRITES_MAX + 1);
});
