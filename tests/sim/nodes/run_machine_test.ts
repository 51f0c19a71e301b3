// Whole nodes with the state machine of a program.

import { runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

heavy.test("the nodes of a program's own machine keep their promises", () =>
  runSeeds("machine", 1, 2));
