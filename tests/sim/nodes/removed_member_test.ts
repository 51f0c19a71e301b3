// A removed member that has elected a leader together with a clone.

import { assert } from "@std/assert";
import { connect } from "@raftkv/client";
import { TIME_TO_SERVE_MS_MAX } from "../../../sim/nodes/checks/serving.ts";
import { connectOptionsOf } from "../../../sim/nodes/clients/native_client.ts";
import { remove, stopAndDisableNode } from "../../../sim/nodes/operator/repair.ts";
import type { Machine } from "../../../sim/nodes/site/machine.ts";
import { withThreeNodes } from "./three_nodes.ts";
import { heavy } from "../../support/heavy.ts";

/** The node asks for the members at its start and every two seconds. */
const BETWEEN_REQUESTS_MS = 6_300;

Deno.test(
  "a removed member exits even if a current member connects to it before it has fetched the member list",
  heavy,
  () =>
    withThreeNodes((site, storm) =>
      storm.finish("clone", async (job) => {
        const { world, network } = site;
        // Of two nodes, the one with the smaller id dials.
        const byId = [...site.members].sort((a, b) => a.nodeId! < b.nodeId! ? -1 : 1);
        const [original, removed, member] = byId as [Machine, Machine, Machine];
        const clone = site.addMachine();
        clone.flags = original.flags;
        clone.mount(original.copyVolume());
        await stopAndDisableNode(job, removed);
        await remove(job, removed.nodeId!);
        site.store.isBreached = true;
        removed.expectedErrors = ["NotAMemberError"];
        const cut = ({ address: one }: Machine, { address: other }: Machine) =>
          network.cuts.add((...ends) => ends.includes(one) && ends.includes(other));
        cut(clone, original);
        cut(clone, member);
        cut(removed, original);
        clone.start();
        removed.start();
        const { process } = removed.run!;
        process.mayDial = (to) => to !== member.address;
        const between = world.sleep(BETWEEN_REQUESTS_MS);
        await job.ready(clone);
        // As a leader, the removed node would show the member a log that contradicts its own.
        await using kv = connect({
          ...connectOptionsOf(job.operator.programFor([clone.url])),
          discover: false,
        });
        await kv.moveLeader(clone.nodeId!);
        await between;
        process.mayDial = () => true;
        assert(
          await world.until(() => member.run!.peers.has(removed.nodeId!), TIME_TO_SERVE_MS_MAX),
        );
        assert(await world.until(() => removed.hasFailed, TIME_TO_SERVE_MS_MAX), site.describe());
      })
    ),
);
