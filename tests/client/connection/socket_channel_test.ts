// A client behind a proxy whose node cannot serve, in virtual time.

import { assert, assertEquals, assertLess, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { RENEWS_TTL_MS } from "../../../client/request_options.ts";
import { failure } from "../../support/client/fake_cluster.ts";
import { BALANCER, FakeNetwork } from "../../support/client/fake_network.ts";

/** Returns a client whose socket leads to the first node. The second leads the cluster. */
async function behindProxy() {
  const network = Object.assign(new FakeNetwork(), { keepsSockets: true });
  const { time, cluster, routes } = network;
  cluster.leader = "n2";
  const kv = network.connect("WebSocket", { endpoints: [BALANCER] });
  await time.run(kv.put("a", 0));
  const dispose = () => time.run(kv.close());
  return { network, time, cluster, route: routes[0]!, kv, [Symbol.asyncDispose]: dispose };
}

Deno.test("behind a load balancer, a pending write and a watch move away from a partitioned node", async () => {
  await using site = await behindProxy();
  const { network, time, route, kv } = site;
  void Array.fromAsync(kv.watch({ revision: 1 }));
  await time.pass(10);
  network.cutOff(route);
  await time.run(kv.put("a", 1));
  assertLess(time.nowMs(), 2_000);
  await time.pass(100);
  assertEquals([network.watched, route.connections.size], [["n1", "n2"], 0]);
});

Deno.test("a pending write and a watch move away from a frozen node, even if the next dial also hits a frozen node", async () => {
  await using site = await behindProxy();
  const { network, time, route, kv } = site;
  void Array.fromAsync(kv.watch({ revision: 1 }));
  await time.pass(10);
  for (const each of [route, network.routes[1]!]) network.silence(each);
  await time.run(kv.put("a", 1));
  assertLess(time.nowMs(), 4_000);
  await time.pass(100);
  assertEquals(network.watched, ["n1", "n3"]);
});

Deno.test("a lock renewal's read fails over from a node with a hung disk in time, even if redials reach that node", async () => {
  const network = Object.assign(new FakeNetwork(), { keepsSockets: true });
  const { time, cluster, routes } = network;
  cluster.leader = "n2";
  const webSocket = () => network.openSocket(`${cluster.urls[network.sockets < 5 ? 0 : 1]}/`);
  await using kv = network.connect("WebSocket", { endpoints: [BALANCER], webSocket });
  await time.run(kv.put("a", 0));
  routes[0]!.responseMs = Infinity;
  time.after(5_000, () => network.cutOff(routes[0]!));
  // A lock of 10 s has this time left when it is renewed.
  await time.run(kv.get("a", { timeoutMs: 6_666 }));
  assertEquals([cluster.arrivals.at(-1)?.node.id, network.sockets], ["n2", 6]);
});

Deno.test("a watch that is still opening does not stop a read from failing over from a node with a hung disk", async () => {
  await using site = await behindProxy();
  const { network, time, cluster, route, kv } = site;
  route.responseMs = route.watchMs = Infinity;
  void Array.fromAsync(kv.watch());
  await time.pass(10);
  time.after(2_000, () => network.cutOff(route));
  // Without a request that has waited, the client gives a node one second to find a leader.
  await time.run(kv.get("a", { timeoutMs: 2_999 }));
  assertEquals(cluster.arrivals.at(-1)?.node.id, "n2");
});

Deno.test("a watch-only client moves away from a partitioned or frozen node", async () => {
  for (const [fault, limitMs] of [["cutOff", 2_000], ["silence", 16_000]] as const) {
    await using site = await behindProxy();
    void Array.fromAsync(site.kv.watch({ revision: 1 }));
    await site.time.pass(10);
    site.network[fault](site.route);
    await site.time.pass(limitMs);
    assertEquals(site.network.watched, ["n1", "n2"], fault);
  }
});

Deno.test("a client that only does stale reads moves away from a partitioned node", async () => {
  await using site = await behindProxy();
  const { network, time, cluster, route, kv } = site;
  network.cutOff(route);
  for (let count = 0; count < 2; count++) {
    await time.pass(2_000);
    await time.run(kv.get("a", { consistency: "stale" }));
  }
  assertEquals(cluster.arrivals.at(-1)?.node.id, "n2");
});

Deno.test("a pending admin request still gets its response from a node that the client has moved away from", async () => {
  await using site = await behindProxy();
  const { network, time, cluster, route, kv } = site;
  route.responseMs = 8_000;
  cluster.fault = () => failure("invalid_argument");
  const moving = assertRejects(() => kv.moveLeader("n3"), KvError);
  await time.pass(10);
  network.cutOff(route);
  const { code, outcome } = await time.run(moving);
  assertEquals([code, outcome, network.sockets], ["invalid_argument", "not_applied", 2]);
  assertEquals(route.connections.size, 0);
});

Deno.test("while there is no leader, writes fail as not_applied, stale reads succeed, and dials back off", async () => {
  await using site = await behindProxy();
  const { network, time, kv } = site;
  for (const route of network.routes) network.cutOff(route);
  while (time.nowMs() < 300_000) {
    const { outcome } = await time.run(assertRejects(() => kv.put("a", 1), KvError));
    assertEquals(outcome, "not_applied");
    const startMs = time.nowMs();
    await time.run(kv.get("a", { consistency: "stale" }));
    assertLess(time.nowMs() - startMs, 10);
  }
  assert(network.sockets > 5 && network.sockets < 20, `${network.sockets} sockets`);
  network.cutOff(network.routes[2]!, false);
  await time.run(kv.put("a", 1, { timeoutMs: 100_000 }));
});

Deno.test("a custom webSocket factory that throws during failover does not fail the request", async () => {
  const network = new FakeNetwork();
  const { time, routes } = network;
  let dials = 0;
  const webSocket = (url: string) => {
    if (++dials === 2) throw new Error("Cannot read the credentials");
    return network.openSocket(url);
  };
  await using kv = network.connect("WebSocket", { endpoints: [BALANCER], webSocket });
  await time.run(kv.put("a", 0));
  network.cutOff(routes[0]!);
  await time.run(kv.put("a", 1));
  assertEquals(dials, 3);
});

Deno.test("a short election does not make the client open a new socket", async () => {
  await using site = await behindProxy();
  const { network, time, route, kv } = site;
  void Array.fromAsync(kv.watch({ revision: 1 }));
  for (const isCutOff of [true, false, true, false]) {
    network.cutOff(route, isCutOff);
    await time.pass(900);
  }
  assertEquals(network.sockets, 1);
});

Deno.test("the client does not redial a member's own URL while that member has no leader", async () => {
  const network = new FakeNetwork(1);
  await using kv = network.connect("WebSocket", { discover: true });
  network.cluster.fault = ({ path }) => path.includes("members") ? null : failure("no_leader");
  void Array.fromAsync(kv.watch({ revision: 1 }));
  await network.time.pass(100);
  network.cutOff(network.routes[0]!);
  await network.time.pass(20_000);
  assertEquals(network.sockets, 1);
});

const RENEWAL = { timeoutMs: 20_000, [RENEWS_TTL_MS]: 3_000 };

Deno.test("slow lease renewals share one spare socket while the node stays slow", async () => {
  await using site = await behindProxy();
  const { network, time, kv } = site;
  network.set({ responseMs: 4_000 });
  for (let round = 0; round < 3; round++) {
    await time.run(Promise.all(Array.from({ length: 10 }, () => kv.get("a", RENEWAL))));
  }
  assertEquals(network.dials, 2);
});

for (const fault of ["cutOff", "forget"] as const) {
  Deno.test(`a spare socket for lease renewals is replaced if it stops working (${fault})`, async () => {
    await using site = await behindProxy();
    const { network, time, route, kv } = site;
    void Array.fromAsync(kv.watch({ revision: 1 }));
    route.responseMs = Infinity;
    await time.run(kv.get("a", RENEWAL));
    network[fault](network.routes[1]!);
    await time.pass(fault === "forget" ? 10_000 : 100);
    const startMs = time.nowMs();
    await time.run(kv.get("a", RENEWAL));
    assertLess(time.nowMs() - startMs, 1_100);
    assertEquals(network.routes[1]!.connections.size, 0);
  });
}

Deno.test("a lease renewal fails over from a frozen node, even if the spare socket first dials the same node", async () => {
  const network = new FakeNetwork();
  const { time, cluster, routes } = network;
  const webSocket = () => network.openSocket(`${cluster.urls[network.sockets < 2 ? 0 : 1]}/`);
  await using kv = network.connect("WebSocket", { endpoints: [BALANCER], webSocket });
  await time.run(kv.put("a", 0));
  network.silence(routes[0]!);
  await time.run(kv.get("a", RENEWAL));
  assertLess(time.nowMs(), 3_000);
});

Deno.test("a lease renewal fails over from a partitioned node, even if the spare socket's node is partitioned too", async () => {
  await using site = await behindProxy();
  const { network, time, route, kv } = site;
  const stuck = [route, network.routes[1]!];
  for (const each of stuck) each.responseMs = Infinity;
  time.after(1_200, () => stuck.forEach((each) => network.cutOff(each)));
  await time.run(kv.get("a", RENEWAL));
  assertLess(time.nowMs(), 2_000);
});
