// Divides the checks and tests into jobs, each of which is one process.

import { SUBTASKS } from "../../tools/task/subtasks.ts";
import type { Tree } from "../../tools/tidy/tree.ts";
import { SKIP_HEAVY_TESTS } from "../support/heavy.ts";
import { batchesOf } from "./batches.ts";
import { SKIP_SYSTEM_TESTS, SYSTEM_TAG } from "./report.ts";

/** One run of `deno`. */
export interface Job {
  readonly name: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Whether it runs only quick and heavy tests, so that a hang can be recognized sooner. */
  readonly hasShortTests?: boolean;
}

/** The tasks whose jobs run. */
export interface Selection {
  readonly test: boolean;
  readonly ok: boolean;
  readonly system: boolean;
}

/**
 * The flags of `deno test` in each job. Permissions and unstable features come from deno.json. `--quiet`
 * would hide the reasons for skipping tests.
 */
const TEST_FLAGS = ["-P", "--no-check"];

/** Quick tests end before the top tier of V8's compiler pays off, and much of their work is garbage. */
const QUICK_FLAGS = ["--v8-flags=--no-turbofan,--min-semi-space-size=32,--max-semi-space-size=32"];

const LOADER = new URL("./load_tests.ts", import.meta.url).href;

/** The checks of `test:system`: each of them checks most types once more. */
const SLOW_CHECKS = ["snippets", "packages"];

/** Returns the static checks. */
export function checkJobs({ ok, system }: Selection): Job[] {
  return Object.entries(SUBTASKS.check)
    .filter(([name]) => SLOW_CHECKS.includes(name) ? system : ok)
    .map(([name, [, command]]) => ({ name: `check ${name}`, args: command.split(" ") }));
}

/** Returns jobs that run each test file of the tree once, except those of `tests/before_release`. */
export function testJobs(tree: Tree, { test, ok, system }: Selection): Job[] {
  const selected = new Map(
    [...tree].filter(([path]) => /^tests\/(?!before_release\/).*_test\.tsx?$/.test(path)),
  );
  const filter = test || ok ? [] : ["--filter", SYSTEM_TAG];
  const isQuick = !ok && !system;
  // The fewer tests of a file run, the larger is the share of loading.
  const partsPerJob = ok ? 1 : test ? 3 : 4;
  return batchesOf(selected, { system, partsPerJob, mergesSmallFolders: isQuick }).map((
    { name, files },
  ) => ({
    name,
    args: ["test", ...TEST_FLAGS, ...isQuick ? QUICK_FLAGS : [], ...filter, LOADER],
    hasShortTests: !system,
    env: {
      TEST_FILES: files.join(","),
      [SKIP_HEAVY_TESTS]: isQuick ? "1" : "0",
      [SKIP_SYSTEM_TESTS]: system ? "0" : "1",
    },
  }));
}
