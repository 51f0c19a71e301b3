// A founder loses its directory while the log of another founder is still empty.

import { assert, assertEquals, assertFalse } from "@std/assert";
import { TIME_TO_SERVE_MS_MAX } from "../../../sim/nodes/checks/serving.ts";
import { killAndWipeNode } from "../../../sim/nodes/operator/repair.ts";
import type { Machine } from "../../../sim/nodes/site/machine.ts";
import { heavy } from "../../support/heavy.ts";
import { withMachines } from "./three_nodes.ts";

// [M-10]
Deno.test(
  "a member with an empty log forms no quorum with a known founding member that lost its data",
  heavy,
  () =>
    withMachines((site, storm) =>
      storm.finish("emptied founder", async (job) => {
        const { world, network } = site;
        const { operator } = job;
        const isolate = ({ address }: Machine) => {
          network.cuts.clear();
          network.cuts.add((...ends) => ends.includes(address));
        };
        // The third votes, but is cut off before the first entry reaches it.
        const leads = ({ run }: Machine) => run?.node?.service.status().role === "leader";
        const byRole = () =>
          [...site.members].sort((a, b) => +leads(b) - +leads(a)) as [Machine, Machine, Machine];
        network.cuts.add((_, to) => leads(byRole()[0]) && to === byRole()[2].address);
        for (const machine of site.members) machine.start();
        await world.until(() => leads(byRole()[0]));
        const [keeper, emptied, behind] = byRole();
        isolate(behind);
        await job.retry("a write", () => operator.command((kv) => kv.put("key", "acknowledged")));
        await job.until("the end of the links", () => behind.run!.peers.size === 0);
        assertEquals(behind.run!.status!.lastIndex as number, 0);

        isolate(keeper);
        killAndWipeNode(job, emptied);
        emptied.hasOldSettings = true;
        emptied.start();
        assertFalse(await world.until(() => !!behind.run!.status!.leaderId, TIME_TO_SERVE_MS_MAX));

        network.cuts.clear();
        await job.until("the exit of the emptied founder", () => emptied.hasFailed);
        const entry = await job.retry("a read", () => operator.command((kv) => kv.get("key")));
        assertEquals(entry?.value, "acknowledged");
      }), { founders: 3, joiners: 0, heals: false }),
);

Deno.test(
  "a member follows a founding member that lost its data before the first election",
  heavy,
  () =>
    withMachines((site, storm) =>
      storm.finish("emptied founder", async (job) => {
        const { world } = site;
        const [witness, emptied, late] = [...site.members] as [Machine, Machine, Machine];
        witness.start();
        emptied.start();
        await job.until("the link", () => witness.run?.peers.size === 1);
        // The checkers would take the new directory for a stranger, although the old one never voted.
        site.store.isBreached = true;
        killAndWipeNode(job, emptied);
        emptied.start();
        const lines: string[] = [];
        world.trace.onLine = (line) => lines.push(line);
        await world.sleep(TIME_TO_SERVE_MS_MAX);
        assert(lines.some((line) => line.includes("other_incarnation")));
        assertEquals(lines.filter((line) => line.includes("peer_up")), []);

        late.start();
        await job.ready(late);
        await job.retry("the transfer", () => job.operator.command((kv) => kv.moveLeader("n2")));
        await job.until("the new leader", () => witness.run!.status!.leaderId === "n2");
        await job.ready(witness);
        assertEquals(witness.run!.status!.leaderId, "n2");
      }), { founders: 3, joiners: 0, heals: false }),
);
