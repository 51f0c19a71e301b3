// A call that leaves on its cached route, and its handover to the retry loop. All times are virtual.

import { assertEquals, assertLess, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { FakeNetwork } from "../../support/client/fake_network.ts";

/** Returns a client that has a session and a ready socket to the leader, and the messages that it sends. */
async function warmClient() {
  const network = new FakeNetwork();
  const sent: { op: string; idempotencyKey?: string }[] = [];
  const kv = network.connect("WebSocket", {
    webSocket(url) {
      const socket = network.openSocket(url);
      const send = (frame: string) => {
        sent.push(...[JSON.parse(frame)].flat());
        socket.send(frame);
      };
      return { ...socket, send };
    },
  });
  for (const value of [1, 2]) await network.time.run(kv.put("first", value));
  sent.length = 0;
  return { network, time: network.time, kv, sent };
}

Deno.test("a burst of calls adds one timer, and the writes of one key leave together", async () => {
  const { network, time, kv, sent } = await warmClient();
  network.set({ responseMs: 100 });
  const before = time.pending;
  const calls = Array.from({ length: 200 }, (_, at) => at % 2 ? kv.get("first") : kv.put("a", at));
  assertEquals(time.pending - before, 1);
  await time.settle();
  assertEquals(sent.filter(({ op }) => op === "put").length, 64);
  await time.run(Promise.all(calls));
  await time.run(kv.close());
});

Deno.test("a write does not overtake an administrative call, which is never repeated", async () => {
  const { network, time, kv, sent } = await warmClient();
  network.silence(network.routes[0]!);
  const revoking = assertRejects(() => kv.auth.revokeToken("tenant"), KvError);
  const [error] = await time.run(Promise.all([revoking, kv.put("a", 1)]));
  const ops = sent.map(({ op }) => op).filter((op) => op === "revokeToken" || op === "put");
  assertEquals([ops, error.outcome], [["revokeToken", "put", "put"], "unknown"]);
  await time.run(kv.close());
});

Deno.test("a write whose socket falls silent goes on with its idempotency key", async () => {
  const { network, time, kv, sent } = await warmClient();
  network.silence(network.routes[0]!);
  const startMs = time.nowMs();
  await time.run(kv.put("a", 1));
  const keys = sent.flatMap(({ op, idempotencyKey }) => op === "put" ? [idempotencyKey] : []);
  assertEquals([keys.length, new Set(keys).size], [2, 1]);
  assertLess(time.nowMs() - startMs, 3_500);
  await time.run(kv.close());
});

Deno.test("the writes of a silent socket share one timer, and are repeated in their order", async () => {
  const { network, time, kv, sent } = await warmClient();
  network.silence(network.routes[0]!);
  const writes = Array.from({ length: 50 }, (_, at) => kv.put("a", at));
  await time.pass(600);
  assertLess(time.pending, 20);
  await time.run(Promise.all(writes));
  const keys = sent.flatMap(({ op, idempotencyKey }) => op === "put" ? [idempotencyKey] : []);
  assertEquals(keys.slice(50).map((key) => `${key}`.split(";")[0]), keys.slice(0, 50));
  assertEquals(keys.slice(50, 53), ["s1/3", "s1/4;after=3", "s1/5;after=4,3"]);
  await time.run(kv.close());
});

Deno.test("a write whose first attempt was sent keeps its unknown outcome through the handover", async () => {
  for (const timeoutMs of [100, 5_000]) {
    const { network, time, kv } = await warmClient();
    for (const route of network.routes) network.silence(route);
    const startMs = time.nowMs();
    const error = await assertRejects(() => time.run(kv.put("a", 1, { timeoutMs })), KvError);
    assertEquals([error.code, error.outcome], ["timeout", "unknown"]);
    assertEquals(Math.round(time.nowMs() - startMs), timeoutMs);
    await time.run(kv.close());
  }
});

Deno.test("an aborted call rejects at once, and leaves its client idle", async () => {
  const { network, time, kv } = await warmClient();
  network.set({ responseMs: 300 });
  const caller = new AbortController();
  const call = kv.get("first", { signal: caller.signal });
  await time.settle();
  caller.abort(new Error("Enough"));
  await assertRejects(() => call, Error, "Enough");
  await time.pass(5_000);
  assertEquals([time.pending, network.referenced.size], [0, 0]);
});
