// A peer that is no longer where the log says, and calls that cross.

import { assertEquals } from "@std/assert";
import { A, B, closeAll } from "./linked_pair.ts";
import { memberOf, settle, VirtualNet } from "./virtual.ts";

/** A peer that was dialed in vain until now, and came up elsewhere. */
const MOVED = "ws://b-moved.test/peer/v1";

Deno.test("a peer is dialed at its configured URL first, then at each of its otherUrls", async () => {
  const net = new VirtualNet();
  const a = net.start(A);
  const b = net.start(B, {}, MOVED);
  b.mesh.setPeers([memberOf(A)]);
  a.mesh.setPeers([{ ...memberOf(B), otherUrls: ["http://c.test", "http://b-moved.test"] }]);
  await net.timers.advance(1_000);
  assertEquals(net.dials.map(({ url }) => url.slice(5, -8)), ["b.test", "c.test", "b-moved.test"]);
  assertEquals([a.mesh.isUp(B), b.mesh.isUp(A)], [true, true]);
  await closeAll(net, a, b);
});

Deno.test("a node whose new URL the peer does not know dials the peer, even though it has the larger id", async () => {
  const net = new VirtualNet();
  const a = net.start(A);
  const b = net.start(B, {}, MOVED);
  a.mesh.setPeers([memberOf(B)]);
  b.mesh.setPeers([memberOf(A)]);
  await net.timers.advance(10_000);
  assertEquals([a.mesh.isUp(B), b.mesh.isUp(A)], [false, false]);
  b.mesh.setPeers([{ ...memberOf(A), isUnaware: true }]);
  await net.timers.advance(1_000);
  assertEquals([a.mesh.isUp(B), b.mesh.isUp(A)], [true, true]);
  b.mesh.send(A, Uint8Array.of(1));
  a.mesh.send(B, Uint8Array.of(2));
  await settle();
  assertEquals([a.log.messages.length, b.log.messages.length], [1, 1]);
  // As soon as the other knows the way, it is for that one to dial again.
  b.mesh.setPeers([memberOf(A)]);
  a.mesh.setPeers([{ id: B, url: "http://b-moved.test" }]);
  const before = net.dials.length;
  net.dials.at(-1)?.near.terminate();
  await net.timers.advance(1_000);
  assertEquals(net.dials.slice(before).map(({ url }) => url), [MOVED]);
  assertEquals([a.mesh.isUp(B), b.mesh.isUp(A)], [true, true]);
  await closeAll(net, a, b);
});

Deno.test("two nodes that dial each other at the same time end up with one stable link", async () => {
  for (let steps = 0; steps < 40; steps++) {
    const net = new VirtualNet();
    const [a, b] = [net.start(A), net.start(B)];
    a.mesh.setPeers([memberOf(B)]);
    for (let step = 0; step < steps; step++) await Promise.resolve();
    b.mesh.setPeers([{ ...memberOf(A), isUnaware: true }]);
    await net.timers.advance(60_000);
    const told = (changes: readonly string[]) =>
      changes.filter((change) => change !== "down b: Peer refused: not_a_member");
    assertEquals([told(a.log.changes), told(b.log.changes)], [["up b"], ["up a"]], `${steps}`);
    await closeAll(net, a, b);
  }
});

Deno.test("a peer marked mustBeDialed gets a link only by being dialed at its configured URL", async () => {
  const net = new VirtualNet();
  const a = net.start(A, {}, "ws://elsewhere.test/peer/v1");
  const b = net.start(B);
  const peer = { ...memberOf(A), otherUrls: ["http://elsewhere.test"] };
  a.mesh.setPeers([memberOf(B)]);
  b.mesh.setPeers([peer]);
  await net.timers.advance(1_000);
  assertEquals(b.mesh.isUp(A), true);
  b.mesh.setPeers([{ ...peer, mustBeDialed: true }]);
  assertEquals(b.mesh.isUp(A), false);
  b.log.changes.length = 0;
  await net.timers.advance(10_000);
  assertEquals(b.log.changes.includes("up a"), false);
  b.mesh.setPeers([{ id: A, url: "http://elsewhere.test", mustBeDialed: true }]);
  await net.timers.advance(1_000);
  assertEquals([a.mesh.isUp(B), b.mesh.isUp(A)], [true, true]);
  b.mesh.setPeers([{ ...peer, mustBeDialed: true }]);
  assertEquals(b.mesh.isUp(A), false, "the proof holds for one URL");
  await closeAll(net, a, b);
});
