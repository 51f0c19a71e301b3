// Runs the jobs of `deno task test`, `deno task ok` and `deno task test:system`, or of several of them.

import { checkJobs, type Job, testJobs } from "./jobs.ts";
import { Runner } from "./runner.ts";
import { RUNTIME_TESTS, whyNoRuntimeTests } from "./runtime_faults.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { SUBTASKS } from "../../tools/task/subtasks.ts";
import { oldTestJobs } from "../compat/old_tests/jobs.ts";
import { unlessCoveredBy } from "../compat/old_tests/plan.ts";
import { unpackLastReleases, whyNoReleases } from "../compat/old_tests/releases.ts";
import { readCheckout } from "../compat/old_tests/workspace.ts";

const WORDS = ["test", "ok", "test:system", "test:endurance", "--require-installed"];

if (!Deno.args.every((arg) => WORDS.includes(arg))) {
  console.error("Usage: deno task test [ok] [test:system] [test:endurance] [--require-installed]");
  console.error("To run the tests of one file or folder: deno task test:only PATH");
  Deno.exit(2);
}

const has = (word: string) => Deno.args.includes(word);
const selection = { test: has("test"), ok: has("ok"), system: has("test:system") };
const product = readCheckout(CHECKOUT);
const runner = new Runner({ requiresInstalled: has("--require-installed") });
using scratch = new TemporaryDirectory();

if (!selection.ok && !selection.system) {
  console.log("Leaving the static checks and the heavy tests to deno task ok");
}
await runner.run([
  ...checkJobs(selection),
  ...testJobs(pathsForThisDeno(), selection),
  ...selection.system ? jobsOfLastReleases() : [],
]);
// These tests need idle cores.
if (has("test:endurance")) {
  for (const name of ["endurance", "lasting"] as const) {
    await runner.run([{ name, args: SUBTASKS.stress[name][1].split(" ") }]);
  }
}
Deno.exitCode = runner.finish();

function pathsForThisDeno(): Iterable<string> {
  const reason = whyNoRuntimeTests(Deno.version.deno, {
    isStrict: has("--require-installed"),
    os: Deno.build.os,
  });
  if (reason === null) return product.tree.keys();
  runner.skip(RUNTIME_TESTS, reason);
  return product.tree.keys().filter((path) => !path.startsWith(RUNTIME_TESTS));
}

function jobsOfLastReleases(): Job[] {
  const reason = whyNoReleases();
  if (reason !== null) {
    runner.skip("the tests of the last releases", reason);
    return [];
  }
  const plan = unlessCoveredBy(product.tree);
  // The newer release has the longer jobs, so it starts first.
  return unpackLastReleases(scratch.path).toReversed().flatMap((release) => {
    const { typeCheck, tests } = oldTestJobs(release, { product, plan });
    return [typeCheck, ...tests];
  });
}
