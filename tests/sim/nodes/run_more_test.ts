// The seeds after those of run_test.ts.

import { slow } from "../../support/needs.ts";
import { runSeeds } from "./run_seeds.ts";

slow.test("whole nodes keep their promises in yet more seeds", () => runSeeds("nodes", 31, 30));
