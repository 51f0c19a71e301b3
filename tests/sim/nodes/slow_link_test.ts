// Whole nodes, of which one catches up at 1 Mbit/s.

import { assertAlmostEquals, assertEquals } from "@std/assert";
import { Operator } from "../../../sim/nodes/operator/operator.ts";
import {
  type CatchUpScenario,
  catchUpSlowly,
  VALUE_TEXT_BYTES_MAX,
} from "../../../sim/nodes/operator/slow_catch_up.ts";
import { planOf } from "../../../sim/nodes/run.ts";
import { VirtualCluster } from "../../../sim/nodes/site/virtual_cluster.ts";
import { World } from "../../../sim/nodes/world/world.ts";
import { slow } from "../../support/needs.ts";

const COUNT = 3;

async function catchUp(
  founders: number,
  way: Pick<CatchUpScenario, "form" | "member">,
): Promise<void> {
  const world = new World(1);
  const site = new VirtualCluster(world, {
    ...planOf(1),
    founders,
    hasBackups: false,
    hasBucket: false,
  });
  const backlog = { ...way, count: COUNT, textBytes: VALUE_TEXT_BYTES_MAX };
  let sentBytes = 0;
  await world.run(async () => {
    for (const machine of site.members) machine.start();
    await world.until(() => site.isSetUp);
    sentBytes = await new Operator(site).carryOut("test", (job) => catchUpSlowly(job, backlog));
  });
  assertEquals(world.violation, null);
  assertAlmostEquals(sentBytes / VALUE_TEXT_BYTES_MAX, COUNT + 0.5, 0.5, "Each value is sent once");
  assertEquals([...site.members].some(({ run }) => run!.installs > 0), way.form === "snapshot");
}

for (const form of ["entries", "snapshot"] as const) {
  //
  Deno.test(
    `[system] a leader stays leader while the follower it needs for a quorum catches up over a slow link by ${form}`,
    slow,
    () => catchUp(3, { form, member: "needed" }),
  );

  // [M-5]
  Deno.test(
    `[system] a second member that catches up over a slow link by ${form} blocks no write`,
    slow,
    () => catchUp(1, { form, member: "new" }),
  );
}
