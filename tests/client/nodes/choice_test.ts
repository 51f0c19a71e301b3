// The nodes that a client's first request, its stale reads and its watches go to, in virtual time.

import { assertEquals, assertLess, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { EndpointPicker } from "../../../client/nodes/endpoint_picker.ts";
import { FakeNetwork, TRANSPORTS } from "../../support/client/fake_network.ts";

for (const transport of TRANSPORTS) {
  Deno.test(`${transport}: all endpoints are dialed at the start, and one gets the request`, async () => {
    const network = new FakeNetwork();
    const { time, routes, cluster } = network;
    network.set({ dialMs: 300 });
    await using kv = network.connect(transport);
    await time.run(kv.put("a", 1));
    assertEquals(routes.map(({ dials }) => dials), [[0], [0], [0]]);
    assertLess(time.nowMs(), 310);
    const requests = cluster.arrivals.filter(({ path }) => path !== "/health");
    assertEquals(requests.map(({ node }) => node.id), ["n1", "n1"]);
  });

  Deno.test(`${transport}: a request skips nodes that are known to be unresponsive or partitioned`, async () => {
    const network = new FakeNetwork(5);
    const { time, routes } = network;
    routes.slice(0, 2).forEach((route) => network.silence(route));
    routes.slice(2, 4).forEach((route) => network.cutOff(route));
    await using kv = network.connect(transport);
    await time.run(kv.put("a", 1));
    assertLess(time.nowMs(), 3_500);
  });
}

Deno.test("a write fails with different_clusters if another cluster's node responds before the chosen node", async () => {
  const network = new FakeNetwork(2);
  const { time, routes } = network;
  routes[0]!.dialMs = 100;
  let isStopped = false;
  const fetch = async (url: string, init: RequestInit) => {
    if (url.includes("n2.test") && isStopped) throw new TypeError("Refused");
    const response = await network.fetch(url, init);
    if (url.includes("n2.test")) response.headers.set("RaftKV-Cluster", "stranger");
    return response;
  };
  await using kv = network.connect("WebSocket", { fetch });
  const { code, outcome } = await time.run(assertRejects(() => kv.put("a", 1), KvError));
  assertEquals([code, outcome], ["different_clusters", "not_applied"]);
  isStopped = true;
  await time.run(kv.put("a", 1));
});

for (const fault of ["cutOff", "silence"] as const) {
  Deno.test(`when its node fails, a watch reconnects to the only node that has a leader (${fault})`, async () => {
    const network = new FakeNetwork(5);
    const { time, routes } = network;
    await using kv = network.connect("WebSocket");
    void Array.fromAsync(kv.watch({ revision: 1 }));
    await time.pass(100);
    network[fault](routes[0]!);
    network.silence(routes[1]!);
    routes.slice(2, 4).forEach((route) => network.cutOff(route));
    await time.pass(fault === "cutOff" ? 5_100 : 15_100);
    assertEquals(network.watched, ["n1", "n5"]);
  });
}

Deno.test("when their node fails, watches reconnect to a random node, not always the fastest", async () => {
  const chosen = [];
  for (const chance of [0.2, 0.7]) {
    const network = new FakeNetwork();
    const { time, routes } = network;
    routes[1]!.dialMs = 40;
    const chances = [0];
    await using kv = network.connect("WebSocket", { random: () => chances.pop() ?? chance });
    void Array.fromAsync(kv.watch({ revision: 1 }));
    await time.pass(100);
    // As after a restart, the node needs a new connection.
    routes[1]!.connections.clear();
    network.cutOff(routes[0]!);
    await time.pass(6_000);
    chosen.push(network.watched);
  }
  assertEquals(chosen, [["n1", "n2"], ["n1", "n3"]]);
});

Deno.test("a watch moves to a discovered node only if no configured node has a leader", async () => {
  for (const [cutOff, expected] of [[1, "n2"], [2, "n3"]] as const) {
    const network = new FakeNetwork();
    const { time, routes, cluster } = network;
    const endpoints = cluster.urls.slice(0, 2);
    await using kv = network.connect("WebSocket", { endpoints, discover: true });
    void Array.fromAsync(kv.watch({ revision: 1 }));
    await time.pass(100);
    assertEquals(kv.endpoints, cluster.urls);
    // The learned node responds first.
    routes[1]!.connections.clear();
    routes[1]!.dialMs = 500;
    routes.slice(0, cutOff).forEach((route) => network.cutOff(route));
    await time.pass(6_000);
    assertEquals(network.watched, ["n1", expected]);
  }
});

const NEAR = ["http://a:1", "http://b:1"];
const FAR = ["http://c:1", "http://d:1", "http://e:1"];

/** Returns a picker that was given the near nodes, and has learned the others. */
function nearPicker(random: () => number): EndpointPicker {
  const picker = new EndpointPicker(NEAR, random);
  picker.learnMembers([...NEAR, ...FAR].map((url) => ({ id: url, url })), FAR[0]!);
  for (const url of picker.urls) {
    picker.onResponse(url, { nodeId: url, leaderId: FAR[0]!, clusterId: "c" });
  }
  return picker;
}

Deno.test("after a rolling restart, stale reads are spread over the configured endpoints again", () => {
  const chosen = [0, 0.3, 0.6, 0.9].map((chance) => {
    const picker = nearPicker(() => chance);
    for (const url of NEAR) {
      picker.onNoResponse(url, 0);
      assertEquals([picker.choose({ preference: "any" })], NEAR.filter((each) => each !== url));
      picker.onResponse(url, { nodeId: url, leaderId: FAR[0]!, clusterId: "c" });
    }
    return picker.choose({ preference: "any" });
  });
  assertEquals(chosen, [NEAR[0], NEAR[0], NEAR[1], NEAR[1]]);
});

Deno.test("a discovered endpoint is used only while the configured ones are unavailable", () => {
  const picker = nearPicker(() => 0.5);
  const choice = (avoid: string[] = []) => picker.choose({ preference: "any", avoid });
  picker.onUnavailable(NEAR[1]!, { nodeId: null, leaderId: FAR[0]! });
  assertEquals(FAR.includes(choice([NEAR[1]!])), true);
  for (const url of NEAR) picker.onNoResponse(url, 0);
  assertEquals(FAR.includes(choice()), true);
  picker.onResponse(NEAR[0]!, { nodeId: NEAR[0]!, leaderId: null, clusterId: "c" });
  assertEquals(choice(), NEAR[0]);
  assertEquals(FAR.includes(picker.choose({ preference: "any", needsLeader: true })), true);
});
