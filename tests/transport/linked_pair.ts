// Two nodes of a virtual net that are linked, to begin a test with.

import { assertEquals } from "@std/assert";
import { MESH_LIMITS } from "@raftkv/transport";
import { memberOf, nodeId, VirtualNet, type VirtualNode } from "./virtual.ts";

export const A = nodeId("a");
export const B = nodeId("b");

export interface Pair {
  readonly net: VirtualNet;
  readonly a: VirtualNode;
  readonly b: VirtualNode;
}

/** Two nodes with an open link, which `a` dialed. */
export async function linkedPair(): Promise<Pair> {
  const net = new VirtualNet();
  const [a, b] = [net.start(A), net.start(B)];
  b.mesh.setPeers([memberOf(A)]);
  a.mesh.setPeers([memberOf(B)]);
  await net.timers.advance(0);
  assertEquals([a.log.changes, b.log.changes], [["up b"], ["up a"]]);
  return { net, a, b };
}

/** Closes the meshes and demands that nothing is left of them. */
export async function closeAll(net: VirtualNet, ...nodes: readonly VirtualNode[]): Promise<void> {
  const closing = Promise.all(nodes.map((node) => node.mesh.close()));
  await net.timers.advance(MESH_LIMITS.closeMsMax);
  await closing;
  assertEquals(net.timers.pending, 0);
}
