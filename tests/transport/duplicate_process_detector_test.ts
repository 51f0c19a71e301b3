// A peer that is started again, and one that runs twice.

import { assertEquals } from "@std/assert";
import { MESH_LIMITS } from "@raftkv/transport";
import { A, B, closeAll, linkedPair } from "./linked_pair.ts";
import { memberOf, VirtualNet } from "./virtual.ts";

Deno.test("of two processes with the same node id, only the later one gets onRunsTwice and the first keeps its link", async () => {
  const { net, a, b } = await linkedPair();
  const copy = net.start(A);
  copy.mesh.setPeers([memberOf(B)]);
  await net.timers.advance(60_000);
  assertEquals(new Set(copy.log.changes).has("runs twice, says b"), true);
  assertEquals(a.log.changes.filter((change) => change.startsWith("runs")), []);
  assertEquals([a.mesh.isUp(B), copy.mesh.isUp(B), b.mesh.isUp(A)], [true, false, true]);
  await closeAll(net, a, copy, b);
});

Deno.test("a second process with the same node id never gets a link while the original is running", async () => {
  const { net, a, b } = await linkedPair();
  const copy = net.start(A);
  copy.mesh.setPeers([memberOf(B)]);
  await net.timers.advance(60_000);
  assertEquals(copy.log.changes.filter((change) => change.startsWith("up")), []);
  await closeAll(net, a, copy, b);
});

Deno.test("a second process with the same node id does not take over a link that the peer dialed", async () => {
  const net = new VirtualNet();
  const [a, b] = [net.start(A), net.start(B)];
  a.mesh.setPeers([{ ...memberOf(B), url: "http://elsewhere" }]);
  b.mesh.setPeers([{ ...memberOf(A), isUnaware: true }]);
  await net.timers.advance(1_000);
  const copy = net.start(A);
  copy.mesh.setPeers([memberOf(B)]);
  await net.timers.advance(10_000);
  assertEquals([a.mesh.isUp(B), copy.mesh.isUp(B)], [true, false]);
  assertEquals(copy.log.changes.filter((change) => change.startsWith("up")), []);
  await closeAll(net, a, copy, b);
});

Deno.test("a node restarted after a power cut replaces the stale link that its peer still holds", async () => {
  const { net, a, b } = await linkedPair();
  net.dials[0]!.near.isSilent = true;
  a.mesh.setPeers([]);
  const again = net.start(A);
  again.mesh.setPeers([memberOf(B)]);
  await net.timers.advance(1_000 + MESH_LIMITS.delayMsMax);
  assertEquals(b.log.changes, ["up a", "down a: Another process has the peer's id", "up a"]);
  assertEquals(again.mesh.isUp(B), true);
  await closeAll(net, a, again, b);
});

Deno.test("a node that restarts repeatedly is not reported as running twice", async () => {
  const { net, a, b } = await linkedPair();
  let last = a;
  for (let start = 0; start < 5; start++) {
    const closing = last.mesh.close();
    await net.timers.advance(MESH_LIMITS.closeMsMax);
    await closing;
    last = net.start(A);
    last.mesh.setPeers([memberOf(B)]);
    await net.timers.advance(10_000);
    assertEquals(last.log.changes, ["up b"]);
  }
  await closeAll(net, last, b);
});
