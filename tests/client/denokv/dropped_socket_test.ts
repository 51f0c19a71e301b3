// The client of Deno KV tells a dropped WebSocket from a slow one. All times are virtual.

import { assertEquals, assertLess, assertRejects } from "@std/assert";
import { FakeLink } from "./fake_link.ts";

/** Returns a link whose socket has served one read. */
async function openLink(endpoints?: number): Promise<FakeLink> {
  const link = new FakeLink(endpoints);
  await link.network.time.run(link.read());
  assertEquals(link.sent, { socket: 1, http: 0 });
  return link;
}

for (const endpoints of [1, 3]) {
  Deno.test(`calls on a silently dropped WebSocket succeed with their first hedged retry (${endpoints} endpoints)`, async () => {
    // The client reviews a busy socket twice a second, and the drop may come at any point in between.
    for (const busyMs of [10, 250, 490, 510]) {
      await using link = await openLink(endpoints);
      const { network, network: { time, routes } } = link;
      // A large request leaves an idle HTTP connection, which is dropped too.
      await time.run(link.read(40_000));
      network.set({ responseMs: busyMs });
      const lastAnswered = link.read();
      await time.pass(busyMs - 5);
      const beforeDrop = link.read();
      await time.run(lastAnswered);
      network.forget(routes[0]!);
      network.set({ responseMs: 1 });
      const timesMs = await time.run(Promise.all([beforeDrop, link.read()]));
      assertLess(Math.max(...timesMs), 1_600, `after ${busyMs} ms`);
      await time.pass(4_000);
      assertEquals([time.pending, network.referenced.size], [0, 0]);
    }
  });
}

Deno.test("calls on a dropped WebSocket wait for its successor, although HTTP responds sooner", async () => {
  // HTTP may respond once more on a connection that is dropped too. If the review of the socket comes
  // late, a call is overdue before the new dial has begun.
  for (const busyMs of [10, 30, 250, 499]) {
    await using link = await openLink();
    const { network, network: { time, routes } } = link;
    network.set({ responseMs: busyMs });
    const lastAnswered = link.read();
    await time.pass(busyMs - 5);
    const beforeDrop = link.read();
    await time.run(lastAnswered);
    network.forget(routes[0]!);
    network.set({ responseMs: 1 });
    await time.run(Promise.all([beforeDrop, link.read()]));
    assertEquals([network.sockets, link.sent.http], [2, 0], `after ${busyMs} ms`);
  }
});

Deno.test("a socket is replaced each time that it is dropped", async () => {
  await using link = await openLink();
  const { network } = link;
  for (let drops = 1; drops <= 3; drops++) {
    network.forget(network.routes[0]!);
    assertLess(await network.time.run(link.read()), 1_600);
    await network.time.pass(10);
    assertEquals(network.sockets, 1 + drops);
  }
});

Deno.test("a slow node that still answers pings causes no second WebSocket and no retry", async () => {
  await using link = await openLink();
  link.network.set({ responseMs: 8_000 });
  await link.network.time.run(link.read());
  assertEquals([link.network.sockets, link.sent], [1, { socket: 2, http: 0 }]);
});

Deno.test("large frames on a slow link cause no second WebSocket and no retry", async () => {
  await using link = await openLink();
  const { network } = link;
  link.kbitPerSecond = 280;
  const small = link.read();
  await network.time.settle();
  // Each frame takes 1.8 s, during which the node is silent.
  const burst = Array.from({ length: 60 }, () => link.read(2_000));
  await network.time.run(Promise.all([small, ...burst]));
  assertEquals([network.sockets, link.sent], [1, { socket: 62, http: 0 }]);
});

Deno.test("calls stay on their WebSocket if its late ping response arrives before a new connection opens", async () => {
  await using link = await openLink();
  const { network } = link;
  const quick = link.read();
  await network.time.settle();
  await network.time.pass(0);
  link.delayMs = 800;
  network.set({ dialMs: 1_600, responseMs: 4_000 });
  await network.time.run(Promise.all([quick, link.read()]));
  assertEquals(link.sent, { socket: 3, http: 0 });
});

Deno.test("a client that closes during an unanswered ping leaves no timer", async () => {
  const link = await openLink();
  const { network } = link;
  network.forget(network.routes[0]!);
  const aborted = assertRejects(() => link.read());
  await network.time.pass(1_200);
  await link[Symbol.asyncDispose]();
  await aborted;
  assertEquals([network.time.pending, network.sockets], [0, 1]);
});
