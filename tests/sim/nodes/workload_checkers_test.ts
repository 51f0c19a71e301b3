// Each checker of the workloads accepts what a correct store may do, and fails the rest.

import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { KvError, type Outcome } from "@raftkv/client";
import { RandomDataSource } from "../../../sim/nodes/workloads/draw.ts";
import {
  digestOf,
  type ObservedValuesByKey,
  WriteLedger,
} from "../../../sim/nodes/workloads/checkers/ledger.ts";
import { QueueChecker } from "../../../sim/nodes/workloads/checkers/queue_checker.ts";
import { CounterBoundsChecker } from "../../../sim/nodes/workloads/checkers/tally.ts";
import { WatchChecker } from "../../../sim/nodes/workloads/checkers/watch_checker.ts";

const key = "k";
const NOTHING: ObservedValuesByKey = new Map();

function answering<T>(answer: T): () => Promise<T> {
  return () => Promise.resolve(answer);
}

function failing(outcome: Outcome): () => Promise<never> {
  return () => Promise.reject(new KvError("Late", { code: "timeout", outcome, retryable: true }));
}

function holding(value: string, revision: number): ObservedValuesByKey {
  return new Map([[key, { digest: digestOf(value), revision }]]);
}

/** Returns a ledger in which `v2`, `v3` and `v4` were acknowledged at these revisions. */
async function written(): Promise<WriteLedger> {
  const ledger = new WriteLedger(() => 0);
  for (const at of [2, 3, 4]) await ledger.write([{ key, value: `v${at}` }], answering(at));
  return ledger;
}

function read(ledger: WriteLedger, contents: ObservedValuesByKey): Promise<ObservedValuesByKey> {
  return ledger.read({ prefix: "" }, answering(contents));
}

Deno.test("the Ledger checker rejects a read of a lost, stale, altered or never-written value", async () => {
  const ledger = await written();
  await read(ledger, holding("v4", 4));
  await assertRejects(() => read(ledger, NOTHING), Error, "is lost");
  await assertRejects(() => read(ledger, holding("v3", 3)), Error, "is lost");
  await assertRejects(() => read(ledger, holding("v5", 4)), Error, "no write explains");
  await assertRejects(() => read(ledger, holding("v4", 5)), Error, "no write explains");
  await assertRejects(
    () => read(new WriteLedger(() => 0), holding("v4", 4)),
    Error,
    "no write explains",
  );
});

Deno.test("the Ledger checker rejects a deleted key that reappears, and a revision assigned twice", async () => {
  const ledger = await written();
  await ledger.write([{ key }], answering(5));
  await read(ledger, NOTHING);
  await assertRejects(() => read(ledger, holding("v4", 4)), Error, "is lost");
  await assertRejects(() => ledger.write([{ key, value: 1 }], answering(5)), Error, "after 5");
});

Deno.test("the Ledger checker lets a read miss a concurrent write, but not an earlier one", async () => {
  const ledger = await written();
  await ledger.read([key], async () => {
    await ledger.write([{ key, value: "v5" }], answering(5));
    return holding("v4", 4);
  });
  await assertRejects(() => read(ledger, holding("v4", 4)), Error, "is lost");
});

Deno.test("the Ledger checker lets a write with an unknown outcome apply late, but only once and permanently", async () => {
  const ledger = await written();
  await assertRejects(() => ledger.write([{ key, value: "late" }], failing("unknown")));
  await ledger.write([{ key, value: "v5" }], answering(5));
  await read(ledger, holding("v5", 5));
  await read(ledger, holding("late", 6));
  await assertRejects(() => read(ledger, holding("v5", 5)), Error, "is lost");
  await assertRejects(() => read(ledger, holding("late", 7)), Error, "no write explains");
});

Deno.test("the Ledger checker rejects a read that sees a rejected write, before or after the rejection", async () => {
  const ledger = await written();
  const changes = [{ key, value: "refused" }];
  await assertRejects(() => ledger.write(changes, failing("not_applied")));
  await assertRejects(() => read(ledger, holding("refused", 5)), Error, "no write explains");
  const seenFirst = () => read(ledger, holding("refused", 5)).then(failing("not_applied"));
  await assertRejects(() => ledger.write(changes, seenFirst), Error, "was seen at 5");
});

Deno.test("after Ledger.settle, a delete with an unknown outcome no longer explains a missing key", async () => {
  const ledger = await written();
  await assertRejects(() => ledger.write([{ key }], failing("unknown")));
  ledger.settle(await read(ledger, holding("v4", 4)));
  await assertRejects(() => read(ledger, NOTHING), Error, "is lost");
});

Deno.test("the Ledger checker lets a key disappear after its TTL, but not before", async () => {
  const ledger = new WriteLedger(() => 0);
  await ledger.write([{ key, value: 1, ttlMs: 0 }], answering(2));
  await read(ledger, NOTHING);
  await ledger.write([{ key, value: 1, ttlMs: 3_600_000 }], answering(4));
  await assertRejects(() => read(ledger, NOTHING), Error, "is lost");
});

Deno.test("the Ledger checker allows early expiry only for a wall-clock deadline after a clock jump", async () => {
  for (const isDated of [true, false]) {
    let hasJumped = false;
    const ledger = new WriteLedger(() => 0, { hasDateJumped: () => hasJumped });
    await ledger.write([{ key, value: 1, ttlMs: 3_600_000, isDated }], answering(2));
    await assertRejects(() => read(ledger, NOTHING), Error, "is lost");
    hasJumped = true;
    assertEquals(await read(ledger, NOTHING).then(() => true, () => false), isDated);
  }
});

Deno.test("the Ledger checker rejects a key whose version exceeds its number of writes", async () => {
  const ledger = await written();
  const found = { digest: digestOf("v4"), revision: 4 };
  ledger.checkSeen(key, { ...found, version: 3 });
  assertThrows(() => ledger.checkSeen(key, { ...found, version: 4 }), Error, "has version 4");
});

Deno.test("the Ledger checker rejects a write whose revision is below one already acknowledged for another key", async () => {
  const ledger = await written();
  await assertRejects(
    () => ledger.write([{ key: "other", value: 1 }], answering(3)),
    Error,
    "after 4",
  );
});

Deno.test("the Ledger checker rejects a delete that reports an existing key as missing", async () => {
  const ledger = await written();
  await assertRejects(() => ledger.write([{ key }], answering(null)), Error, "is lost");
});

Deno.test("the Ledger checker rejects a list result that does not match the state at its revision", async () => {
  const ledger = await written();
  const list = (revision: number) =>
    ledger.checkAllSeen(holding("v3", 3), { matches: () => true, revision });
  list(3);
  assertThrows(() => list(2), Error, "later than");
  assertThrows(() => list(4), Error, "is lost");
});

Deno.test("the Tally checker rejects a count that shows a lost or duplicated increment", async () => {
  const tally = new CounterBoundsChecker("exactlyOnce");
  const sends = [answering(true), answering(false), failing("unknown"), failing("not_applied")];
  await Promise.allSettled(sends.map((send) => tally.add(send)));
  for (const count of [0, 3]) await assertRejects(() => tally.read(answering(count)));
  for (const count of [1, 2]) await tally.read(answering(count));
});

Deno.test("WatchChecker rejects missed, duplicated, reordered and spurious events", async () => {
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

Deno.test("Draw.value generates sizes from one byte up to the limit", () => {
  const draw = new RandomDataSource(1);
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
  checker.check(new Map(isGivenUp ? [[0, 1]] : []));
}

Deno.test("QueueChecker rejects a message that is lost, spurious, abandoned early or redelivered without cause", async () => {
  await checkMessage(1);
  await checkMessage(2, { aliveMs: 1_000 });
  await assertRejects(() => checkMessage(0), Error, "is lost");
  await assertRejects(() => checkMessage(1, { isRefused: true }), Error, "was refused");
  await assertRejects(() => checkMessage(1, { isGivenUp: true }), Error, "attempts left");
  await assertRejects(() => checkMessage(2), Error, "twice");
  await assertRejects(() => checkMessage(2, { aliveMs: 15_000 }), Error, "twice");
  await assertRejects(() => checkMessage(2, { aliveMs: 0, heldMs: 11_000 }), Error, "its signal");
});
