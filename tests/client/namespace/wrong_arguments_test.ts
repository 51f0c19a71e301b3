// JavaScript can pass any value. A view must not turn one that the plain client refuses into a valid one.

import { assertArrayIncludes, assertEquals } from "@std/assert";
import {
  connect,
  get,
  increment,
  type Namespace,
  put,
  range,
  remove,
  removeAll,
  when,
  whenCount,
  whenEvery,
} from "@raftkv/client";
import { IN_MEMORY, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { heavy } from "../../support/heavy.ts";

const WRONG = [undefined, null, 0, "", "\ud800", new String(""), [], new Uint8Array()];
const SELECTIONS = [
  ...WRONG,
  ...["key", "prefix", "start", "end"].flatMap((name) => WRONG.map((each) => ({ [name]: each }))),
  { prefix: "", end: "b" },
  { start: "b", end: "a" },
  { key: "a", prefix: "a" },
];
const ANY = {
  "~standard": { version: 1, vendor: "test", validate: () => ({ value: 1 }) },
} as const;

/** A call, and the arguments to try in it. */
type Trial = readonly [readonly unknown[], (kv: Namespace, argument: never) => unknown];

/** The methods that need more than a wrong first argument. */
const TRIALS: Readonly<Partial<Record<keyof Namespace, readonly Trial[]>>> = {
  get: [[WRONG, (kv, key) => kv.get(key)], [WRONG, (kv, options) => kv.get("a", options)]],
  put: [[WRONG, (kv, key) => kv.put(key, 1)], [WRONG, (kv, options) => kv.put("a", 1, options)]],
  increment: [
    [WRONG, (kv, key) => kv.increment(key)],
    [WRONG, (kv, options) => kv.increment("a", options)],
  ],
  update: [[WRONG, (kv, key) => kv.update(key, () => 1)]],
  list: [[SELECTIONS, (kv, keys) => Array.fromAsync(kv.list(keys))]],
  listPage: [[SELECTIONS, (kv, keys) => kv.listPage(keys)]],
  count: [[SELECTIONS, (kv, keys) => kv.count(keys)]],
  deleteRange: [[SELECTIONS, (kv, keys) => kv.deleteRange(keys)]],
  txn: [
    [WRONG, (kv, key) => kv.txn().then(get(key)).commit()],
    [WRONG, (kv, key) => kv.txn().then(put(key, 1)).commit()],
    [WRONG, (kv, key) => kv.txn().then(increment(key)).commit()],
    [WRONG, (kv, key) => kv.txn().else(remove(key)).commit()],
    [WRONG, (kv, key) => kv.txn().if(when(key).exists()).commit()],
    [SELECTIONS, (kv, keys) => kv.txn().then(range(keys)).commit()],
    [SELECTIONS, (kv, keys) => kv.txn().then(removeAll(keys)).commit()],
    [SELECTIONS, (kv, keys) => kv.txn().if(whenCount(keys).is(">", 1)).commit()],
    [SELECTIONS, (kv, keys) => kv.txn().if(whenEvery(keys).version("<", 2)).commit()],
  ],
  watch: [
    [SELECTIONS, (kv, keys: object) => firstOf(kv.watch({ ...keys, initial: true }))],
    [SELECTIONS, (kv, keys: object) => firstOf(kv.watch({ ...keys, bookmarks: true }))],
  ],
  collection: [
    [WRONG, (kv, prefix) => Array.fromAsync(kv.collection(prefix, ANY).list())],
    [WRONG, (kv, key) => kv.collection("", ANY).delete(key)],
  ],
  lease: [[WRONG, (kv, ttl) => kv.lease({ ttl })]],
  register: [[WRONG, (kv, key) => kv.register(key, 1, { ttl: 600 })]],
  lock: [[WRONG, (kv, name) => kv.lock(name, { ttl: 600 })]],
  tryLock: [[WRONG, (kv, name) => kv.tryLock(name, { ttl: 600 })]],
  withLock: [[WRONG, (kv, name) => kv.withLock(name, () => {}, { ttl: 600 })]],
  elect: [[WRONG, (kv, name) => kv.elect(name, { ttl: 600 })]],
  observe: [[WRONG, (kv, name) => firstOf(kv.observe(name))]],
};

Deno.test(
  "every namespace method rejects the arguments that the plain client rejects",
  heavy,
  async () => {
    await using cluster = new InProcessCluster(IN_MEMORY);
    const { url } = await cluster.start({});
    // A WebSocket keeps the type of each argument, so the node refuses the most there.
    await using kv = connect({ endpoints: [url], timeoutMs: 60_000 });
    const shop = kv.namespace("shop");
    const admitted: string[] = [];
    const trials = (Object.keys(shop) as (keyof Namespace)[]).flatMap((name): readonly Trial[] =>
      TRIALS[name] ??
        [[
          WRONG,
          { [name]: (kv: Namespace, first: never) => Reflect.apply(kv[name], kv, [first]) }[name]!,
        ]]
    );
    assertArrayIncludes(Object.keys(shop), [...Object.keys(TRIALS), "delete"]);
    for (const [values, call] of trials) {
      for (const value of values) {
        const isRefusedBy = (client: Namespace) => fails(() => call(client, value as never));
        if (await isRefusedBy(kv) && !await isRefusedBy(shop)) {
          admitted.push(`${call.name || call} with ${Deno.inspect(value)}`);
        }
      }
    }
    assertEquals(admitted, []);
  },
);

/** Whether a call throws. Whatever it opens is closed. */
async function fails(call: () => unknown): Promise<boolean> {
  try {
    const result = await call() as Partial<AsyncDisposable> | null;
    await result?.[Symbol.asyncDispose]?.();
    return false;
  } catch {
    return true;
  }
}

async function firstOf(events: AsyncIterable<unknown>): Promise<unknown> {
  for await (const event of events) return event;
}
