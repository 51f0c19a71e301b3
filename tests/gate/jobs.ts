// Divides the checks and tests into jobs, each of which is one process.

import { SUBTASKS } from "../../tools/task/subtasks.ts";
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

/** Folders with long system tests. They start first, in small jobs, so that all cores end together. */
const LONG_FOLDER =
  /^tests\/(?:compat|deploy|docs|process|server\/etcd\/programs|sim|storage|tools|web)\b/;
const FILES_PER_LONG_JOB = 4;

/** The checks of `test:system`: each of them checks most types once more. */
const SLOW_CHECKS = ["snippets", "packages"];

/** Returns the static checks. */
export function checkJobs({ ok, system }: Selection): Job[] {
  return Object.entries(SUBTASKS.check)
    .filter(([name]) => SLOW_CHECKS.includes(name) ? system : ok)
    .map(([name, [, command]]) => ({ name: `check ${name}`, args: command.split(" ") }));
}

/** Returns jobs that run each test file among `paths` once, except those of `tests/long`. */
export function testJobs(paths: Iterable<string>, { test, ok, system }: Selection): Job[] {
  const selected = [...paths].filter((path) => /^tests\/(?!long\/).*_test\.tsx?$/.test(path));
  const filter = test || ok ? [] : ["--filter", SYSTEM_TAG];
  const isQuick = !ok && !system;
  const filesPerJob = isQuick ? FILES_PER_QUICK_JOB : FILES_PER_JOB;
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

/** Divides test files by their folders below `tests/`, and large folders into equal parts. */
export function batchesOf(
  paths: readonly string[],
  { system, filesPerJob = FILES_PER_JOB }: {
    readonly system: boolean;
    readonly filesPerJob?: number;
  },
): Batch[] {
  const longFolderOf = (path: string) => system ? LONG_FOLDER.exec(path)?.[0] : undefined;
  const isLong = (path: string) => longFolderOf(path) !== undefined;
  const folders = Map.groupBy(
    paths.toSorted().sort((a, b) => Number(isLong(b)) - Number(isLong(a))),
    (path) => longFolderOf(path) ?? path.split("/", 2).join("/"),
  );
  return [...folders].flatMap(([folder, all]) => {
    const size = isLong(folder) ? FILES_PER_LONG_JOB : filesPerJob;
    const parts = Map.groupBy(all, (_, index) => index % Math.ceil(all.length / size));
    return Array.from(parts, ([index, files]) => ({
      name: parts.size === 1 ? folder : `${folder} (${index + 1} of ${parts.size})`,
      files,
    }));
  });
}
