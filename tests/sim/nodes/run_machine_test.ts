// Whole nodes with the state machine of a program.

import { runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "the nodes of a program's own machine keep their promises",
  heavy,
  () => runSeeds("machine", 1, 2),
);
