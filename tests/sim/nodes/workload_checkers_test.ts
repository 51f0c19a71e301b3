// Each checker of the workloads accepts what a correct store may do, and fails the rest.

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { KvError, type Outcome } from "@raftkv/client";
import { Draw } from "../../../sim/nodes/workloads/draw.ts";
import { type Contents, digestOf, Ledger } from "../../../sim/nodes/workloads/checkers/ledger.ts";
import { QueueChecker } from "../../../sim/nodes/workloads/checkers/queue_checker.ts";
import { Tally } from "../../../sim/nodes/workloads/checkers/tally.ts";
import { WatchChecker } from "../../../sim/nodes/workloads/checkers/watch_checker.ts";

const key = "k";
const NOTHING: Contents = new Map();

function answering<T>(answer: T): () => Promise<T> {
  return () => Promise.resolve(answer);
}

function failing(outcome: Outcome): () => Promise<never> {
  return () => Promise.reject(new KvError("Late", { code: "timeout", outcome, retryable: true }));
}

function holding(value: string, revision: number): Contents {
  return new Map([[key, { digest: digestOf(value), revision }]]);
}

/** Returns a ledger in which `v2`, `v3` and `v4` were acknowledged at these revisions. */
async function written(): Promise<Ledger> {
  const ledger = new Ledger(() => 0);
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
  await assertRejects(
    () => read(new Ledger(() => 0), holding("v4", 4)),
    Error,
    "no write explains",
  );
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
  const ledger = new Ledger(() => 0);
  await ledger.write([{ key, value: 1, ttlMs: 0 }], answering(2));
  await read(ledger, NOTHING);
  await ledger.write([{ key, value: 1, ttlMs: 3_600_000 }], answering(4));
  await assertRejects(() => read(ledger, NOTHING), Error, "is lost");
});

Deno.test("the ledger lets a key expire early only by its date, and once that has jumped", async () => {
  for (const isDated of [true, false]) {
    let hasJumped = false;
    const ledger = new Ledger(() => 0, { hasDateJumped: () => hasJumped });
    await ledger.write([{ key, value: 1, ttlMs: 3_600_000, isDated }], answering(2));
    await assertRejects(() => read(ledger, NOTHING), Error, "is lost");
    hasJumped = true;
    assertEquals(await read(ledger, NOTHING).then(() => true, () => false), isDated);
  }
});

Deno.test("the ledger fails a key with more versions than writes", async () => {
  const ledger = await written();
  const found = { digest: digestOf("v4"), revision: 4 };
  ledger.witness(key, { ...found, version: 3 });
  assertThrows(() => ledger.witness(key, { ...found, version: 4 }), Error, "has version 4");
});

Deno.test("the ledger fails a write before the known revision of another key", async () => {
  const ledger = await written();
  await assertRejects(
    () => ledger.write([{ key: "other", value: 1 }], answering(3)),
    Error,
    "after 4",
  );
});

Deno.test("the ledger fails a deletion that does not find an existing key", async () => {
  const ledger = await written();
  await assertRejects(() => ledger.write([{ key }], answering(null)), Error, "is lost");
});

Deno.test("the ledger fails a list that is not of its revision", async () => {
  const ledger = await written();
  const list = (revision: number) =>
    ledger.witnessAll(holding("v3", 3), { matches: () => true, revision });
  list(3);
  assertThrows(() => list(2), Error, "later than");
  assertThrows(() => list(4), Error, "is lost");
});

Deno.test("a tally fails a lost and a repeated addition", async () => {
  const tally = new Tally("exactlyOnce");
  const sends = [answering(true), answering(false), failing("unknown"), failing("not_applied")];
  await Promise.allSettled(sends.map((send) => tally.add(send)));
  for (const count of [0, 3]) await assertRejects(() => tally.read(answering(count)));
  for (const count of [1, 2]) await tally.read(answering(count));
});

Deno.test("a watch fails if it misses, repeats, reorders or invents an event", async () => {
  const watch = async (revisions: readonly number[], matches = () => true) => {
    const ledger = await written();
    const checker = new WatchChecker(ledger, { matches, after: 1 });
    for (const revision of revisions) {
      checker.onMessage({
        kind: "change",
        key,
        value: `v${revision}`,
        version: revision - 1,
        revision,
      });
    }
    checker.onMessage({ kind: "progress", revision: 4 });
    ledger.settle(NOTHING);
  };
  await watch([2, 3, 4]);
  await assertRejects(() => watch([2, 3]), Error, "missed k at 4");
  await assertRejects(() => watch([1]), Error, "after all of 1");
  await assertRejects(() => watch([3, 4]), Error, "missed k at 2");
  await assertRejects(() => watch([2, 4]), Error, "missed an event");
  await assertRejects(() => watch([2, 2]), Error, "twice");
  await assertRejects(() => watch([3, 2]), Error, "after all of 2");
  await assertRejects(() => watch([2, 3, 4, 5]), Error, "no write explains");
  await assertRejects(() => watch([2], () => false), Error, "other keys");
});

Deno.test("drawn values reach from one byte to their limit", () => {
  const draw = new Draw(1);
  const sizes = Array.from({ length: 300 }, () => parseInt(digestOf(draw.value(4_096))));
  assertEquals([Math.min(...sizes), Math.max(...sizes)], [1, 4_096]);
});

/** Checks a message that was delivered every ten seconds, to a listener that lived until `aliveMs`. */
async function checkMessage(
  deliveries: number,
  { isRefused = false, isGivenUp = false, aliveMs = Infinity, heldMs = 0 } = {},
): Promise<void> {
  const checker = new QueueChecker();
  await checker.enqueue([false], isRefused ? failing("not_applied") : answering(null)).catch(
    () => {},
  );
  const listener = { leaseMs: 4_000, aliveMs, writes: new Map(), outages: [] };
  for (let at = 0; at < deliveries; at++) {
    checker.onDelivery(0, { listener, atMs: at * 10_000, heldMs, isHandled: true });
  }
  checker.check(new Map(isGivenUp ? [[0, 1]] : []), { mayBeFull: false });
}

Deno.test("a queue fails if a message is lost, invented, given up early or repeated without cause", async () => {
  await checkMessage(1);
  await checkMessage(2, { aliveMs: 1_000 });
  await assertRejects(() => checkMessage(0), Error, "is lost");
  await assertRejects(() => checkMessage(1, { isRefused: true }), Error, "was refused");
  await assertRejects(() => checkMessage(1, { isGivenUp: true }), Error, "attempts left");
  await assertRejects(() => checkMessage(2), Error, "twice");
  await assertRejects(() => checkMessage(2, { aliveMs: 15_000 }), Error, "twice");
  await assertRejects(() => checkMessage(2, { aliveMs: 0, heldMs: 11_000 }), Error, "its signal");
});
