// Each checker of the endurance test accepts what a correct store may do, and fails the rest.

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { KvError, type KvErrorCode, type Outcome, type PutEvent } from "@raftkv/client";
import { Draw } from "./draw.ts";
import { ElectionChecker } from "./checkers/election_checker.ts";
import { isAlarming } from "./checkers/failures.ts";
import { type Contents, digestOf, Ledger } from "./checkers/ledger.ts";
import { MemoryChecker } from "./checkers/memory_checker.ts";
import { QueueChecker } from "./checkers/queue_checker.ts";
import { Tally } from "./checkers/tally.ts";
import { WatchChecker } from "./checkers/watch_checker.ts";
import { allEnded, drive } from "./workload.ts";

const key = "k";
const NOTHING: Contents = new Map();

function answering<T>(answer: T): () => Promise<T> {
  return () => Promise.resolve(answer);
}

function failing(outcome: Outcome, code: KvErrorCode = "timeout"): () => Promise<never> {
  return () => Promise.reject(new KvError(code, { code, outcome, retryable: true }));
}

function holding(value: string, revision: number): Contents {
  return new Map([[key, { digest: digestOf(value), revision }]]);
}

/** Returns a ledger in which `v2`, `v3` and `v4` were acknowledged at these revisions. */
async function written(): Promise<Ledger> {
  const ledger = new Ledger();
  for (const at of [2, 3, 4]) await ledger.write([{ key, value: `v${at}` }], answering(at));
  return ledger;
}

function read(ledger: Ledger, contents: Contents): Promise<Contents> {
  return ledger.read({ prefix: "" }, answering(contents));
}

Deno.test("the ledger fails a lost, stale, changed or invented value", async () => {
  const ledger = await written();
  await read(ledger, holding("v4", 4));
  await assertRejects(() => read(ledger, NOTHING), Error, "is lost");
  await assertRejects(() => read(ledger, holding("v3", 3)), Error, "is lost");
  await assertRejects(() => read(ledger, holding("v5", 4)), Error, "no write explains");
  await assertRejects(() => read(ledger, holding("v4", 5)), Error, "no write explains");
  await assertRejects(() => read(new Ledger(), holding("v4", 4)), Error, "no write explains");
});

Deno.test("the ledger fails a deleted key that returns, and a revision given twice", async () => {
  const ledger = await written();
  await ledger.write([{ key }], answering(5));
  await read(ledger, NOTHING);
  await assertRejects(() => read(ledger, holding("v4", 4)), Error, "is lost");
  await assertRejects(() => ledger.write([{ key, value: 1 }], answering(5)), Error, "after 5");
});

Deno.test("the ledger lets a read miss a write that was acknowledged meanwhile", async () => {
  const ledger = await written();
  await ledger.read([key], async () => {
    await ledger.write([{ key, value: "v5" }], answering(5));
    return holding("v4", 4);
  });
  await assertRejects(() => read(ledger, holding("v4", 4)), Error, "is lost");
});

Deno.test("an unknown write may take effect late, but only once and for good", async () => {
  const ledger = await written();
  await assertRejects(() => ledger.write([{ key, value: "late" }], failing("unknown")));
  await ledger.write([{ key, value: "v5" }], answering(5));
  await read(ledger, holding("v5", 5));
  await read(ledger, holding("late", 6));
  await assertRejects(() => read(ledger, holding("v5", 5)), Error, "is lost");
  await assertRejects(() => read(ledger, holding("late", 7)), Error, "no write explains");
});

Deno.test("a refused write must never be seen, before or after its answer", async () => {
  const ledger = await written();
  const changes = [{ key, value: "refused" }];
  await assertRejects(() => ledger.write(changes, failing("not_applied")));
  await assertRejects(() => read(ledger, holding("refused", 5)), Error, "no write explains");
  const seenFirst = () => read(ledger, holding("refused", 5)).then(failing("not_applied"));
  await assertRejects(() => ledger.write(changes, seenFirst), Error, "was seen at 5");
});

Deno.test("an unknown deletion excuses no loss once the ledger is settled", async () => {
  const ledger = await written();
  await assertRejects(() => ledger.write([{ key }], failing("unknown")));
  ledger.settle(await read(ledger, holding("v4", 4)));
  await assertRejects(() => read(ledger, NOTHING), Error, "is lost");
});

Deno.test("a key may expire after its time, but not before", async () => {
  const ledger = new Ledger();
  await ledger.write([{ key, value: 1, ttlMs: 0 }], answering(2));
  await read(ledger, NOTHING);
  await ledger.write([{ key, value: 1, ttlMs: 3_600_000 }], answering(4));
  await assertRejects(() => read(ledger, NOTHING), Error, "is lost");
});

Deno.test("a tally fails a lost and a repeated addition", async () => {
  const tally = new Tally();
  const sends = [answering(true), answering(false), failing("unknown"), failing("not_applied")];
  await Promise.allSettled(sends.map((send) => tally.add(send)));
  for (const count of [0, 3]) await assertRejects(() => tally.read(answering(count)));
  for (const count of [1, 2]) await tally.read(answering(count));
});

Deno.test("a watch fails if it misses, repeats, reorders or invents an event", async () => {
  const ledger = await written();
  const watch = (revisions: readonly number[], matches = () => true) => {
    const checker = new WatchChecker(ledger, { matches, from: 2 });
    for (const revision of revisions) {
      const entry = { key, version: revision - 1, bytes: new TextEncoder().encode(`v${revision}`) };
      checker.onEvent({ type: "put", revision, entry } as PutEvent);
    }
    checker.onEnd();
  };
  watch([2, 3, 4]);
  assertThrows(() => watch([3, 4]), Error, "missed k at 2");
  assertThrows(() => watch([2, 4]), Error, "missed an event");
  assertThrows(() => watch([2, 2]), Error, "twice");
  assertThrows(() => watch([3, 2]), Error, "after 3");
  assertThrows(() => watch([2, 3, 4, 5]), Error, "no write explains");
  assertThrows(() => watch([2], () => false), Error, "other keys");
});

Deno.test("an election fails unless a fault explains it", async () => {
  const checker = new ElectionChecker();
  await checker.excuse(answering(1));
  await checker.excuse(() => Promise.resolve(checker.onLeader(3)).then(answering(3)));
  checker.onLeader(3);
  assertThrows(() => checker.onLeader(4), Error, "without an injected fault");
});

Deno.test("memory fails above its bound, and if it was never measured", () => {
  const checker = new MemoryChecker();
  assertThrows(() => checker.check(), Error, "No node");
  checker.onStore(10 * 2 ** 20);
  checker.onResident(296 * 2 ** 20);
  checker.check();
  checker.onResident(296 * 2 ** 20 + 1);
  checker.onResident(1);
  assertThrows(() => checker.check(), Error, "above its bound");
});

Deno.test("a log fails with an error or a stray line, but not with a warning", () => {
  const lines = ["peer_down", "internal_error", "damaged"].map((event) => `{"event":"${event}"}`);
  assertEquals([...lines, "Uncaught"].map(isAlarming), [false, true, true, true]);
});

Deno.test("a user fails with an internal error, and without progress", async () => {
  const run = (step: () => Promise<void>, waitMsMax: number) =>
    drive(step, { ending: AbortSignal.abort(), waitMsMax, pauseMs: () => 0, onStep() {} });
  const steps = [failing("unknown")];
  await run(async () => await steps.pop()?.(), 60_000);
  const burst = () => allEnded([failing("unknown")(), failing("unknown", "internal")()]);
  await assertRejects(() => run(burst, 60_000), KvError, "internal");
  await assertRejects(() => run(failing("unknown"), 1), Error, "No progress");
  await assertRejects(() => run(() => new Promise(() => {}), 1), Error, "No progress");
});

Deno.test("drawn values reach from one byte to their limit", () => {
  const draw = new Draw(1);
  const sizes = Array.from({ length: 300 }, () => parseInt(digestOf(draw.value(4_096))));
  assertEquals([Math.min(...sizes), Math.max(...sizes)], [1, 4_096]);
});

Deno.test("the queue checker finds a lost, an invented and a repeated message, unless a fault explains it", () => {
  const checked = (isApplied: boolean, deliveries: number, { faultMs = -Infinity } = {}) => () => {
    const checker = new QueueChecker();
    checker.settle(checker.reserve(1), isApplied);
    const logs = Array.from({ length: deliveries }, () => checker.addConsumer());
    logs.forEach((log, at) => log.onMessage(0, at * 10_000));
    logs[0]?.onFault(faultMs);
    checker.check();
  };
  checked(true, 1)();
  checked(true, 2, { faultMs: 1_000 })();
  assertThrows(checked(true, 0), Error, "lost");
  assertThrows(checked(false, 1), Error, "refused");
  assertThrows(checked(true, 2), Error, "twice");
  assertThrows(checked(true, 2, { faultMs: 15_000 }), Error, "twice");
  assertThrows(checked(true, 3, { faultMs: 1_000 }), Error, "twice");
});
