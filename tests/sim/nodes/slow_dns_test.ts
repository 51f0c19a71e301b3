import { assertEquals, assertRejects } from "@std/assert";
import { loseData } from "../../../sim/nodes/operator/repair.ts";
import { withThreeNodes } from "./three_nodes.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "an emptied founder waits for old peers that take 5 s to look it up, and heals",
  heavy,
  () =>
    withThreeNodes(({ members, network }, storm) =>
      storm.finish("healing", async (job) => {
        const founder = [...members][0]!;
        for (const { address } of members) network.lookupsMs.set(address, 5_000);
        loseData(job, founder);
        founder.start();
        await job.until("its start", () => founder.nodeId !== null);
        assertEquals(founder.isStray, false);
        await job.until(
          "its vote",
          () => !!founder.configuration?.voters.includes(founder.nodeId!),
        );
      })
    ),
);

Deno.test(
  "a node that restarts does not pass its check for a clone while its lookup is pending",
  heavy,
  () =>
    withThreeNodes(async ({ members, network, world }) => {
      const machine = [...members][2]!;
      await machine.stop();
      network.lookupsMs.set(machine.address, 30_000);
      machine.start();
      await world.sleep(29_000);
      assertEquals(machine.run!.node, null);
      assertEquals(await world.until(() => machine.run!.node !== null, 5_000), true);
    }),
);

Deno.test("a request to heal waits for DNS only within its timeout", () =>
  withThreeNodes(async ({ leader, network }, { operator }) => {
    network.lookupsMs.set(leader!.address, 30_000);
    const heal = { url: leader!.url, run: "0".repeat(32) };
    const ask = () => operator.curl(leader!, 3_000).request("POST", "/cluster/members", { heal });
    await assertRejects(ask, Error, "not reached");
  }));
