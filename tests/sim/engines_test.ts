// The simulator computes without the functions in which engines differ.
// tests/web/playground/browser_test.ts compares the digests of seeds between Deno and a browser.

import { assertAlmostEquals } from "@std/assert";
import { portableExp, portableNaturalLog } from "../../sim/clock/chance.ts";

Deno.test("the simulator's own log and exp functions match Math.log and Math.exp to about 13 digits", () => {
  for (let value = 1e-16; value < 1e6; value *= 1.37) {
    assertAlmostEquals(portableNaturalLog(value) / Math.log(value), 1, 1e-14);
  }
  for (let value = 0; value < 12; value += 0.13) {
    assertAlmostEquals(portableExp(value) / Math.exp(value), 1, 1e-13);
  }
});
