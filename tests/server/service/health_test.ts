import { assertEquals } from "@std/assert";
import { FakeService } from "../fake_service.ts";

Deno.test("a node whose disk is nearly full stays healthy and reports shortOfRoom", () => {
  const { replica, reports } = new FakeService();
  const answers = [true, false].map((isShortOfRoom) => {
    replica.isShortOfRoom = isShortOfRoom;
    return reports.health();
  });
  const named = { nodeId: "n1", clusterId: "test-cluster", health: "true" };
  const well = { status: "ok" as const, ...named, role: "follower" as const, leaderId: "n2" };
  assertEquals(answers, [{ ...well, shortOfRoom: true }, well]);
});
