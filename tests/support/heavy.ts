// Tests that take more than half a second of CPU time. `deno task test` leaves them to
// `deno task ok`, so that it stays quick. Every other way to run a file includes them.

/** The environment variable that is 1 if those tests are skipped. */
export const SKIP_HEAVY_TESTS = "SKIP_HEAVY_TESTS";

type Register = (name: string, fn: (t: Deno.TestContext) => void | Promise<void>) => void;

const skip: Register = (name, fn) =>
  Deno.test({ name: `${name} (skipped: heavy, run by deno task ok)`, ignore: true, fn });

/** Registers such a test: `heavy.test(name, fn)`. */
export const heavy: { readonly test: Register } = {
  // Deno reports a failure at the caller of `Deno.test`, so a wrapper would hide the test's file.
  test: Deno.env.get(SKIP_HEAVY_TESTS) === "1" ? skip : Deno.test,
};
