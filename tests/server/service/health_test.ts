import { assertEquals } from "@std/assert";
import type { NodeId } from "@raftkv/core/raft";
import { healthOf } from "../../../server/service/reports/health.ts";

Deno.test("a node whose disk is nearly full is healthy, and its answer says so", () => {
  const node = {
    nodeId: "n1",
    clusterId: "c",
    storeId: null,
    isRemoved: false,
    isStopping: false,
    isStateLost: false,
  };
  const status = () => ({ role: "leader" as const, leaderId: "n1" as NodeId });
  const answers = [true, false].map((isShortOfRoom) =>
    healthOf({ ...node, status, isShortOfRoom })
  );
  const named = { nodeId: "n1", clusterId: "c", health: "true" };
  const well = { status: "ok" as const, ...named, role: "leader" as const, leaderId: "n1" };
  assertEquals(answers, [{ ...well, shortOfRoom: true }, well]);
});
