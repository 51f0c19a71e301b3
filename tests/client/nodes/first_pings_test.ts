// The cost of a new client's check for different stores.

import { assertEquals } from "@std/assert";
import { FakeNetwork } from "../../support/client/fake_network.ts";

Deno.test("a new client pings each other node once, also if they respond before the first", async () => {
  const network = new FakeNetwork();
  network.set({ responseMs: 20 });
  await using kv = network.connect("WebSocket");
  await network.time.run(kv.get("a"));
  await network.time.pass(100);
  const pings = network.cluster.arrivals.filter(({ path }) => path === "/health");
  assertEquals(pings.map(({ node }) => node.id), ["n2", "n3"]);
});
