// Tests that take more than half a second of CPU time. `deno task test` leaves them to
// `deno task ok`, so that it stays quick. Every other way to run a file includes them.

/** The environment variable that is 1 if those tests are skipped. */
export const SKIP_HEAVY_TESTS = "SKIP_HEAVY_TESTS";

const ignore = Deno.env.get(SKIP_HEAVY_TESTS) === "1";
const note = ignore ? " (skipped: heavy, run by deno task ok)" : "";

/** Registers such a test: `heavy.test(name, fn)`. */
export const heavy = {
  test(name: string, fn: (t: Deno.TestContext) => void | Promise<void>): void {
    Deno.test({ name: name + note, ignore, fn });
  },
};
