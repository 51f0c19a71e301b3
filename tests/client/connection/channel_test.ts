// The connections of a client to slow and silent nodes, in virtual time.

import { assert, assertEquals, assertLess, assertRejects } from "@std/assert";
import { type Client, KvError } from "@raftkv/client";
import { FakeNetwork, TRANSPORTS } from "../../support/client/fake_network.ts";
import { heavy } from "../../support/heavy.ts";

/** Repeats a write with a short time limit, and returns the time of its first success. */
async function firstSuccessMs({ time }: FakeNetwork, kv: Client): Promise<number> {
  const startMs = time.nowMs();
  while (!await time.run(kv.put("a", 1, { timeoutMs: 500 }).catch(() => null))) {
    assertLess(time.nowMs() - startMs, 60_000);
  }
  return time.nowMs() - startMs;
}

/** Starts a watch, and reads it until the client is closed. */
function keepWatching(kv: Client): void {
  Array.fromAsync(kv.watch({ key: "a", revision: 1 })).catch(() => {});
}

for (const transport of TRANSPORTS) {
  Deno.test(`${transport}: a slow dial continues after its request times out, and serves a later request`, async () => {
    const network = new FakeNetwork(1);
    network.set({ dialMs: 2_500 });
    await using kv = network.connect(transport);
    assertLess(await firstSuccessMs(network, kv), 2_600);
    // Beside a slow socket, one request finds out whether a proxy swallows it.
    assertEquals(network.dials, transport === "HTTP" ? 1 : 2);
  });

  Deno.test(`${transport}: a request with a 10-second timeout succeeds although dialing takes 8 seconds`, async () => {
    const network = new FakeNetwork();
    network.set({ dialMs: 8_000 });
    await using kv = network.connect(transport);
    await network.time.run(kv.put("a", 1));
    // Over HTTP, a ping may take the one open connection. The write then goes to the next node.
    assertLess(network.time.nowMs(), transport === "HTTP" ? 9_100 : 8_600);
  });

  Deno.test(`${transport}: an unresponsive node is redialed at a bounded rate, and is used once it recovers`, async () => {
    const network = new FakeNetwork(1);
    const { time, routes: [route] } = network;
    await using kv = network.connect(transport);
    await time.run(kv.put("a", 1));
    network.silence(route!);
    const waiting = Array.from({ length: 20 }, () => kv.get("a", { timeoutMs: Infinity }));
    const first = network.dials;
    await time.pass(9_000);
    // Only the first attempts over HTTP cannot know that the node is silent. The endpoint may be a proxy,
    // so a few further sockets look for another node.
    assertLess(network.dials - first, transport === "HTTP" ? 23 : 7);
    await time.pass(51_000);
    const { dials } = network;
    await time.pass(120_000);
    // A probe every three seconds, and a socket every twenty.
    assertLess(network.dials - dials, 120 / 3 + 120 / 20 + 2);
    route!.dialMs = 1;
    await time.run(Promise.all(waiting));
    assertLess(time.nowMs(), 180_000 + 3_600);
  });

  Deno.test(`${transport}: a silently dropped connection delays a write by only about a third of its timeout`, async () => {
    for (const size of [1, 3]) {
      const network = new FakeNetwork(size);
      const { time } = network;
      await using kv = network.connect(transport);
      await time.run(kv.put("a", 1));
      await time.pass(10);
      network.routes.forEach(network.forget);
      const startMs = time.nowMs();
      await time.run(kv.put("a", 2));
      assertLess(time.nowMs() - startMs, 3_400, `${size} nodes`);
    }
  });

  Deno.test(`${transport}: an idle client soon has no pending timers or dials`, async () => {
    const network = new FakeNetwork();
    const { time, routes } = network;
    network.silence(routes[2]!);
    await time.run(network.connect(transport).put("a", 1));
    await time.pass(3_500);
    assertEquals([time.pending, routes[2]!.connections.size], [0, 0]);
  });

  Deno.test(`${transport}: the client does not keep opening new connections to a slow cluster`, async () => {
    const network = new FakeNetwork();
    const { time } = network;
    await using kv = network.connect(transport);
    await time.run(kv.put("a", 0));
    network.set({ responseMs: 4_000 });
    const dialsAfter = async (count: number) => {
      while (count-- > 0) await time.run(kv.put("a", count));
      return network.dials;
    };
    const dials = await dialsAfter(5);
    assertEquals(await dialsAfter(20), dials);
  });
}

Deno.test("a watch moves to the new leader as soon as a write has failed over from the unresponsive leader", async () => {
  const network = new FakeNetwork();
  const { cluster, time } = network;
  await using kv = network.connect("WebSocket");
  keepWatching(kv);
  await time.run(kv.put("a", 1));
  network.silence(network.routes[0]!);
  cluster.leader = "n2";
  await time.run(kv.put("a", 2));
  await time.pass(100);
  assertEquals(network.watched, ["n1", "n2"]);
});

Deno.test("all watches of a lost WebSocket move to a single new WebSocket", async () => {
  // After the short timeout, one request over HTTP shows that the node is up.
  for (const [timeoutMs, dials] of [[500, 3], [10_000, 2]] as const) {
    const network = new FakeNetwork(1);
    const { time } = network;
    await using kv = network.connect("WebSocket");
    for (let count = 0; count < 10; count++) keepWatching(kv);
    await time.run(kv.put("a", 1));
    network.forget(network.routes[0]!);
    await time.run(kv.put("a", 2, { timeoutMs }).catch(() => {}));
    await time.pass(100);
    assertEquals([network.watched.length, network.dials], [20, dials], `${timeoutMs} ms`);
  }
});

Deno.test("the client's background requests to other nodes open no extra WebSocket", async () => {
  const network = new FakeNetwork();
  await using kv = network.connect("WebSocket");
  await network.time.run(kv.put("a", 1));
  assertEquals([network.dials, network.sockets], [3, 1]);
});

Deno.test("a retry that waits for a slow dial is dropped once the first attempt gets its response", async () => {
  const network = new FakeNetwork(1);
  network.set({ dialMs: 5_000 });
  await using kv = network.connect("HTTP");
  await network.time.run(kv.put("a", 1));
  assertLess(network.time.nowMs(), 5_100);
  assertEquals(network.cluster.sessions.size, 1);
});

Deno.test("a write succeeds after both the WebSocket and the HTTP connection were silently dropped", async () => {
  const network = new FakeNetwork(1);
  await using kv = network.connect("WebSocket");
  await network.time.run(Promise.all([kv.put("a", 1), kv.health()]));
  network.forget(network.routes[0]!);
  await network.time.run(kv.put("a", 2));
});

Deno.test("concurrent requests share one slowly opening WebSocket instead of each dialing", async () => {
  const network = new FakeNetwork(1);
  network.set({ dialMs: 2_500 });
  await using kv = network.connect("WebSocket");
  await network.time.run(Promise.all(Array.from({ length: 50 }, () => kv.get("a"))));
  assertEquals(network.dials, 2);
});

for (const proxy of ["refuses", "swallows"] as const) {
  Deno.test(`a proxy that ${proxy} WebSockets delays only the first request, and redials back off`, async () => {
    const network = new FakeNetwork(1);
    const { time } = network;
    network.set({ proxy });
    await using kv = network.connect("WebSocket");
    await time.run(kv.put("a", 1));
    assertLess(time.nowMs(), 1_100);
    while (time.nowMs() < 120_000) {
      const startMs = time.nowMs();
      await time.run(kv.get("a"));
      assertLess(time.nowMs() - startMs, 10);
      await time.pass(200);
    }
    assertLess(network.dials, 12);
  });
}

Deno.test(
  "clients whose WebSockets are refused redial with jitter",
  heavy,
  async () => {
    const lastDials = new Set<number>();
    for (const chance of [0, 0.5, 0.9]) {
      const network = new FakeNetwork(1);
      network.set({ proxy: "refuses" });
      await using kv = network.connect("WebSocket", { random: () => chance });
      while (network.dials < 5) await network.time.run(kv.get("a"));
      lastDials.add(network.routes[0]!.dials.at(-1)!);
    }
    assertEquals(lastDials.size, 3);
  },
);

/** Returns a client of one node, and a switch that makes the lookups of its name wait. */
async function behindDns() {
  const network = new FakeNetwork(1);
  const dns = { isSilent: false };
  const lookups = { waitReasonOf: () => dns.isSilent ? "DNS is silent" : null, onRedial() {} };
  const options = { timeoutMs: 10_000, lookups };
  const kv = network.connect("HTTP", options);
  await network.time.run(kv.put("a", 1));
  return { network, time: network.time, route: network.routes[0]!, dns, kv };
}

Deno.test("an unresponsive node is not redialed while its DNS lookup is pending", async () => {
  const { network, time, route, dns, kv } = await behindDns();
  network.silence(route);
  dns.isSilent = true;
  const fails = () => assertRejects(() => time.run(kv.get("a")), KvError, "DNS is silent");
  await fails();
  await fails();
  const { dials } = network;
  for (let count = 0; count < 5; count++) await fails();
  assertEquals(network.dials, dials);
  [route.dialMs, dns.isSilent] = [1, false];
  assertLess(await firstSuccessMs(network, kv), 10);
  await kv.close();
});

Deno.test("a dial stuck on DNS does not block requests on a working connection to the same node", async () => {
  const { network, time, route, dns, kv } = await behindDns();
  [route.dialMs, route.responseMs, dns.isSilent] = [Infinity, 100, true];
  for (let count = 0; count < 300; count++) {
    const writing = kv.put("a", count, { timeoutMs: 200 });
    // It needs another connection.
    if (count % 50 === 0) {
      time.after(50, () => void kv.put("b", 1, { timeoutMs: 900 }).catch(() => {}));
    }
    await time.run(writing);
    // The other request gives up in such a pause.
    await time.pass(100);
  }
  assert(network.dials > 1);
  assertEquals(network.cluster.arrivals.filter(({ path }) => path === "/health"), []);
  await kv.close();
});
