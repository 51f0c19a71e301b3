// Whole nodes under faults and an operator.

import { slow } from "../../support/needs.ts";
import { runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

heavy.test("whole nodes keep their promises, and a seed is one run", () => runSeeds("nodes", 1, 4));

slow.test("whole nodes keep their promises in further seeds", () => runSeeds("nodes", 5, 26));
