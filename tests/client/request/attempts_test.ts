// Requests at nodes that are slow, silent or without a leader, in virtual time.

import { assert, assertAlmostEquals, assertEquals, assertLess, assertRejects } from "@std/assert";
import { type Client, KvError } from "@raftkv/client";
import { failure } from "../../support/client/fake_cluster.ts";
import { FakeNetwork, TRANSPORTS } from "../../support/client/fake_network.ts";

/** Runs a test with a client that has its session and its connections, and checks that no timer is left. */
function test(
  name: string,
  work: (network: FakeNetwork, kv: Client) => Promise<void>,
  { size = 3 } = {},
): void {
  for (const transport of TRANSPORTS) {
    Deno.test(`${transport}: ${name}`, async () => {
      const network = new FakeNetwork(size);
      const { cluster, time } = network;
      const kv = network.connect(transport);
      await time.run(kv.put("first", 0));
      await time.pass(10);
      cluster.arrivals.length = cluster.applied.length = 0;
      await work(network, kv);
      await time.run(kv.close());
      assertEquals(time.pending, 0);
    });
  }
}

function putsOf({ cluster }: FakeNetwork) {
  return cluster.arrivals.filter(({ method }) => method === "PUT");
}

/** Returns the time that a request takes. */
async function timeOf({ time }: FakeNetwork, request: Promise<unknown>): Promise<number> {
  const startMs = time.nowMs();
  await time.run(request);
  return time.nowMs() - startMs;
}

async function failureOf({ time }: FakeNetwork, request: Promise<unknown>): Promise<string> {
  const { code, outcome } = await assertRejects(() => time.run(request), KvError);
  return `${code}, ${outcome}`;
}

for (const size of [1, 3]) {
  test(
    `a request that needs 8 of its 10 seconds succeeds at ${size} nodes`,
    async (network, kv) => {
      network.set({ responseMs: 8_000 });
      assertEquals(await timeOf(network, kv.put("a", 1)), 8_000);
      assertEquals(network.cluster.applied.length, 1);
      assertEquals(new Set(putsOf(network).map((each) => each.idempotencyKey)), new Set(["s1/2"]));
      assertLess(network.openMax, 3);
      await network.time.pass(10_000);
      assertLess(await timeOf(network, kv.get("a")), 8_010);
    },
    { size },
  );
}

Deno.test("a slow cluster gets a request at most twice over sockets", async () => {
  const network = new FakeNetwork();
  await using kv = network.connect("WebSocket", { timeoutMs: 60_000 });
  await network.time.run(kv.put("first", 0));
  network.set({ responseMs: 50_000 });
  await network.time.run(kv.put("a", 1));
  assertEquals(putsOf(network).map(({ node }) => node.id), ["n1", "n1", "n2"]);
});

test("a node is told the time that the request has left", async (network, kv) => {
  network.set({ responseMs: 4_000 });
  await network.time.run(kv.put("a", 1, { timeoutMs: 9_000 }));
  const [first, second] = putsOf(network).map(({ query }) => parseInt(query.get("timeout")!));
  assertEquals(first, 8_100);
  assertAlmostEquals(second!, 5_400, 2);
});

test("two silent nodes cost a share of the time each", async (network, kv) => {
  for (const route of network.routes.slice(0, 2)) network.silence(route);
  assertLess(await timeOf(network, kv.put("a", 1)), 5_600);
  assertLess(network.openMax, 3);
  assertLess(await timeOf(network, kv.put("a", 2)), 10);
}, { size: 5 });

test("a third attempt replaces the one at a silent node, not the slow one", async (network, kv) => {
  network.set({ responseMs: 5_000 });
  network.routes[0]!.responseMs = Infinity;
  network.time.after(3_000, () => network.silence(network.routes[0]!));
  assertLess(await timeOf(network, kv.put("a", 1)), 8_400);
});

test("a majority is found behind two nodes without a leader", async (network, kv) => {
  for (const route of network.routes.slice(0, 2)) route.lacksLeader = true;
  await network.time.pass(1_000);
  assertLess(await timeOf(network, kv.put("a", 1)), 5_600);
  assertEquals(network.cluster.applied.length, 1);
}, { size: 5 });

test("a third attempt takes a new connection if no other node can serve", async (network, kv) => {
  network.set({ responseMs: 10_000 });
  network.routes[2]!.lacksLeader = true;
  network.time.after(5_100, () => {
    network.set({ responseMs: 1 });
    network.routes.slice(0, 2).forEach(network.forget);
  });
  assertLess(await timeOf(network, kv.put("a", 1, { timeoutMs: Infinity })), 30_000);
});

test("a retryable failure of one attempt leaves the other open", async (network, kv) => {
  network.routes[0]!.responseMs = 6_000;
  network.cluster.fault = ({ node, method }) =>
    node.id !== "n1" && method === "PUT" ? failure("overloaded") : null;
  assertEquals(await timeOf(network, kv.put("a", 1)), 6_000);
  assertLess(2, putsOf(network).length);
});

test("a write in a cluster without a leader is certainly not applied", async (network, kv) => {
  network.set({ lacksLeader: true });
  await network.time.pass(1_000);
  assertEquals(await failureOf(network, kv.put("a", 1)), "timeout, not_applied");
});

for (const code of ["quota_exceeded", "session_expired"] as const) {
  test(`${code} beside an open attempt leaves the outcome unknown`, async (network, kv) => {
    network.routes[0]!.responseMs = 6_000;
    network.cluster.fault = ({ node, method }) =>
      node.id !== "n1" && method === "PUT" ? failure(code) : null;
    assertEquals(await failureOf(network, kv.put("a", 1)), `${code}, unknown`);
    assertEquals([network.cluster.applied.length, network.cluster.sessions.size], [1, 1]);
  });
}

test("an attempt that was replaced keeps the outcome unknown", async (network, kv) => {
  network.set({ responseMs: Infinity });
  network.routes[2]!.responseMs = 1;
  network.time.after(3_400, () => network.routes.slice(0, 2).forEach(network.silence, network));
  network.time.after(3_000, () => network.forget(network.routes[0]!));
  network.cluster.fault = ({ node, method }) =>
    node.id === "n3" && method === "PUT" ? failure("session_expired") : null;
  assertEquals(await failureOf(network, kv.put("a", 1)), "session_expired, unknown");
  assertEquals([network.cluster.applied.length, network.cluster.sessions.size], [1, 1]);
});

test("a write that has only waited for a connection is not applied", async (network, kv) => {
  network.silence(network.routes[0]!);
  assertEquals(await failureOf(network, kv.put("a", 1)), "timeout, unknown");
  assertEquals(await failureOf(network, kv.put("a", 2)), "timeout, not_applied");
}, { size: 1 });

test("an administrative request has one attempt, however slow", async (network, kv) => {
  network.set({ responseMs: 8_000 });
  assertEquals(
    await failureOf(network, kv.changeMembers({ remove: ["n2"] })),
    "route_not_found, not_applied",
  );
  assertEquals(network.cluster.arrivals.length, 1);
});

test("a lease lasts while each renewal takes most of its time", async (network, kv) => {
  const granted = { revision: 1, lease: "1", ttl: 10 };
  network.cluster.fault = ({ path }) => path.includes("/leases") ? Response.json(granted) : null;
  const { signal } = await network.time.run(kv.lease({ ttl: 10 }));
  network.set({ responseMs: 4_500 });
  await network.time.pass(60_000);
  assert(!signal.aborted, `${signal.reason}`);
});

Deno.test("a late response of a store that the client has left does not count", async () => {
  const network = new FakeNetwork(1);
  const { cluster, time } = network;
  await using kv = network.connect("HTTP");
  await time.run(kv.put("a", "old"));
  network.set({ responseMs: 3_000 });
  const read = kv.get("a");
  await time.pass(10);
  network.set({ responseMs: 1 });
  cluster.clusterId = "restored";
  cluster.store.clear();
  await time.run(kv.get("b"));
  assertEquals(await time.run(read), null);
});
