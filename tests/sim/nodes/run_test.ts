// Whole nodes under faults and an operator.

import { runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "whole nodes keep their promises, and a seed is one run",
  heavy,
  () => runSeeds("nodes", 1, 2),
);
