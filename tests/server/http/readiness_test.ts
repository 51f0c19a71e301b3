// The reasons of `/readyz` while the members change, or the node stops.

import { assertEquals } from "@std/assert";
import type { Configuration, NodeId } from "@raftkv/core/raft";
import { whyNotReady } from "../../../server/http/probes.ts";
import { FakeService } from "../fake_service.ts";

const [N1, N2, N3, NEW] = ["n1", "n2", "n3", "new"] as [NodeId, NodeId, NodeId, NodeId];
const OLD = [N1, N2, N3];

/** Returns the reason of a member that has a leader, and whose reads succeed. */
function reasonOf(nodeId: NodeId, roles: Partial<Configuration>): Promise<string | undefined> {
  const none = { members: [], votersOutgoing: [], learners: [], candidates: [] };
  const configuration = { ...none, voters: OLD, ...roles };
  return whyNotReady(Object.assign(new FakeService(), { nodeId, configuration }));
}

Deno.test("a replacement member is not ready until joint consensus has removed the voter it replaces", async () => {
  const waiting = { learners: [NEW], candidates: [{ id: NEW, replaces: N3 }] };
  const replaced = { voters: [N1, N2, NEW] };
  const joint = { ...replaced, votersOutgoing: OLD };
  assertEquals(await reasonOf(NEW, waiting), "not_voting");
  assertEquals(await reasonOf(NEW, joint), "not_voting");
  assertEquals(await reasonOf(NEW, replaced), undefined);
  assertEquals(await reasonOf(N2, joint), undefined);
});

Deno.test("a newly added member is ready both as a learner and during its promotion to voter", async () => {
  const waiting = { learners: [NEW], candidates: [{ id: NEW, replaces: null }] };
  assertEquals(await reasonOf(NEW, waiting), undefined);
  assertEquals(await reasonOf(NEW, { voters: [...OLD, NEW], votersOutgoing: OLD }), undefined);
});

Deno.test("a node that starts to shut down during the readiness check's read reports stopping", async () => {
  const node = new FakeService();
  const reason = whyNotReady(node);
  Object.assign(node, { isStopping: true });
  assertEquals(await reason, "stopping");
});
