import { runSeeds } from "./run_seeds.ts";
import { heavy } from "../../support/heavy.ts";

heavy.test("whole nodes serve while their disks and links stay slow", () =>
  runSeeds("liveness", 1, 2));
