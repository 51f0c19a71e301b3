// The holder of a lock or a leadership learns that it has lost, at a real node.

import { assert, assertEquals, assertInstanceOf, assertRejects } from "@std/assert";
import { type Claim, ClaimLostError, type Client, connect } from "@raftkv/client";
import { type EmbeddedKv, RaftKV } from "@raftkv/embed";
import { until } from "../../support/harness/until.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";
import { clientOf, type Intercept, refusal } from "../../support/client/intercepted_client.ts";
import { heavy } from "../../support/heavy.ts";

const PATIENT = { timeoutMs: 60_000 };
const LOCKS = { prefix: "raftkv/locks/" };
/** No renewal comes before the end of the test, so only a watch can tell of a loss. */
const LONG = { ttl: 3_600 };

/** Ways in which another client takes a claim away, with the kind of loss that each causes. */
const THEFTS: readonly [ClaimLostError["kind"], (kv: Client, key: string) => Promise<unknown>][] = [
  ["deleted", (kv, key) => kv.delete(key)],
  ["deleted", (kv) => kv.deletePrefix("raftkv/")],
  ["overwritten", (kv, key) => kv.put(key, "other")],
  ["lease_ended", async (kv, key) => (await kv.adoptLease((await kv.get(key))!.lease!)).revoke()],
];

async function lossOf({ signal }: Claim): Promise<ClaimLostError["kind"]> {
  await until("the loss", () => signal.aborted);
  assertInstanceOf(signal.reason, ClaimLostError);
  return signal.reason.kind;
}

/**
 * Returns a client in virtual time. Its requests get a minute at the node, whose clock is real: the
 * retry after a timeout would wait for time that never passes.
 */
function clientAt(
  store: EmbeddedKv,
  { time, intercept = (_, send) => send() }: { time: VirtualTime; intercept?: Intercept },
): Client {
  const send = (url: string, init: RequestInit) =>
    store.node.fetch(new Request(url.replace(/\btimeout=\w+/, "timeout=60s"), init));
  return clientOf(store, {
    timers: time,
    fetch: (url, init) => intercept(url, () => send(url, init)),
  });
}

/** Returns an interceptor that keeps every watch from starting. */
const noWatches: Intercept = (url, send) =>
  url.includes("/watch") ? refusal("permission_denied") : send();

Deno.test(
  "a lost lock or leadership aborts its signal with the cause: embedded, over HTTP and over a WebSocket",
  heavy,
  async () => {
    await using store = await RaftKV.open({
      directory: ":memory:",
      ...PATIENT,
      listen: "127.0.0.1:0",
    });
    const endpoints = [store.node.url];
    await using http = connect({ ...PATIENT, endpoints, webSocket: false });
    await using socket = connect({ ...PATIENT, endpoints });
    for (const kv of [store, http, socket]) {
      for (const [kind, steal] of THEFTS) {
        const claims = await Promise.all([kv.lock("a", LONG), kv.elect("a", LONG)]);
        for (const { key } of claims) await steal(store, key);
        for (const claim of claims) {
          // A node that is slow to say that the lease has ended leaves it at the deleted key.
          assert([kind, kind === "lease_ended" && "deleted"].includes(await lossOf(claim)));
          await claim.release();
          await assertRejects(() => claim.release({ confirm: true }), ClaimLostError, "Lost the ");
        }
        assertEquals(await store.count({ prefix: "raftkv/" }), 0, "nothing blocks the queues");
      }
    }
  },
);

Deno.test("ClaimLostError distinguishes a revoked lease from a deleted or overwritten lock key", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  for (const [kind, steal] of THEFTS) {
    const time = new VirtualTime();
    await using kv = clientAt(store, { time });
    await using lock = await kv.lock("a", LONG);
    await steal(store, lock.key);
    await time.pass(100);
    assertEquals(await lossOf(lock), kind);
  }
});

Deno.test("an elected leader that updates its election key's value does not lose the leadership", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  const leader = await kv.elect("a", LONG);
  await kv.update(leader.key, () => "moved");
  await kv.delete(leader.key);
  assertEquals(await lossOf(leader), "deleted");
});

Deno.test("a lock holder detects a deletion of its key that was compacted before its watch began", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  const time = new VirtualTime();
  await using kv = clientAt(store, { time });
  const lock = await kv.lock("a", LONG);
  await store.delete(lock.key);
  await store.put("later", 1);
  await store.compact((await store.put("later", 2)).revision);
  await time.pass(100);
  assertEquals(await lossOf(lock), "deleted");
});

Deno.test("a lock holder without a working watch detects the loss at its next lease renewal", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  const time = new VirtualTime();
  await using kv = clientAt(store, { time, intercept: noWatches });
  const lock = await kv.lock("a", LONG);
  await store.delete(lock.key);
  await time.pass(1_200_000);
  assertEquals(await lossOf(lock), "deleted");
});

Deno.test("after a process pause past the TTL, a lock's signal is aborted before any timer has run", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  let nowMs = 0;
  await using kv = clientOf(store, { timers: { nowMs: () => nowMs, after: () => () => {} } });
  const lock = await kv.lock("a", LONG);
  nowMs = 3_600_000;
  assertEquals([lock.signal.aborted, lock.signal.reason.kind], [true, "paused"]);
});

Deno.test("a briefly held lock opens no watch, and many held locks share a prefix watch", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  for (const [mayShare, expected] of [[true, 3], [false, 10]] as const) {
    const time = new VirtualTime();
    let watches = 0;
    const intercept: Intercept = (url, send) => {
      if (!url.includes("/watch")) return send();
      if (!mayShare && url.includes("prefix=")) return refusal("permission_denied");
      watches++;
      return send();
    };
    await using kv = clientAt(store, { time, intercept });
    await kv.withLock("short", () => {}, LONG);
    const names = Array.from({ length: 10 }, (_, at) => `${at}`);
    const locks = [];
    for (const name of names) locks.push(await kv.lock(name, LONG));
    await time.pass(100);
    await until("the watches", () => watches >= expected);
    for (const lock of locks.toReversed()) {
      assert(!lock.signal.aborted);
      await store.delete(lock.key);
      assertEquals(await lossOf(lock), "deleted");
    }
    assertEquals(watches, expected);
  }
});

Deno.test("withLock and release({ confirm: true }) reject if the lock was lost without a watch noticing", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  await using kv = clientOf(store, { intercept: noWatches });
  for (const [kind, steal] of THEFTS) {
    const work = () => kv.withLock("a", ({ key }) => steal(store, key), LONG);
    const error = await assertRejects(work, ClaimLostError);
    assertEquals([error.kind, error.outcome, await store.count(LOCKS)], [kind, "unknown", 0]);
    await using lock = await kv.lock("a", LONG);
    await steal(store, lock.key);
    await assertRejects(() => lock.release({ confirm: true }), ClaimLostError);
  }
});

Deno.test("withLock rejects if the store does not confirm the release", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  await using kv = clientOf(store, {
    intercept: (url, send) => /leases\/\d+\?/.test(url) ? refusal("permission_denied") : send(),
  });
  const error = await assertRejects(() => kv.withLock("a", () => {}, LONG), ClaimLostError);
  assertEquals(error.kind, "unreachable");
});

Deno.test("releasing a lock twice, or retrying after a lost response, does not report the lock as lost", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  let revocations = 0;
  await using kv = clientOf(store, {
    intercept: async (url, send) => {
      const response = await send();
      if (/leases\/\d+\?/.test(url) && revocations++ === 0) throw new TypeError("Reset");
      return response;
    },
  });
  await kv.withLock("a", async (lock) => {
    lock.signal.addEventListener("abort", () => void lock.release());
    await lock.release();
  }, LONG);
  assertEquals(revocations, 2);
});

Deno.test("a lock waiter whose key is overwritten rejoins the queue and gets the lock", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  const first = await kv.lock("a", LONG);
  const waiting = kv.lock("a", LONG);
  await until("the second place", async () => await kv.count(LOCKS) === 2);
  const { key } = (await kv.listPage(LOCKS)).items.find(({ key }) => key !== first.key)!;
  await kv.put(key, "other");
  await first.release();
  await (await waiting).release();
  assertEquals(await kv.count(LOCKS), 0);
});
