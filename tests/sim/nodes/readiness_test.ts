// `/readyz` of real nodes that lose their leader, in virtual time.

import { assertEquals, assertLess } from "@std/assert";
import type { Operator } from "../../../sim/nodes/operator/operator.ts";
import type { Machine } from "../../../sim/nodes/site/machine.ts";
import { heavy } from "../../support/heavy.ts";
import { withThreeNodes } from "./three_nodes.ts";

async function readinessOf(operator: Operator, machine: Machine): Promise<string> {
  const { status, reason } = await (await operator.probe(machine, "/readyz")).json();
  return reason ?? status;
}

Deno.test(
  "/readyz waits for a running election, but fails immediately after a long time without a leader",
  heavy,
  () =>
    withThreeNodes(async ({ world, members, leader }, { operator }) => {
      const [probed, other] = [...members].filter((each) => each !== leader) as [Machine, Machine];
      const assertFailsAtOnce = async () => {
        const startMs = world.nowMs;
        assertEquals(await readinessOf(operator, probed), "no_leader");
        assertLess(world.nowMs - startMs, 100);
      };
      for (const { drive } of members) drive.extraMs = 100;
      const stopped = leader!.stop();
      await world.until(() => probed.run!.status!.leaderId === null);
      assertEquals(await readinessOf(operator, probed), "ok");
      await stopped;

      for (const { drive } of members) drive.extraMs = 0;
      await other.stop();
      await world.sleep(5_000);
      await assertFailsAtOnce();

      await probed.stop();
      probed.start();
      await world.sleep(1_000);
      await assertFailsAtOnce();
    }),
);
