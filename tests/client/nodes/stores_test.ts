// Clients of real stores with equal cluster ids, which take each other's place at a URL.

import { assertEquals, assertRejects } from "@std/assert";
import {
  ClaimLostError,
  connect,
  type ConnectOptions,
  type Fetch,
  type Kv,
  KvError,
} from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import { systemTimers } from "../../../client/time/timers.ts";
import { Ports } from "../../support/harness/ports.ts";
import { until } from "../../support/harness/until.ts";

const A = "http://a.test";
const B = "http://b.test";

/** Two stores, and a network in which both URLs lead to the first. */
async function twoStores(transport: "HTTP" | "WebSocket") {
  const stack = new AsyncDisposableStack();
  const ports = stack.use(new Ports());
  const open = async (port: number) => {
    const members = { n1: `http://127.0.0.1:${ports.numbers[2]}` };
    const store = stack.use(
      await RaftKV.open({ directory: ":memory:", id: "n1", members, listen: `127.0.0.1:${port}` }),
    );
    await until("the id of the store", async () => (await store.status()).storeId !== undefined);
    return Object.assign(store, { host: `127.0.0.1:${port}` });
  };
  const first = await open(ports.numbers[0]!);
  const second = await open(ports.numbers[1]!);
  assertEquals((await first.status()).clusterId, (await second.status()).clusterId);
  const hosts = new Map([[A, first.host], [B, first.host]]);
  const routed = (url: string) => {
    const { host } = new URL(url);
    return url.replace(host, hosts.get(`http://${host}`)!);
  };
  const send: Fetch = (url, init) => fetch(routed(url), init);
  const sockets: WebSocket[] = [];
  const options: ConnectOptions = {
    endpoints: [A, B],
    discover: false,
    timeoutMs: 60_000,
    random: () => 0.1,
    fetch: send,
    fetchOnce: send,
    webSocket: transport === "WebSocket" && ((url, protocol) => {
      const socket = new WebSocket(routed(url), protocol);
      sockets.push(socket);
      return socket;
    }),
  };
  const leadToSecond = async (...urls: string[]) => {
    for (const url of urls) hosts.set(url, second.host);
    const earlier = sockets.splice(0);
    for (const socket of earlier) socket.close();
    await until("closed sockets", () => earlier.every((each) => each.readyState === each.CLOSED));
  };
  return Object.assign(stack, { first, second, options, leadToSecond });
}

for (const transport of ["HTTP", "WebSocket"] as const) {
  Deno.test(`endpoints of two different stores fail with different_clusters until one stops (${transport})`, async () => {
    await using stores = await twoStores(transport);
    await stores.leadToSecond(B);
    await using kv = connect(stores.options);
    const error = await until("a refusal", () => kv.get("x").then(() => false, (error) => error));
    assertEquals(error.code, "different_clusters");
    await assertRejects(() => kv.put("x", 1), KvError, "(store ");
    await assertRejects(() => kv.put("x", 1), KvError, "Both have a quorum. Stop the nodes");
    await stores.second.close();
    await until("a write", () => kv.put("x", 1).catch(() => false));
  });

  Deno.test(`a lease revocation is not applied to another store that took over a member's URL (${transport})`, async () => {
    await using stores = await twoStores(transport);
    await using kv = connect(stores.options);
    const lease = await kv.lease({ ttl: 600 });
    await kv.put("x", "mine", { lease });
    const namesake = await stores.second.lease({ ttl: 600 });
    await stores.second.put("x", "theirs", { lease: namesake });
    assertEquals(lease.id, namesake.id);
    await stores.leadToSecond(A);
    await lease.revoke();
    assertEquals((await stores.second.get("x"))?.value, "theirs");
    assertEquals(await kv.get("x"), null);
  });

  Deno.test(`a client opens a new session when a fresh store replaces its store (${transport})`, async () => {
    await using stores = await twoStores(transport);
    await using kv = connect(stores.options);
    await kv.put("x", "old");
    // This session has the same id, and has used the next sequence number for the same write.
    await stores.second.put("x", 1);
    await stores.second.put("x", "new");
    await stores.second.put("x", 2);
    await stores.leadToSecond(A, B);
    await kv.put("x", "new");
    assertEquals((await stores.second.get("x"))?.value, "new");
  });

  Deno.test(`a store replacement ends a client's leases and locks, but not new ones with equal ids (${transport})`, async () => {
    await using stores = await twoStores(transport);
    await using kv = connect(stores.options);
    const take = async (client: Kv) => ({
      lease: await client.lease({ ttl: 600 }),
      released: await client.lock("released", { ttl: 600 }),
      kept: await client.lock("kept", { ttl: 600 }),
    });
    const mine = await take(kv);
    const theirs = await take(stores.second);
    assertEquals([mine.kept.key, mine.kept.token], [theirs.kept.key, theirs.kept.token]);
    await stores.leadToSecond(A, B);
    await assertRejects(() => mine.released.release({ confirm: true }), ClaimLostError);
    assertEquals([mine.lease.signal.aborted, mine.kept.signal.aborted], [true, true]);
    await mine.lease.revoke();
    await mine.kept.release();
    await kv.withLock("later", () => {}, { ttl: 600 });
    await kv.close();
    assertEquals((await stores.second.leaseTime(theirs.lease.id))?.grantedTtl, 600);
    await theirs.released.release({ confirm: true });
    await theirs.kept.release({ confirm: true });
  });

  Deno.test(`an idle watch emits reset when its client switches to a new store (${transport})`, async () => {
    await using stores = await twoStores(transport);
    // No message arrives, and no limit of silence ends the watch.
    const after = (delayMs: number, ring: () => void) =>
      delayMs === 15_000 ? () => {} : systemTimers.after(delayMs, ring);
    await using kv = connect({ ...stores.options, timers: { ...systemTimers, after } });
    await kv.put("x", "old");
    const events = kv.watch({ key: "x", revision: 1_000 });
    const first = events.next();
    await until("the watch", async () => /^raftkv_mvcc_watchers 1/m.test(await kv.metrics()));
    await stores.leadToSecond(A, B);
    await kv.get("x");
    assertEquals((await first).value?.type, "reset");
    await events.return();
  });

  Deno.test(`a watch emits reset when a fresh store replaces its store (${transport})`, async () => {
    await using stores = await twoStores(transport);
    await using kv = connect(stores.options);
    const { revision } = await stores.first.put("x", "old");
    const events = kv.watch({ key: "x", revision });
    assertEquals((await events.next()).value?.type, "put");
    for (const value of [1, 2, 3]) await stores.second.put("x", value);
    await stores.leadToSecond(A, B);
    await stores.first.close();
    const { value: event } = await events.next();
    assertEquals(event?.type === "reset" && event.entries[0]?.value, 3);
    await events.return();
  });
}

Deno.test("observe yields a replacement store's election leader even if its key and token equal the old one's", async () => {
  await using stores = await twoStores("WebSocket");
  await using kv = connect(stores.options);
  const old = await stores.first.elect("e", { value: "old", ttl: 600 });
  const namesake = await stores.second.elect("e", { value: "new", ttl: 600 });
  assertEquals([old.key, old.token], [namesake.key, namesake.token]);
  const leaders = kv.observe("e", { signal: AbortSignal.timeout(60_000) });
  assertEquals((await leaders.next()).value?.value, "old");
  await stores.leadToSecond(A, B);
  assertEquals((await leaders.next()).value?.value, "new");
  await leaders.return();
});

Deno.test("a Deno KV watch yields a replacement store's value even if its versionstamp equals the old one", async () => {
  await using stores = await twoStores("HTTP");
  const write = async (host: string, value: string) => {
    using kv = await openKv({ endpoints: [`http://${host}`], discover: false, timeoutMs: 60_000 });
    return (await kv.set(["x"], value)).versionstamp;
  };
  assertEquals(await write(stores.first.host, "old"), await write(stores.second.host, "new"));
  using kv = await openKv(stores.options);
  const states = kv.watch([["x"]]).getReader();
  assertEquals((await states.read()).value?.[0].value, "old");
  await stores.leadToSecond(A, B);
  // The first store stays up, so only the client can end the stream.
  await kv.get(["x"]);
  assertEquals((await states.read()).value?.[0].value, "new");
  await states.cancel();
});

Deno.test("a Deno KV client stays with its store when one of its endpoints points to another store", async () => {
  await using stores = await twoStores("HTTP");
  using kv = await openKv(stores.options);
  await kv.set(["x"], 1);
  await stores.leadToSecond(A);
  await kv.set(["y"], 2);
  assertEquals((await kv.getMany([["x"], ["y"]])).map(({ value }) => value), [1, 2]);
});
