// Runs the tests of the last two releases alone: `deno task test:releases`.

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "@std/cli/parse-args";
import { Runner } from "../../gate/runner.ts";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { usageError } from "../../../tools/usage_error.ts";
import { unpackRelease } from "../release.ts";
import { oldTestJobs } from "./jobs.ts";
import type { Plan } from "./plan.ts";
import { LAST_RELEASES, unpackLastReleases } from "./releases.ts";
import { type Checkout, readCheckout } from "./workspace.ts";

const TASK = "test:releases";
const HELP = `deno task ${TASK} [FLAGS] [PATH…]

Runs the tests of ${LAST_RELEASES.join(" and ")}, or those whose paths begin with a PATH.

--release COMMIT   only the tests of this release
--against PRODUCT  a commit or a directory to test in place of the working tree
--quick            leave out the system tests
--no-check         do not check the types
--no-run           only check the types`;

const flags = parseArgs(Deno.args, {
  string: ["release", "against"],
  boolean: ["quick", "check", "run", "help"],
  negatable: ["check", "run"],
  default: { check: true, run: true },
  unknown: (arg) => !arg.startsWith("-") || usageError(TASK, `Cannot use the flag: ${arg}`),
});
if (flags.help) console.log(HELP);
else Deno.exitCode = await runTests() ?? usageError(TASK, "Cannot find a selected test to run");

/** Returns the exit code, or null if there is nothing to run. */
async function runTests(): Promise<number | null> {
  using directory = new TemporaryDirectory();
  const prefixes = flags._.length === 0 ? [""] : flags._.map(String);
  const plan: Plan = ({ path }) => {
    if (!prefixes.some((prefix) => path.startsWith(prefix))) return "none";
    return flags.quick ? "quick" : "all";
  };
  const product = readProduct(flags.against ?? CHECKOUT, `${directory.path}/product`);
  const jobs = unpackLastReleases(directory.path)
    .filter(({ commit }) => flags.release === undefined || flags.release === commit)
    .map((release) => oldTestJobs(release, { product, plan }))
    .filter(({ tests }) => tests.length > 0)
    .flatMap((
      { typeCheck, tests },
    ) => [...flags.check ? [typeCheck] : [], ...flags.run ? tests : []]);
  if (jobs.length === 0) return null;
  const runner = new Runner({ requiresInstalled: false });
  await runner.run(jobs);
  return runner.finish();
}

/** Reads a directory, or a commit after unpacking it into `scratch`. */
function readProduct(source: string, scratch: string): Checkout {
  if (existsSync(source)) return readCheckout(resolve(source));
  unpackRelease(source, scratch);
  return readCheckout(scratch);
}
