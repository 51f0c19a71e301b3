// Two nodes share a region, and the third is far from both.

import { assertEquals, assertNotEquals } from "@std/assert";
import { heavy } from "../../support/heavy.ts";
import { withThreeNodes } from "./three_nodes.ts";

const ONE_WAY_MS = 40;

// [C-6] [T-3]
Deno.test(
  "a distant follower applies a write after a one-way delay, and rolling restarts never make it leader",
  heavy,
  () =>
    withThreeNodes(async (site, { operator }) => {
      const { world, network, members } = site;
      // The far node has the first id, which would win a tie.
      const [far, near] = [...members].sort((a, b) => a.nodeId! < b.nodeId! ? -1 : 1);
      network.delaysMs.set(far!.address, ONE_WAY_MS);
      await operator.command((kv) => kv.moveLeader(near!.nodeId!));
      await world.sleep(1_000);
      const revision = await operator.curl(near!).put("k", "v");
      await world.sleep(1.5 * ONE_WAY_MS);
      assertEquals(far!.run!.status!.revision, revision);
      for (const member of members) {
        await member.stop();
        member.start();
        await world.sleep(1_000);
        assertNotEquals(site.leader!.address, far!.address);
      }
    }, { latencyMs: 1 }),
);
