// The fault that stops a node while it saves a snapshot.

import { assert } from "@std/assert";
import { FAULTS } from "../../../sim/nodes/faults.ts";
import { heavy } from "../../support/heavy.ts";
import { withThreeNodes } from "./three_nodes.ts";

Deno.test(
  "the fault stop-saving makes a node abandon its snapshot, and the node starts again",
  heavy,
  () =>
    withThreeNodes(async (site) => {
      const { world } = site;
      const machine = [...site.members].find((each) => each !== site.leader)!;
      const fault = FAULTS.find(({ name }) => name === "stop-saving")!;
      const prng = world.prngFor("stops");
      const hasAbandoned = () => world.marks.count("a stopping node abandons its snapshot") > 0;
      for (let count = 0; count < 10 && !hasAbandoned(); count++) {
        await fault.cause(site, { machine, durationMs: 1_000, prng });
        assert(await world.until(() => typeof machine.run?.status?.leaderId === "string", 60_000));
      }
      assert(hasAbandoned());
    }),
);
