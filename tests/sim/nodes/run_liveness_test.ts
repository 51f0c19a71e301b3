import { slow } from "../../support/needs.ts";
import { runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

heavy.test("whole nodes serve while their disks and links stay slow", () =>
  runSeeds("liveness", 1, 2));

slow.test("they serve in further seeds", () => runSeeds("liveness", 3, 50));
