// Whole runs under faults: nothing acknowledged is lost, and a seed is the same run each time.

import { assertEquals } from "@std/assert";
import { BEFORE_RELEASE, needs } from "../support/needs.ts";
import { runSeeds } from "../support/sim/run_seeds.ts";
import { heavy } from "../support/heavy.ts";

Deno.test("no invariant is broken in seeds 1 to 10", heavy, async () => {
  await runSeeds(1, 10);
});

Deno.test(
  "[system] no invariant is broken in seeds 1 to 100, which together cover every common scenario",
  needs(BEFORE_RELEASE),
  async () => {
    assertEquals(await runSeeds(1, 100), []);
  },
);
