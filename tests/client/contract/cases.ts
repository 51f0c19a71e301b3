// The behaviour of every `Kv`, in every runtime and over every transport: nothing here knows Deno,
// so that the same cases run in Node and in a browser.

import { assert, assertEquals, assertRejects } from "@std/assert";
import {
  bytesOf,
  get,
  increment,
  put,
  range,
  remove,
  SchemaError,
  type StandardSchema,
  type WatchEvent,
  when,
  whenCount,
  whenEvery,
} from "@raftkv/client";
import { type Case, fails } from "./case.ts";
import { EXACT_CASES } from "./exact_cases.ts";
import { WATCH_CASES } from "./watch_cases.ts";

/** Returns the events of a watch up to the expected one. */
async function eventsUntil(
  events: AsyncIterable<WatchEvent>,
  isLast: (event: WatchEvent) => boolean,
): Promise<WatchEvent[]> {
  const seen: WatchEvent[] = [];
  for await (const event of events) {
    seen.push(event);
    if (isLast(event)) break;
  }
  return seen;
}

/** A schema for a person, written without a library. */
const person: StandardSchema<{ name: string }, { name: string }> = {
  "~standard": {
    version: 1,
    vendor: "tests",
    validate: (value) =>
      typeof value === "object" && value !== null && "name" in value &&
        typeof value.name === "string"
        ? { value: { name: value.name } }
        : { issues: [{ message: "Not a person" }] },
  },
};

export const CASES: readonly Case[] = [
  ...EXACT_CASES,
  ...WATCH_CASES,
  {
    name: "get returns a stored value until the key is deleted",
    async run({ kv, prefix }) {
      const key = `${prefix}key`;
      assertEquals(await kv.get(key), null);
      const { modRevision, version } = await kv.put(key, { deep: [1, "☃"] });
      assertEquals(version, 1);
      const found = await kv.get<{ deep: unknown[] }>(key);
      assertEquals(found?.value.deep, [1, "☃"]);
      assertEquals(found?.modRevision, modRevision);
      assertEquals((await kv.delete(key)).deleted, 1);
      assertEquals((await kv.delete(key)).deleted, 0);
      assertEquals(await kv.get(key), null);
    },
  },
  {
    name: "binary values round-trip unchanged",
    async run({ kv, prefix }) {
      const bytes = Uint8Array.from({ length: 256 }, (_, at) => at);
      const { version } = await kv.put(`${prefix}bytes`, bytes);
      assertEquals(version, 1);
      const found = await kv.get(`${prefix}bytes`);
      assert(found !== null);
      assertEquals(bytesOf(found), bytes);
      await fails(
        "precondition_failed",
        () => kv.put(`${prefix}bytes`, bytes, { ifUnchanged: null }),
      );
    },
  },
  {
    name: "a put or delete whose ifUnchanged does not match fails and changes nothing",
    async run({ kv, prefix }) {
      const key = `${prefix}conditional`;
      const first = await kv.put(key, 1, { ifUnchanged: null });
      await fails("precondition_failed", () => kv.put(key, 2, { ifUnchanged: null }));
      const second = await kv.put(key, 2, { ifUnchanged: first });
      await fails("precondition_failed", () => kv.delete(key, { ifUnchanged: first }));
      const found = await kv.get(key);
      assertEquals([found?.value, found?.modRevision], [2, second.modRevision]);
      await kv.delete(key, { ifUnchanged: second });
    },
  },
  {
    name: "a paged list reads a single revision, and can run in reverse",
    async run({ kv, prefix }) {
      const keys = ["a", "b", "c", "d", "e"].map((name) => `${prefix}${name}`);
      for (const key of keys) await kv.put(key, key);
      const seen: string[] = [];
      for await (const { key } of kv.list({ prefix, pageSize: 2 })) {
        seen.push(key);
        if (seen.length === 1) await kv.delete(`${prefix}e`);
      }
      assertEquals(seen, keys, "the deletion came after the list began");
      const reversed = await Array.fromAsync(kv.list({ prefix, pageSize: 2, reverse: true }));
      assertEquals(reversed.map(({ key }) => key), keys.slice(0, 4).reverse());
      assertEquals(await kv.count({ prefix }), 4);
      const between = { start: `${prefix}b`, end: `${prefix}d` };
      assertEquals((await kv.deleteRange(between)).deleted, 2);
      assertEquals(await kv.count({ prefix }), 2);
    },
  },
  {
    name: "listPage returns a cursor for the next page, and null on the last",
    async run({ kv, prefix }) {
      for (const name of ["a", "b", "c"]) await kv.put(`${prefix}${name}`, name);
      const { items, cursor } = await kv.listPage({ prefix, pageSize: 2 });
      assertEquals(items.map(({ value }) => value), ["a", "b"]);
      assert(cursor !== null);
      const last = await kv.listPage({ prefix, cursor });
      assertEquals([last.items.map(({ value }) => value), last.cursor], [["c"], null]);
    },
  },
  {
    name: "get reads an old revision, and rejects a future one",
    async run({ kv, prefix }) {
      const key = `${prefix}past`;
      const first = await kv.put(key, "old");
      const second = await kv.put(key, "new");
      assertEquals((await kv.get(key, { revision: first.revision }))?.value, "old");
      await fails("future_revision", () => kv.get(key, { revision: second.revision + 1_000_000 }));
    },
  },
  {
    name: "increment is exact to 64 bits, and rejects an overflow or a result below min",
    async run({ kv, prefix }) {
      const key = `${prefix}counter`;
      assertEquals((await kv.increment(key)).value, 1n);
      const large = 2n ** 62n;
      assertEquals((await kv.increment(key, { delta: large })).value, large + 1n);
      await fails("out_of_range", () => kv.increment(key, { delta: large }));
      await fails("out_of_range", () => kv.increment(key, { delta: -1, min: large + 1n }));
      assertEquals((await kv.increment(key, { delta: -large - 1n })).value, 0n);
    },
  },
  {
    name: "a transaction runs one branch and returns that branch's results",
    async run({ kv, prefix }) {
      const [owner, claims] = [`${prefix}owner`, `${prefix}claims`];
      const claim = (name: string) =>
        kv.txn()
          .if(when(owner).isMissing(), whenCount({ prefix: owner }).is("=", 0))
          .then(put(owner, name), increment(claims))
          .else(get<string>(owner))
          .commit();
      const first = await claim("a");
      assert(first.succeeded);
      assertEquals([first.results[0].version, first.results[1].value], [1, 1n]);
      const second = await claim("b");
      assert(!second.succeeded);
      assertEquals(second.results[0]?.value, "a");
      const swept = await kv.txn()
        .if(whenEvery({ prefix }).exists(), when(owner).value("=", "a"))
        .then(remove(owner, { prevKv: true }), range({ prefix }))
        .commit();
      assert(swept.succeeded);
      const [removed, left] = swept.results;
      assertEquals(removed.prevKvs?.[0]?.value, "a");
      assertEquals(left.items.map(({ key }) => key), [claims]);
      await fails("duplicate_key", () => kv.txn().then(put(owner, 1), put(owner, 2)).commit());
    },
  },
  {
    name: "concurrent update calls on one key lose no change",
    async run({ kv, prefix }) {
      const key = `${prefix}updated`;
      await Promise.all(Array.from(
        { length: 5 },
        () => kv.update(key, (found) => Number(found?.value ?? 0) + 1),
      ));
      assertEquals((await kv.get(key))?.value, 5);
    },
  },
  {
    name: "a watch emits every change in order, with previous values",
    async run({ kv, prefix }) {
      const { revision } = await kv.put(`${prefix}watched`, 1);
      await kv.put(`${prefix}watched`, 2);
      await kv.put(`${prefix}other`, 1);
      await kv.delete(`${prefix}watched`);
      const watch = kv.watch({ prefix: `${prefix}w`, revision, prevKv: true });
      const events = await eventsUntil(watch, ({ type }) => type === "delete");
      const told = events.map((event) =>
        event.type === "put" ? [event.entry.value, event.prevKv?.value ?? null] : event.type
      );
      assertEquals(told, [[1, null], [2, 1], "delete"]);
    },
  },
  {
    name: "a watch with initial: true emits the current state, then later changes",
    async run({ kv, prefix }) {
      await kv.put(`${prefix}a`, 1);
      const events = kv.watch({ prefix, initial: true });
      const first = await events.next();
      assert(first.value?.type === "reset");
      assertEquals(first.value.entries.map(({ value }) => value), [1]);
      await kv.put(`${prefix}b`, 2);
      const second = await events.next();
      assert(second.value?.type === "put");
      assertEquals(second.value.entry.value, 2);
      await events.return();
    },
  },
  {
    name: "aborting a watch's signal rejects next() with the abort reason",
    async run({ kv, prefix }) {
      const stop = new AbortController();
      const watch = kv.watch({ prefix, initial: true, signal: stop.signal });
      await watch.next();
      const next = watch.next();
      stop.abort(new RangeError("enough"));
      await assertRejects(() => next, RangeError, "enough");
    },
  },
  {
    name: "keys are deleted when their lease is revoked or expires",
    async run({ kv, prefix }) {
      const lease = await kv.lease({ ttl: 60 });
      await kv.put(`${prefix}leased`, "here", { lease });
      assertEquals((await kv.get(`${prefix}leased`))?.lease, lease.id);
      assertEquals(lease.signal.aborted, false);
      await lease.revoke();
      assertEquals(lease.signal.aborted, true);
      assertEquals(await kv.get(`${prefix}leased`), null);
      await lease.revoke();
      const short = kv.watch({ key: `${prefix}short`, initial: true });
      await short.next();
      await kv.put(`${prefix}short`, "soon gone", { ttl: 1 });
      const [put, end] = [await short.next(), await short.next()];
      assertEquals([put.value?.type, end.value?.type], ["put", "delete"]);
      await short.return();
    },
  },
  {
    name: "a lease is listed with its keys, and is revoked when an adopted handle is disposed",
    async run({ kv, root, prefix }) {
      const lease = await kv.lease({ ttl: 60 });
      await kv.put(`${prefix}leased`, 1, { lease });
      assert((await Array.fromAsync(root.leases())).includes(lease.id));
      const time = await kv.leaseTime(lease.id);
      assertEquals([time?.grantedTtl, time?.keys], [60, [`${prefix}leased`]]);
      const adopted = await kv.adoptLease(lease.id);
      assertEquals([adopted.id, adopted.ttl], [lease.id, 60]);
      await adopted[Symbol.asyncDispose]();
      assertEquals(await kv.leaseTime(lease.id), null);
      await fails("lease_not_found", () => kv.adoptLease(lease.id));
      await lease.revoke();
    },
  },
  {
    name: "disposing of a lock deletes its key",
    async run({ kv, root, prefix }) {
      const lock = await kv.lock(`${prefix}lock`, { ttl: 60 });
      assertEquals((await root.get(lock.key))?.createRevision, lock.token);
      await lock[Symbol.asyncDispose]();
      assertEquals(await root.get(lock.key), null);
    },
  },
  {
    name: "a lock has one holder at a time, with increasing fencing tokens",
    async run({ kv, prefix }) {
      const name = `${prefix}lock`;
      let holders = 0;
      const tokens: number[] = [];
      await Promise.all(Array.from({ length: 4 }, async () => {
        const lock = await kv.lock(name, { ttl: 60 });
        holders += 1;
        assertEquals(holders, 1);
        tokens.push(lock.token);
        const write = await kv.txn()
          .if(lock.held())
          .then(put(`${prefix}guarded`, lock.token))
          .commit();
        assert(write.succeeded);
        holders -= 1;
        await lock.release();
      }));
      assertEquals(tokens, tokens.toSorted((a, b) => a - b));
      assertEquals(new Set(tokens).size, 4);
    },
  },
  {
    name: "a lock waiter that times out or aborts does not block later callers",
    async run({ kv, prefix }) {
      const name = `${prefix}contended`;
      const first = await kv.lock(name);
      await fails("timeout", () => kv.lock(name, { timeoutMs: 100 }));
      const stop = new AbortController();
      const waiting = kv.lock(name, { signal: stop.signal });
      stop.abort(new RangeError("no more"));
      await assertRejects(() => waiting, RangeError, "no more");
      await first.release();
      assertEquals(first.signal.aborted, true);
      const lost = await kv.txn().if(first.held()).then(put(`${prefix}late`, 1)).commit();
      assertEquals(lost.succeeded, false, "what is no longer held guards nothing");
      const second = await kv.lock(name, { timeoutMs: 60_000 });
      assert(second.token > first.token);
      await second.release();
    },
  },
  {
    name: "elected() returns the current election leader, and the next one after a release",
    async run({ kv, prefix }) {
      const name = `${prefix}job`;
      assertEquals(await kv.elected(name), null);
      const leader = await kv.elect(name, { value: "first" });
      const next = kv.elect(name, { value: "second" });
      assertEquals(await kv.elected(name), { value: "first", token: leader.token });
      await leader.release();
      const second = await next;
      assertEquals(await kv.elected(name), { value: "second", token: second.token });
      await second.release();
    },
  },
  {
    name: "a collection validates writes and reads against its schema",
    async run({ kv, prefix }) {
      const people = kv.collection(`${prefix}people/`, person);
      await people.put("ada", { name: "Ada" });
      assertEquals((await people.get("ada"))?.value.name, "Ada");
      assertEquals((await people.get("ada"))?.key, "ada");
      const wrong = { name: 7 } as unknown as { name: string };
      await assertRejects(() => people.put("bob", wrong), SchemaError);
      assertEquals(await people.get("bob"), null);
      await people.update("ada", (before) => ({ name: `${before?.name} L.` }));
      await kv.put(`${prefix}people/eve`, "no person");
      await assertRejects(() => people.get("eve"), SchemaError);
      await people.delete("eve");
      assertEquals(
        (await Array.fromAsync(people.list())).map(({ key, value }) => [key, value.name]),
        [["ada", "Ada L."]],
      );
      const [state] = await eventsUntil(people.watch({ initial: true }), () => true) as [
        WatchEvent<{ name: string }>,
      ];
      assert(state.type === "reset");
      assertEquals(state.entries[0]?.value.name, "Ada L.");
      const mirror = await people.mirror();
      assertEquals(mirror.get("ada")?.name, "Ada L.");
      await mirror.close();
    },
  },
  {
    name: "invalid writes fail with specific error codes and store nothing",
    async run({ kv, prefix }) {
      await fails("invalid_key", () => kv.put("", 1));
      await fails("invalid_key", () => kv.put("x".repeat(2_049), 1));
      await fails("value_too_large", () => kv.put(`${prefix}large`, "x".repeat(1_048_577)));
      await fails("lease_not_found", () => kv.put(`${prefix}leased`, 1, { lease: "404" }));
      assertEquals(await kv.count({ prefix }), 0);
    },
  },
];
