// The choice between the runtime's own sockets and HTTP, in virtual time.

import { assertEquals } from "@std/assert";
import { Connections } from "../../../client/connection/connections.ts";
import { transportOf } from "../../../client/connection/transport.ts";
import { FakeNetwork } from "../fake_network.ts";

Deno.test("a few requests after a pause use HTTP, and only frequent ones open a socket again", async () => {
  const network = new FakeNetwork(1);
  const { time: timers, fetch, cluster: { urls: endpoints } } = network;
  const transport = transportOf({
    endpoints,
    fetch,
    fetchOnce: fetch,
    webSocket: (url) => network.openSocket(url),
  });
  const context = { timers, random: () => 0, store: () => ({}), onAnnounced() {} };
  const connections = new Connections({ ...transport, isChosen: false }, context);
  const read = {
    operation: { op: "get", fields: { key: "a" } },
    request: "read",
    signal: new AbortController().signal,
    remainingMs: () => 10_000,
  } as const;
  const sockets = [];
  for (const count of [1, 4, 4, 5]) {
    for (let sent = 0; sent < count; sent++) {
      await timers.run(connections.send(endpoints[0]!, read));
    }
    await timers.pass(1_000);
    sockets.push(network.sockets);
    assertEquals(timers.pending, 0);
  }
  assertEquals([sockets, network.dials], [[1, 1, 1, 2], 3]);
});
