// Whole nodes with the state machine of a program.

import { runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "simulated full nodes with a custom state machine violate no invariant",
  heavy,
  () => runSeeds("machine", 1, 2),
);
