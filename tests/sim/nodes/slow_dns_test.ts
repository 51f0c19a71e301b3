import { assertEquals } from "@std/assert";
import { loseData } from "../../../sim/nodes/operator/repair.ts";
import { withThreeNodes } from "./three_nodes.ts";

Deno.test("an emptied founder waits for old peers that take 5 s to look it up, and heals", () =>
  withThreeNodes(({ members, network }, storm) =>
    storm.finish("healing", async (job) => {
      const founder = [...members][0]!;
      for (const { address } of members) network.lookupsMs.set(address, 5_000);
      loseData(job, founder);
      founder.start();
      await job.until("its start", () => founder.nodeId !== null);
      assertEquals(founder.isStray, false);
      await job.until("its vote", () => !!founder.configuration?.voters.includes(founder.nodeId!));
    })
  ));
