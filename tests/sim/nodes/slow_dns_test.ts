import { assertEquals, assertRejects } from "@std/assert";
import { killAndWipeNode } from "../../../sim/nodes/operator/repair.ts";
import { withThreeNodes } from "./three_nodes.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "a founding member that lost its data rejoins as a voter although DNS lookups take 5 s",
  heavy,
  () =>
    withThreeNodes(({ members, network }, storm) =>
      storm.finish("healing", async (job) => {
        const founder = [...members][0]!;
        for (const { address } of members) network.lookupsMs.set(address, 5_000);
        killAndWipeNode(job, founder);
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
  "a restarting node does not finish its duplicate-node check and start while a DNS lookup is pending",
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

Deno.test("a request to re-add a wiped member fails within its timeout when the DNS lookup hangs", () =>
  withThreeNodes(async ({ leader, network }, { operator }) => {
    network.lookupsMs.set(leader!.address, 30_000);
    const heal = { url: leader!.url, run: "0".repeat(32) };
    const ask = () => operator.curl(leader!, 3_000).request("POST", "/cluster/members", { heal });
    await assertRejects(ask, Error, "not reached");
  }));
