// Runs the jobs of `deno task test`, `deno task ok` and `deno task test:system`, or of several of them.

import { pathToFileURL } from "node:url";
import { checkJobs, type Job, testJobs } from "./jobs.ts";
import { bundleNodes } from "./node_bundle.ts";
import { Runner } from "./runner.ts";
import { RUNTIME_TESTS, whyNoRuntimeTests } from "./runtime_faults.ts";
import { readTimes, timesFileOf, writeTimes } from "./times.ts";
import { CHECKOUT } from "../support/harness/checkout.ts";
import { BEFORE_RELEASE } from "../support/needs.ts";
import { SUBTASKS } from "../../tools/task/subtasks.ts";
import { readTree, type Tree } from "../../tools/tidy/tree.ts";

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
const isQuick = !selection.ok && !selection.system;
const runner = new Runner({
  requiresInstalled: has("--require-installed"),
  // A job of quick tests waits for more than half of its time.
  ...isQuick && { spareSlots: 4 },
});

if (isQuick) console.log("Leaving the static checks and the heavy tests to deno task ok");
const jobs = [
  ...checksForThisRun(),
  ...testJobs(filesForThisDeno(), selection),
];
const timesFile = timesFileOf(selection);
{
  // Other runs start their nodes from the source, so that both forms of the program are tested.
  const usesBundle = selection.system && !selection.ok && BEFORE_RELEASE.whyMissing !== null;
  using _bundle = usesBundle ? await bundleNodes() : null;
  if (has("--measure")) writeTimes(timesFile, await runner.measure(jobs));
  else await runner.run(jobs, readTimes(timesFile));
}
// These tests need idle cores.
if (has("test:endurance")) {
  for (const name of ["endurance", "leaks"] as const) {
    await runner.run([{ name, args: SUBTASKS.stress[name][1].split(" ") }]);
  }
}
// The pipes of a hung job may still be open, and would keep this process alive.
Deno.exit(runner.finish());

function checksForThisRun(): Job[] {
  const checks = checkJobs(selection);
  const dryRun = checks.find(({ name }) => name === "check packages");
  const reason = BEFORE_RELEASE.whyMissing;
  if (dryRun === undefined || reason === null) return checks;
  runner.skip(dryRun.name, reason);
  return checks.filter((check) => check !== dryRun);
}

function filesForThisDeno(): Tree {
  const tree = readTree(pathToFileURL(CHECKOUT));
  const reason = whyNoRuntimeTests(Deno.version.deno, {
    isStrict: has("--require-installed"),
    os: Deno.build.os,
  });
  if (reason === null) return tree;
  runner.skip(RUNTIME_TESTS, reason);
  return new Map([...tree].filter(([path]) => !path.startsWith(RUNTIME_TESTS)));
}
