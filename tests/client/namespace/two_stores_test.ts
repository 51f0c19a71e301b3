// Views whose names begin alike behave as stores of their own, apart from revisions and the ids of leases.
// Each random call goes to a view and to a whole store, and both must give the same result.

import { assert, assertEquals } from "@std/assert";
import {
  type Claim,
  get,
  increment,
  KvError,
  type Namespace,
  put,
  range,
  remove,
  removeAll,
  type Selection,
  when,
  whenCount,
  whenEvery,
} from "@raftkv/client";
import { faultOfAll } from "@raftkv/core/api";
import { RaftKV } from "@raftkv/embed";
import { Prng } from "../../../sim/nodes/world/prng.ts";
import { heavy } from "../../support/heavy.ts";

/** In the order of keys, these are the nearest neighbours of `shop/`. */
const NAMES = ["shop", "shop0", "shop."];
const KEYS = [
  "",
  "\0",
  "/",
  "..",
  "a",
  "a/b",
  "b",
  "shop/a",
  "../shop0/a",
  "raftkv/locks/x",
  "\u{10FFFF}",
];
const STEPS = 400;
const DIFFERING = ["revision", "createRevision", "modRevision", "firstRevision", "lease", "token"];

type Call = (kv: Namespace) => Promise<unknown>;

function drawCall(prng: Prng): Call {
  const [key, other] = [prng.pick(KEYS)!, prng.pick(KEYS)!];
  const value = prng.pick([1, "shop/a", { key: "shop/a", prefix: "a" }, new Uint8Array([255])])!;
  const selection = prng.pick<Selection>([
    {},
    { prefix: key },
    { start: key },
    { end: key },
    { start: key, end: other },
    { prefix: key, end: other },
  ])!;
  const deleted = faultOfAll(selection) === null ? selection : { all: true };
  const [reverse, prevKv] = [prng.chance(0.5), prng.chance(0.7)];
  const condition = prng.pick([
    when(key).exists(),
    whenEvery(selection).version("<", 2),
    whenCount(selection).is(">", 1),
  ])!;
  const [first, second, third] = prng.shuffled([
    get(key),
    put(other, value, { prevKv }),
    increment(key),
    remove(other, { prevKv }),
    removeAll(deleted, { prevKv }),
    range({ ...selection, reverse, keysOnly: prng.chance(0.3), limit: 3 }),
  ]);
  if (prng.chance(0.3)) return (kv) => kv.put(key, value);
  if (prng.chance(0.3)) {
    return (kv) => kv.txn().if(condition).then(first!, second!).else(third!).commit();
  }
  return prng.pick<Call>([
    (kv) => kv.get(key),
    (kv) => kv.delete(key),
    (kv) => kv.increment(key),
    (kv) => kv.update(key, (found) => found?.key ?? null),
    (kv) => kv.count(selection),
    (kv) => kv.deleteRange(prevKv ? deleted : selection),
    (kv) => kv.deletePrefix(key),
    (kv) => Array.fromAsync(kv.list({ ...selection, reverse, pageSize: 2 })),
    async (kv) => {
      await using mirror = await kv.mirror(key);
      return [...mirror.state.keys()].map((name) => [name, mirror.state.entry(name)]);
    },
    async (kv) => {
      await using lease = await kv.lease({ ttl: 600 });
      await kv.put(key, value, { lease });
      return (await kv.leaseTime(lease.id))?.keys;
    },
  ])!;
}

/** Returns a result without what differs between stores, or the code of its failure. */
function outcomeOf(result: Promise<unknown>): Promise<string> {
  const replace = (name: string, part: { readonly raw?: unknown } | null) =>
    DIFFERING.includes(name) ? undefined : part?.raw ? { ...part, raw: part.raw } : part;
  return result.then(
    (value) => JSON.stringify(value, replace),
    // Of two faults in one request, either may be found first.
    (error) => error instanceof KvError ? error.code.replace(/^invalid_.*/, "invalid") : error.name,
  );
}

async function historyOf(kv: Namespace): Promise<unknown[]> {
  const { revision } = await kv.put("end", 0);
  const events = [];
  for await (const event of kv.watch({ revision: 1, prevKv: true })) {
    if (event.revision === revision) break;
    events.push(event);
  }
  return events;
}

for (const seed of [1, 2, 3]) {
  Deno.test(
    `random calls on namespaces give the same results as on separate stores, with seed ${seed}`,
    heavy,
    async () => {
      await using owned = new AsyncDisposableStack();
      const open = async () =>
        owned.use(await RaftKV.open({ directory: ":memory:", timeoutMs: 60_000 }));
      const shared = await open();
      for (const name of NAMES) await shared.put(name, "outside");
      const pairs = await Array.fromAsync(
        NAMES,
        async (name) => [shared.namespace(name), await open()],
      );
      const prng = new Prng(seed, "namespaces");
      const compare = async (pair: readonly Namespace[], call: Call) => {
        const [actual, expected] = await Promise.all(pair.map((kv) => outcomeOf(call(kv))));
        assertEquals(actual, expected, `${call}`);
        return actual!;
      };
      for (let step = 0; step < STEPS; step++) await compare(prng.pick(pairs)!, drawCall(prng));
      for (const pair of pairs) assert((await compare(pair, historyOf)).includes('"delete"'));

      // These come last, because a whole store shows the keys of its locks.
      const held = new Map<Namespace, Claim | null>();
      for (let step = 0; step < 30; step++) {
        const [name, releases] = [prng.pick(["a", "0/a", "shop/a", ""])!, prng.chance(0.5)];
        await compare(prng.pick(pairs)!, async (kv) => {
          if (releases) await held.get(kv)?.release();
          held.set(kv, await kv.tryLock(name, { ttl: 600 }));
          if (await kv.elected(name) === null) await kv.elect(name, { value: step, ttl: 600 });
          return [held.get(kv) === null, await kv.elected(name)];
        });
      }
      for (const name of NAMES) assertEquals((await shared.get(name))?.value, "outside");
    },
  );
}
