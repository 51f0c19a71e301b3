import { assertEquals, assertRejects } from "@std/assert";
import type { NodeReport } from "@raftkv/server/log";
import { FirstLeaderWaiter } from "../../../../cli/commands/cluster/first_leader.ts";
import { planCluster } from "../../../../cli/commands/cluster/plan.ts";

Deno.test("the timeout error for the first leader election lists each node's unresolved problem", async () => {
  await using leader = new FirstLeaderWaiter(planCluster({}).nodes, (_delayMs, ring) => {
    ring();
    return () => {};
  });
  leader.onEvent({ kind: "left_down", node: "n3", reason: "Its log is damaged" });
  const reports: readonly NodeReport[] = [
    ...["n2", "n3", "n4"].map((peer) => ({ event: "peer_down", peer, reason: "Refused" } as const)),
    { event: "peer_up", peer: "n2" },
    { event: "faulty_credentials", reason: "Expired" },
  ];
  for (const report of reports) leader.onEvent({ kind: "report", node: "n1", report });
  const { message } = await assertRejects(() => leader.wait(), Error);
  assertEquals(
    message,
    "No leader was elected within 60.0 s; n3: Its log is damaged; n4: Refused; n1: Expired",
  );
});
