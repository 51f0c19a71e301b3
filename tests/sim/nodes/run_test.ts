// Whole nodes under faults and an operator.

import { runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

heavy.test("whole nodes keep their promises, and a seed is one run", () => runSeeds("nodes", 1, 2));
