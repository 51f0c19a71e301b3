// Updates, locks, results and the end of a client, at a real node.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { type Client, connect, type Fetch, increment, KvError } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import { until } from "../../support/harness/until.ts";

const PATIENT = { timeoutMs: 60_000 };
const LOCKS = { prefix: "raftkv/locks/" };
/** A lock that outlives the test unless it is released. */
const LONG = { ttl: 3_600 };

type Store = Awaited<ReturnType<typeof RaftKV.open>>;

/** Returns another client of a store, whose requests pass `intercept`. */
function clientOf(
  { node }: Store,
  intercept: (url: string, send: () => Promise<Response>) => Promise<Response> = (_, send) =>
    send(),
): Client {
  const fetch: Fetch = (url, init) => intercept(url, () => node.fetch(new Request(url, init)));
  return connect({ ...PATIENT, endpoints: [node.url], discover: false, fetch });
}

Deno.test("update keeps a key's lease unless it is given a new ttl", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  await using lease = await kv.lease(LONG);
  for (const expiry of [LONG, { lease }]) {
    const before = await kv.put("a", 1, expiry);
    await kv.update("a", () => 2);
    assert(before.lease !== undefined);
    assertEquals((await kv.get("a"))?.lease, before.lease);
  }
  const { lease: own = "" } = await kv.update("a", () => 3, { ttl: 600 });
  assertEquals((await kv.leaseTime(own))?.grantedTtl, 600);
});

Deno.test("100 concurrent updates of one key all succeed in fewer than 400 attempts", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  await using other = clientOf(kv);
  let attempts = 0;
  await Promise.all(Array.from(
    { length: 100 },
    (_, at) => [kv, other][at % 2]!.update("n", (n) => (attempts++, Number(n?.value ?? 0) + 1)),
  ));
  assertEquals((await kv.get("n"))?.value, 100);
  assert(attempts < 400, `${attempts} attempts`);
});

Deno.test("an update callback can await another update of the same key without deadlock", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  await kv.update("n", async (found) => {
    if (found === null) await kv.update("n", () => 1);
    return Number(found?.value ?? 0) + 1;
  });
  assertEquals((await kv.get("n"))?.value, 2);
});

Deno.test("exactly one of several concurrent tryLock calls succeeds, and the others leave no lease behind", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  const tries = await Promise.all([1, 2, 3].map(() => kv.tryLock("a", LONG)));
  const [lock, ...others] = tries.filter((each) => each !== null);
  assertEquals([others, await Array.fromAsync(kv.leases()).then((ids) => ids.length)], [[], 1]);
  assert((await kv.txn().if(lock!.held()).commit()).succeeded);
  await assertRejects(() => kv.lock("a", { timeoutMs: 0 }), KvError, "Another client holds it");
  await lock!.release();
  await using next = await kv.lock("a", { timeoutMs: 0 });
  assert(next.token > lock!.token);
});

Deno.test("withLock releases its lock, whether the callback returns or throws", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  assertEquals(await kv.withLock("a", () => kv.count(LOCKS), LONG), 1);
  await assertRejects(() => kv.withLock("a", () => Promise.reject(new Error("no"))), Error, "no");
  assertEquals(await kv.count(LOCKS), 0);
});

Deno.test("close aborts a held lock's signal, then releases the lock and cancels waiting lock calls", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  await using _taken = await store.lock("b", LONG);
  const order: string[] = [];
  const kv = clientOf(store, (url, send) => {
    if (/leases\/\d+\?/.test(url)) order.push("revoked");
    return send();
  });
  (await kv.lock("a", LONG)).signal.addEventListener("abort", () => order.push("signalled"));
  const waiting = assertRejects(() => kv.lock("b", LONG), DOMException, "closed");
  await until("the second place", async () => await store.count(LOCKS) === 3);
  await kv.close();
  await waiting;
  assertEquals([order, await store.count(LOCKS)], [["signalled", "revoked", "revoked"], 1]);
});

Deno.test("close frees a lock whose release is still in flight", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  const kv = clientOf(store);
  const lock = await kv.lock("a", LONG);
  await Promise.allSettled([lock.release(), kv.close()]);
  assertEquals(await store.count(LOCKS), 0);
});

Deno.test("close does not release a lock while its withLock callback is running", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  const kv = clientOf(store);
  const closing = kv.withLock("a", async ({ signal }) => {
    await kv.close();
    assert(signal.aborted);
  }, LONG);
  await assertRejects(() => closing, DOMException, "closed");
  assertEquals(await store.count(LOCKS), 1);
});

Deno.test("close does not release a lock if a write made while holding it has an unknown outcome", async () => {
  for (const [isUnder, left] of [[true, 1], [false, 0]] as const) {
    await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
    const kv = clientOf(
      store,
      (url, send) => url.includes("/kv/lost") ? Promise.reject(new TypeError("Reset")) : send(),
    );
    await kv.put("session", 1);
    if (isUnder) await kv.lock("a", LONG);
    const error = await assertRejects(() => kv.put("lost", 1, { timeoutMs: 200 }), KvError);
    assertEquals(error.outcome, "unknown");
    if (!isUnder) await kv.lock("a", LONG);
    await kv.close();
    assertEquals(await store.count(LOCKS), left);
  }
});

Deno.test("increment returns a bigint, and its result can still be serialized by Response.json", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  const alone = await kv.increment("n", { delta: 2n ** 60n });
  const txn = await kv.txn().then(increment("n")).commit();
  assertEquals(alone.value, 2n ** 60n);
  const json = await Response.json({ alone, txn }).json();
  assertEquals(json.alone, { ...alone, value: `${2n ** 60n}` });
  assertEquals(json.txn.results[0].value, `${2n ** 60n + 1n}`);
});
