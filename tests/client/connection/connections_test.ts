// The sockets that a client keeps, in virtual time.

import { assertEquals, assertLess, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { failure } from "../../support/client/fake_cluster.ts";
import { FakeNetwork } from "../../support/client/fake_network.ts";
import { heavy } from "../../support/heavy.ts";

function keepingNetwork(): FakeNetwork {
  return Object.assign(new FakeNetwork(1), { keepsSockets: true });
}

Deno.test("requests reuse one WebSocket across pauses, and the idle socket does not keep the process alive", async () => {
  const network = keepingNetwork();
  const { time, referenced } = network;
  await using kv = network.connect("WebSocket");
  for (const pauseMs of [0, 1_000, 30_000]) {
    await time.pass(pauseMs);
    const writing = kv.put("a", 1);
    await time.settle();
    assertEquals(referenced.size, 1);
    await time.run(writing);
    assertEquals([referenced.size, time.pending, network.dials], [0, 0, 1]);
  }
});

Deno.test("an unread watch keeps the process alive until its signal aborts", async () => {
  const network = keepingNetwork();
  const { time, referenced } = network;
  await using kv = network.connect("WebSocket");
  const stop = new AbortController();
  await time.run(kv.watch({ revision: 1, bookmarks: true, signal: stop.signal }).next());
  await time.pass(60_000);
  assertEquals(referenced.size, 1);
  stop.abort();
  await time.pass(5_000);
  assertEquals([referenced.size, time.pending], [0, 0]);
});

Deno.test("a socket that cannot be unreferenced closes when the client is idle", async () => {
  const network = new FakeNetwork(1);
  await using kv = network.connect("WebSocket");
  await network.time.run(kv.put("a", 1));
  await network.time.pass(1_000);
  assertEquals([network.referenced.size, network.time.pending], [0, 0]);
});

Deno.test("the client replaces a dead socket even if every request is aborted before it times out", async () => {
  const network = keepingNetwork();
  const { time } = network;
  await using kv = network.connect("WebSocket");
  await time.run(kv.put("a", 1));
  network.forget(network.routes[0]!);
  let value;
  while (value === undefined && time.nowMs() < 5_000) {
    const giveUp = new AbortController();
    time.after(100, () => giveUp.abort());
    value = (await time.run(kv.get("a", { signal: giveUp.signal }).catch(() => null)))?.value;
  }
  assertEquals(value, 1);
});

Deno.test("a silently dead idle socket is not used for an admin request, nor for any request after a long pause", async () => {
  for (const [pauseMs, isAdmin] of [[1_000, true], [60_000, false]] as const) {
    const network = keepingNetwork();
    const { time, cluster } = network;
    await using kv = network.connect("WebSocket");
    await time.run(kv.put("a", 1));
    await time.pass(pauseMs);
    network.forget(network.routes[0]!);
    cluster.fault = ({ path }) => path === "/health" ? null : failure("invalid_argument");
    const call = () => isAdmin ? kv.moveLeader() : kv.put("a", 2);
    const { code, outcome } = await time.run(assertRejects(call, KvError));
    assertEquals([code, outcome], ["invalid_argument", "not_applied"]);
    assertLess(time.nowMs(), pauseMs + 100);
  }
});

Deno.test("a write or watch recovers at once if its socket was silently dropped during ten idle seconds", async () => {
  for (const isWatch of [false, true]) {
    const network = keepingNetwork();
    const { time } = network;
    await using kv = network.connect("WebSocket");
    await time.run(kv.put("a", 1));
    await time.pass(10_000);
    network.forget(network.routes[0]!);
    await time.run<unknown>(isWatch ? kv.watch({ bookmarks: true }).next() : kv.put("a", 2));
    assertLess(time.nowMs(), 10_100);
  }
});

Deno.test("concurrent writes are applied in call order, on a new socket and after a pause", async () => {
  const network = keepingNetwork();
  const { time, cluster } = network;
  await using kv = network.connect("WebSocket");
  const values = Array.from({ length: 100 }, (_, value) => value);
  for (const count of [100, 2, 100]) {
    await time.run(Promise.all(values.slice(0, count).map((value) => kv.put("a", value))));
    assertEquals(cluster.applied.splice(0).map(({ value }) => value), values.slice(0, count));
    await time.pass(1_000);
  }
  assertEquals(network.dials, 1);
});

Deno.test("closing a client aborts an unread HTTP watch", async () => {
  const network = new FakeNetwork(1);
  const signals: AbortSignal[] = [];
  const fetch = (_url: string, { signal }: RequestInit) => {
    signals.push(signal!);
    const bookmark = new TextEncoder().encode('{"type":"bookmark","revision":1}\n');
    const body = new ReadableStream({ start: (stream) => stream.enqueue(bookmark) });
    return Promise.resolve(new Response(body));
  };
  const kv = network.connect("HTTP", { fetch });
  await network.time.run(kv.watch({ bookmarks: true }).next());
  await kv.close();
  assertEquals(signals.map(({ aborted }) => aborted), [true]);
});

Deno.test("watches beyond the per-socket limit open another WebSocket", heavy, async () => {
  const network = keepingNetwork();
  await using kv = network.connect("WebSocket");
  const watches = Array.from({ length: 2_001 }, () => kv.watch({ revision: 1, bookmarks: true }));
  await network.time.run(Promise.all(watches.map((events) => events.next())));
  assertEquals([network.watched.length, network.sockets], [2_001, 3]);
});
