// Divides the checks and tests into jobs, each of which is one process.

import { SUBTASKS } from "../../tools/task/subtasks.ts";
import type { Tree } from "../../tools/tidy/tree.ts";
import { SKIP_HEAVY_TESTS } from "../support/heavy.ts";
import { SKIP_SYSTEM_TESTS, SYSTEM_TAG } from "./report.ts";

/** One run of `deno`. */
export interface Job {
  readonly name: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** The command that repeats it, if its own needs files that are gone after the run. */
  readonly repeat?: string;
}

/** The tasks whose jobs run. */
export interface Selection {
  readonly test: boolean;
  readonly ok: boolean;
  readonly system: boolean;
}

/** The test files of one job. */
export interface Batch {
  readonly name: string;
  readonly files: readonly string[];
}

/** The flags of `deno test` in each job. Permissions and unstable features come from deno.json. */
const TEST_FLAGS = ["-P", "--quiet", "--no-check"];

const LOADER = new URL("./load_tests.ts", import.meta.url).href;

/** The files of a job share their modules, which take longer to load than most tests to run. */
const FILES_PER_JOB = 20;
/** Without the heavy tests, loading takes an even larger share. */
const FILES_PER_QUICK_JOB = 40;

/** A test file that imports this module declares system tests. */
const NEEDS = '/support/needs.ts"';

/** The checks of `test:system`: each of them checks most types once more. */
const SLOW_CHECKS = ["snippets", "packages"];

/** Returns the static checks. */
export function checkJobs({ ok, system }: Selection): Job[] {
  return Object.entries(SUBTASKS.check)
    .filter(([name]) => SLOW_CHECKS.includes(name) ? system : ok)
    .map(([name, [, command]]) => ({ name: `check ${name}`, args: command.split(" ") }));
}

/** Returns jobs that run each test file of the tree once, except those of `tests/long`. */
export function testJobs(tree: Tree, { test, ok, system }: Selection): Job[] {
  const selected = new Map(
    [...tree].filter(([path]) => /^tests\/(?!long\/).*_test\.tsx?$/.test(path)),
  );
  const filter = test || ok ? [] : ["--filter", SYSTEM_TAG];
  const isQuick = !ok && !system;
  const filesPerJob = ok ? FILES_PER_JOB : FILES_PER_QUICK_JOB;
  return batchesOf(selected, { system, filesPerJob }).map(({ name, files }) => ({
    name,
    args: ["test", ...TEST_FLAGS, ...filter, LOADER],
    env: {
      TEST_FILES: files.join(","),
      [SKIP_HEAVY_TESTS]: isQuick ? "1" : "0",
      [SKIP_SYSTEM_TESTS]: system ? "0" : "1",
    },
  }));
}

/**
 * Divides test files by their folders below `tests/`, and large folders into equal parts. If system
 * tests run, each file that declares some is a job of its own, and so has a time of its own.
 */
export function batchesOf(
  tree: Tree,
  { system, filesPerJob = FILES_PER_JOB }: {
    readonly system: boolean;
    readonly filesPerJob?: number;
  },
): Batch[] {
  const groups = Map.groupBy(
    [...tree.keys()].sort(),
    (path) => system && tree.get(path)!.includes(NEEDS) ? path : path.split("/", 2).join("/"),
  );
  return [...groups].flatMap(([name, all]) => {
    const parts = Map.groupBy(all, (_, index) => index % Math.ceil(all.length / filesPerJob));
    return Array.from(parts, ([index, files]) => ({
      name: parts.size === 1 ? name : `${name} (${index + 1} of ${parts.size})`,
      files,
    }));
  });
}
