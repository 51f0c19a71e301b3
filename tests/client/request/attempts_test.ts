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
    `a request that takes 8 s of its 10 s timeout succeeds in a ${size}-node cluster`,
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

Deno.test("a request to a slow cluster is sent at most twice over WebSockets", async () => {
  const network = new FakeNetwork();
  await using kv = network.connect("WebSocket", { timeoutMs: 60_000 });
  await network.time.run(kv.put("first", 0));
  network.set({ responseMs: 50_000 });
  await network.time.run(kv.put("a", 1));
  assertEquals(putsOf(network).map(({ node }) => node.id), ["n1", "n1", "n2"]);
});

test(
  "each attempt sends the request's remaining time as its timeout parameter",
  async (network, kv) => {
    network.set({ responseMs: 4_000 });
    await network.time.run(kv.put("a", 1, { timeoutMs: 9_000 }));
    const [first, second] = putsOf(network).map(({ query }) => parseInt(query.get("timeout")!));
    assertEquals(first, 8_100);
    assertAlmostEquals(second!, 5_400, 2);
  },
);

test(
  "a write gets past two unresponsive nodes within its timeout, and the next write skips them",
  async (network, kv) => {
    for (const route of network.routes.slice(0, 2)) network.silence(route);
    assertLess(await timeOf(network, kv.put("a", 1)), 5_600);
    assertLess(network.openMax, 3);
    assertLess(await timeOf(network, kv.put("a", 2)), 10);
  },
  { size: 5 },
);

test(
  "a third attempt cancels the attempt at an unresponsive node, not the one at a slow node",
  async (network, kv) => {
    network.set({ responseMs: 5_000 });
    network.routes[0]!.responseMs = Infinity;
    network.time.after(3_000, () => network.silence(network.routes[0]!));
    assertLess(await timeOf(network, kv.put("a", 1)), 8_400);
  },
);

test("a write succeeds after trying two nodes that have no leader", async (network, kv) => {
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

test(
  "a retryable failure of one attempt does not cancel a concurrent attempt",
  async (network, kv) => {
    network.routes[0]!.responseMs = 6_000;
    network.cluster.fault = ({ node, method }) =>
      node.id !== "n1" && method === "PUT" ? failure("overloaded") : null;
    assertEquals(await timeOf(network, kv.put("a", 1)), 6_000);
    assertLess(2, putsOf(network).length);
  },
);

test("a write to a leaderless cluster times out with outcome not_applied", async (network, kv) => {
  network.set({ lacksLeader: true });
  await network.time.pass(1_000);
  assertEquals(await failureOf(network, kv.put("a", 1)), "timeout, not_applied");
});

for (const code of ["quota_exceeded", "session_expired"] as const) {
  test(
    `${code} while another attempt is in flight makes the outcome unknown`,
    async (network, kv) => {
      network.routes[0]!.responseMs = 6_000;
      network.cluster.fault = ({ node, method }) =>
        node.id !== "n1" && method === "PUT" ? failure(code) : null;
      assertEquals(await failureOf(network, kv.put("a", 1)), `${code}, unknown`);
      assertEquals([network.cluster.applied.length, network.cluster.sessions.size], [1, 1]);
    },
  );
}

test(
  "a write's outcome stays unknown after an attempt that may have applied it was cancelled",
  async (network, kv) => {
    network.set({ responseMs: Infinity });
    network.routes[2]!.responseMs = 1;
    network.time.after(3_400, () => network.routes.slice(0, 2).forEach(network.silence, network));
    network.time.after(3_000, () => network.forget(network.routes[0]!));
    network.cluster.fault = ({ node, method }) =>
      node.id === "n3" && method === "PUT" ? failure("session_expired") : null;
    assertEquals(await failureOf(network, kv.put("a", 1)), "session_expired, unknown");
    assertEquals([network.cluster.applied.length, network.cluster.sessions.size], [1, 1]);
  },
);

test(
  "a write that times out while still connecting has outcome not_applied",
  async (network, kv) => {
    network.silence(network.routes[0]!);
    assertEquals(await failureOf(network, kv.put("a", 1)), "timeout, unknown");
    assertEquals(await failureOf(network, kv.put("a", 2)), "timeout, not_applied");
  },
  { size: 1 },
);

test("an admin request is sent only once, however slow the response", async (network, kv) => {
  network.set({ responseMs: 8_000 });
  assertEquals(
    await failureOf(network, kv.changeMembers({ remove: ["n2"] })),
    "route_not_found, not_applied",
  );
  assertEquals(network.cluster.arrivals.length, 1);
});

test("a lease stays alive when each renewal takes almost half of its TTL", async (network, kv) => {
  const granted = { revision: 1, lease: "1", ttl: 10 };
  network.cluster.fault = ({ path }) => path.includes("/leases") ? Response.json(granted) : null;
  const { signal } = await network.time.run(kv.lease({ ttl: 10 }));
  network.set({ responseMs: 4_500 });
  await network.time.pass(60_000);
  assert(!signal.aborted, `${signal.reason}`);
});

Deno.test("a late response from a store that has since been replaced is discarded", async () => {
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
