// More seeds than the gate runs, by the same rules; `deno task sim` runs any number of them.

import { assertEquals } from "@std/assert";
import { runSeeds as runNodeSeeds } from "../sim/nodes/run_seeds.ts";
import { runSeeds } from "../support/sim/run_seeds.ts";

Deno.test("the cluster simulation violates no invariant with seeds 101 to 300", async () => {
  assertEquals(await runSeeds(101, 200), []);
});

for (const simulator of ["nodes", "machine", "liveness"] as const) {
  Deno.test(`no invariant is broken in seeds 1 to 60 of the simulator "${simulator}"`, () =>
    runNodeSeeds(simulator, 1, 60));
}
