// Whole nodes under faults and an operator.

import { runNodeSeeds } from "../../support/run_node_seeds.ts";
import { slow } from "../../support/needs.ts";

Deno.test("whole nodes keep their promises, and a seed is one run", () => runNodeSeeds(1, 10));

slow.test("whole nodes keep their promises in further seeds", () => runNodeSeeds(11, 60));
