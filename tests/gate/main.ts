// Runs the jobs of `deno task test`, `deno task ok` and `deno task test:system`, or of several of them.

import { checkJobs, type Job, testJobs } from "./jobs.ts";
import { Runner } from "./runner.ts";
import { RUNTIME_TESTS, whyNoRuntimeTests } from "./runtime_faults.ts";
import { readTimes, timesFileOf, writeTimes } from "./times.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { TemporaryDirectory } from "../support/harness/temporary_directory.ts";
import { BEFORE_RELEASE } from "../support/needs.ts";
import { SUBTASKS } from "../../tools/task/subtasks.ts";
import type { Tree } from "../../tools/tidy/tree.ts";
import { oldTestJobs } from "../compat/old_tests/jobs.ts";
import { unlessCoveredBy } from "../compat/old_tests/plan.ts";
import { unpackNewestRelease, whyNoReleases } from "../compat/old_tests/releases.ts";
import { readCheckout } from "../compat/old_tests/workspace.ts";

const WORDS = ["test", "ok", "test:system", "test:endurance", "--require-installed", "--measure"];

if (!Deno.args.every((arg) => WORDS.includes(arg))) {
  console.error(
    "Usage: deno task test [ok] [test:system] [test:endurance] [--require-installed] [--measure]",
  );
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
const jobs = [
  ...checksForThisRun(),
  ...testJobs(filesForThisDeno(), selection),
  ...selection.system ? jobsOfLastRelease() : [],
];
const timesFile = timesFileOf(selection);
if (has("--measure")) writeTimes(timesFile, await runner.measure(jobs));
else await runner.run(jobs, readTimes(timesFile));
// These tests need idle cores.
if (has("test:endurance")) {
  for (const name of ["endurance", "lasting"] as const) {
    await runner.run([{ name, args: SUBTASKS.stress[name][1].split(" ") }]);
  }
}
Deno.exitCode = runner.finish();

function checksForThisRun(): Job[] {
  const checks = checkJobs(selection);
  const dryRun = checks.find(({ name }) => name === "check packages");
  const reason = BEFORE_RELEASE.whyMissing;
  if (dryRun === undefined || reason === null) return checks;
  runner.skip(dryRun.name, reason);
  return checks.filter((check) => check !== dryRun);
}

function filesForThisDeno(): Tree {
  const reason = whyNoRuntimeTests(Deno.version.deno, {
    isStrict: has("--require-installed"),
    os: Deno.build.os,
  });
  if (reason === null) return product.tree;
  runner.skip(RUNTIME_TESTS, reason);
  return new Map([...product.tree].filter(([path]) => !path.startsWith(RUNTIME_TESTS)));
}

function jobsOfLastRelease(): Job[] {
  const reason = whyNoReleases();
  if (reason !== null) {
    runner.skip("the tests of the last release", reason);
    return [];
  }
  const plan = unlessCoveredBy(product.tree);
  const release = unpackNewestRelease(scratch.path);
  const { typeCheck, tests } = oldTestJobs(release, { product, plan });
  return [typeCheck, ...tests];
}
