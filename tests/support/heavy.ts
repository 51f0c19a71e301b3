// Tests that take more than half a second of CPU time. `deno task test` leaves them to
// `deno task ok`, so that it stays quick. Every other way to run a file includes them.

import { TestOptions } from "./test_options.ts";

/** The environment variable that is 1 if those tests are skipped. */
export const SKIP_HEAVY_TESTS = "SKIP_HEAVY_TESTS";

/** The options of such a test: `Deno.test(name, heavy, fn)`. */
export const heavy: TestOptions = new TestOptions(
  Deno.env.get(SKIP_HEAVY_TESTS) === "1" ? "heavy, run by deno task ok" : null,
);
