// More seeds than the gate runs, by the same rules; `deno task sim` runs any number of them.

import { assertEquals } from "@std/assert";
import { runSeeds } from "../support/sim/run_seeds.ts";

Deno.test("no invariant is broken in seeds 101 to 300", async () => {
  assertEquals(await runSeeds(101, 200), []);
});
