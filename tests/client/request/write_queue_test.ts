// The sequence numbers of writes, and the order of writes to one key. All times are virtual.

import { assertEquals, assertLess, assertRejects } from "@std/assert";
import type { Link } from "../../../client/connection/link.ts";
import { CallTable } from "../../../client/request/call_table.ts";
import { touchesOf } from "../../../client/request/touched_keys.ts";
import {
  IN_FLIGHT_WRITE_LENGTH_MAX,
  PREPARING_WRITES_MAX,
  SESSION_WINDOW,
  WriteQueue,
} from "../../../client/request/write_queue.ts";
import { WriteRecord } from "../../../client/request/write_record.ts";
import type { OperationFields, WriteQueueing } from "../../../client/wire/operation.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";

interface WriteOptions extends Partial<WriteQueueing> {
  readonly timeoutMs?: number;
  readonly length?: number;
  readonly signal?: AbortSignal;
  readonly link?: Link | null;
}

/** A queue whose session takes 100 ms to open. */
class Stage {
  readonly time = new VirtualTime();
  opened = 0;
  failsToOpen = false;
  heldUntilMs = -Infinity;
  mayNameEarlier = true;
  readonly #table = new CallTable(this.time);
  readonly queue = new WriteQueue({
    timers: this.time,
    heldUntilMs: () => this.heldUntilMs,
    mayNameEarlier: () => this.mayNameEarlier,
    timeoutErrorOf: () => new Error("Timed out"),
    open: async (write) => {
      const { failsToOpen } = this;
      this.failsToOpen = false;
      await write.sleep(100);
      if (failsToOpen) throw new Error("No luck");
      return { id: `s${++this.opened}`, generation: 0 };
    },
  });

  /** Resolves to a write once it has left with its sequence number. */
  async take(options: WriteOptions = {}): Promise<WriteRecord> {
    const { timeoutMs = 9_000, length = 0, signal, link = null, ...queueing } = options;
    const { queue } = this;
    const write = new WriteRecord(this.#table, timeoutMs, [signal]);
    Object.assign(write, { length, queueing: { touches: () => [], ...queueing } });
    queue.add(write);
    try {
      if (queueing.prepare) {
        for (let wait; (wait = queue.waitOf(write, link));) await wait;
        write.settle(null);
        await queue.prepare(write, queueing.prepare());
      }
      for (let wait; (wait = queue.waitOf(write, link));) await wait;
    } catch (error) {
      queue.delete(write);
      throw error;
    }
    void write.idempotencyKey;
    write.settle(link);
    return write;
  }

  fill(count = SESSION_WINDOW, options: WriteOptions = {}): Promise<WriteRecord[]> {
    return this.time.run(Promise.all(Array.from({ length: count }, () => this.take(options))));
  }

  /** Resolves once a write has left, and has succeeded a second later. */
  async succeed(options: WriteOptions): Promise<void> {
    const write = await this.take({ isPatient: true, ...options });
    await write.sleep(1_000);
    this.queue.onSuccess(write);
    this.queue.delete(write);
  }

  /** Resolves to the time at which a write has timed out. */
  async timeoutOf(write: Promise<unknown>): Promise<number> {
    await assertRejects(() => write, Error, "Timed out");
    return this.time.nowMs();
  }
}

const keyed = (key: string) => ({ touches: () => [{ key }] });
const never = () => new Promise<never>(() => {});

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
  for (const write of others) stage.queue.delete(write);
  await stage.time.settle();
  assertEquals(keys, [], "number 1 still waits for its answer");
  stage.queue.delete(oldest!);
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
  stage.queue.delete(first!);
  assertEquals((await next).idempotencyKey, "s1/65");
});

Deno.test("a sequence number granted just as its write is aborted is released", async () => {
  const stage = new Stage();
  const [first, ...others] = await stage.fill();
  const caller = new AbortController();
  const abandoned = stage.take(caller);
  stage.queue.delete(first!);
  caller.abort(new Error("Enough"));
  await assertRejects(() => abandoned, Error, "Enough");
  for (const write of others) stage.queue.delete(write);
  assertEquals((await stage.fill()).at(-1)?.idempotencyKey, "s1/128");
});

Deno.test("each waiting write gives up at its own timeout, and all share one timer", async () => {
  const stage = new Stage();
  await stage.fill();
  const ends = Promise.all(
    [700, 500, 600].map((timeoutMs) => stage.timeoutOf(stage.take({ timeoutMs }))),
  );
  assertEquals(stage.time.pending, 1);
  assertEquals(await stage.time.run(ends), [800, 600, 700]);
  assertEquals(stage.time.pending, 0);
});

Deno.test("forgetting a session moves its waiting writes to a new session", async () => {
  const stage = new Stage();
  const [first] = await stage.fill();
  const { session: former } = first!;
  const waiting = stage.take();
  stage.queue.forget(former);
  stage.queue.delete(first!);
  assertEquals((await stage.time.run(waiting)).idempotencyKey, "s2/1");
  stage.queue.forget(former);
  assertEquals((await stage.take()).idempotencyKey, "s2/2", "the newer one stays");
});

Deno.test("large writes wait in order for the session's size budget, and an oversized one runs alone", async () => {
  const stage = new Stage();
  const started: number[] = [];
  const write = (share: number) =>
    stage.take({ length: IN_FLIGHT_WRITE_LENGTH_MAX * share }).finally(() => started.push(share));
  const halves = await stage.time.run(Promise.all([write(0.5), write(0.5)]));
  const [whole, small] = [write(2), write(0)];
  stage.queue.delete(halves[0]);
  await stage.time.settle();
  assertEquals(started, [0.5, 0.5], "nobody overtakes: a long one would wait for ever");
  stage.queue.delete(halves[1]);
  stage.queue.delete(await whole);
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

Deno.test("a write names an earlier one only if their keys conflict, and it takes another link", async () => {
  const [link, otherLink] = [{}, {}] as [Link, Link];
  const ways = [[link, link], [link, otherLink], [link, null], [null, link], [null, null]] as const;
  for (const [one, other, conflicts] of CONFLICTS) {
    for (const pair of [[one, other], [other, one]]) {
      for (const links of ways) {
        const stage = new Stage();
        const writes = pair.map((write, at) =>
          stage.take({ link: links[at]!, touches: () => touchesOf(...write) })
        );
        const [, later] = await stage.time.run(Promise.all(writes));
        const isNamed = conflicts && links !== ways[0];
        assertEquals(
          later!.idempotencyKey,
          isNamed ? "s1/2;after=1" : "s1/2",
          JSON.stringify(pair),
        );
      }
    }
  }
});

Deno.test("a retry names only the earlier writes that have not ended", async () => {
  const stage = new Stage();
  const writes = await stage.fill(4, keyed("a"));
  assertEquals(writes[3]!.idempotencyKey, "s1/4;after=3,2,1");
  stage.queue.delete(writes[1]!);
  assertEquals(writes[3]!.idempotencyKey, "s1/4;after=3,1");
});

Deno.test("a write waits for the end of an earlier one that it cannot name", async () => {
  const causes: Record<string, (stage: Stage, earlier: WriteRecord) => unknown> = {
    "another session": (stage, earlier) => stage.queue.forget(earlier.session),
    "a node that keeps no order": (stage) => stage.mayNameEarlier = false,
    "a write that may be repeated": (_, earlier) =>
      earlier.queueing = { ...earlier.queueing, mustRepeat: () => true },
  };
  for (const [name, cause] of Object.entries(causes)) {
    const stage = new Stage();
    const [earlier] = await stage.fill(1, keyed("a"));
    cause(stage, earlier!);
    const left: string[] = [];
    const writes = ["a", "b"].map((key) => stage.take(keyed(key)).then(() => left.push(key)));
    await stage.time.pass(500);
    assertEquals(left, ["b"], name);
    stage.queue.delete(earlier!);
    await stage.time.run(Promise.all(writes));
  }
});

Deno.test("a write does not follow one that has named a failed write, until that one is sent again", async () => {
  const stage = new Stage();
  const [failed, stalled] = await stage.fill(2, keyed("a")) as [WriteRecord, WriteRecord];
  stage.queue.delete(failed);
  let key: string | undefined;
  const next = stage.take(keyed("a")).then((write) => key = write.idempotencyKey);
  await stage.time.pass(500);
  assertEquals(key, undefined);
  assertEquals(stage.queue.isBlocked(stalled, { link: null, wake() {} }), false);
  stalled.settle(null);
  assertEquals(await stage.time.run(next), "s1/3;after=2");
});

Deno.test("a write that has waited for nine tenths of its time is not sent behind another", async () => {
  const stage = new Stage();
  const running = await stage.fill();
  const [first, second] = [1, 2].map(() => stage.take({ ...keyed("a"), timeoutMs: 1_000 }));
  const gaveUp = stage.timeoutOf(second!);
  await stage.time.pass(950);
  for (const write of running) stage.queue.delete(write);
  assertEquals([(await first!).idempotencyKey, await gaveUp], ["s1/65", 1_050]);
});

Deno.test("any number of writes that wait for one key hold back no other key", async () => {
  const stage = Object.assign(new Stage(), { mayNameEarlier: false });
  for (let count = 0; count < 3_000; count++) stage.take(keyed("a")).catch(() => {});
  assertEquals((await stage.time.run(stage.take(keyed("b")))).idempotencyKey, "s1/2");
});

Deno.test("a burst of patient writes outlasts their timeout, behind the window or behind one key", async () => {
  for (const [count, options] of [[10 * SESSION_WINDOW, {}], [10, keyed("a")]] as const) {
    const stage = Object.assign(new Stage(), { mayNameEarlier: false });
    const burst = Array.from(
      { length: count },
      () => stage.succeed({ ...options, timeoutMs: 2_000 }),
    );
    await stage.time.run(Promise.all(burst));
    assertEquals(stage.time.nowMs(), 10_100);
  }
});

Deno.test("the successes of other keys do not extend the time of a write that waits for its key", async () => {
  const stage = new Stage();
  const patient = { ...keyed("a"), isPatient: true, timeoutMs: 2_000 };
  const ends = [{ ...patient, prepare: never }, { ...patient, prepare: never }, patient]
    .map((options) => stage.timeoutOf(stage.take(options)));
  void (async () => {
    for (let count = 0; count < 10; count++) await stage.succeed(keyed("b"));
  })();
  assertEquals(await stage.time.run(Promise.all(ends)), [2_000, 2_000, 2_000]);
});

Deno.test("a write that is never completed holds its key only until its own deadline", async () => {
  const stage = new Stage();
  const stuck = stage.timeoutOf(stage.take({ ...keyed("a"), prepare: never, timeoutMs: 500 }));
  await stage.time.run(stage.take(keyed("a")));
  assertEquals([await stuck, stage.time.nowMs()], [500, 500]);
});

Deno.test("a limited number of writes are prepared at a time", async () => {
  const stage = new Stage();
  let prepared = 0;
  const prepare = () => (prepared++, never());
  for (let count = 0; count < 1_000; count++) stage.take({ prepare }).catch(() => {});
  await stage.time.pass(500);
  assertLess(prepared, PREPARING_WRITES_MAX + SESSION_WINDOW);
});

Deno.test("callers take turns for room, and urgent writes go first", async () => {
  const stage = new Stage();
  const running = await stage.fill();
  const [busy, other] = [{}, {}];
  const left: string[] = [];
  const take = (name: string, options: WriteOptions) =>
    stage.take(options).then(() => left.push(name));
  const writes = [
    ...["a1", "a2", "a3"].map((name) => take(name, { caller: busy })),
    take("b", { caller: other }),
    take("urgent", { isUrgent: true }),
  ];
  for (const write of running) stage.queue.delete(write);
  await stage.time.run(Promise.all(writes));
  assertEquals(left, ["urgent", "a1", "b", "a2", "a3"]);
});
