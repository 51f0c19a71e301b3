// Whole nodes under faults and an operator.

import { runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "simulated full nodes violate no invariant, and the same seed reproduces the same run",
  heavy,
  () => runSeeds("nodes", 1, 2),
);
