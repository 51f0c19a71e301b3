// Divides the checks and tests into jobs, each of which is one process.

import { dirname } from "node:path/posix";
import { SUBTASKS } from "../task/subtasks.ts";
import { SKIP_SYSTEM_TESTS, SYSTEM_TAG } from "./report.ts";

/** One run of `deno`. */
export interface Job {
  readonly name: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** The tasks whose jobs run. */
export interface Selection {
  readonly test: boolean;
  readonly system: boolean;
}

const LOADER = new URL("./load_tests.ts", import.meta.url).href;

/** The files of a job share their modules, which take longer to load than most tests to run. */
const FILES_PER_JOB = 12;

/** Folders with long tests. They start first, in small jobs, so that all cores finish together. */
const LONG_FOLDER =
  /^tests\/(?:compat|deploy|docs|process|server\/etcd\/programs|sim|storage|tools|web)\b/;
const FILES_PER_LONG_JOB = 4;

/** The checks of `test:system`: each of them checks most types once more. */
const SLOW_CHECKS = ["snippets", "packages"];

/** Returns the static checks. */
export function checkJobs({ test, system }: Selection): Job[] {
  return Object.entries(SUBTASKS.check)
    .filter(([name]) => SLOW_CHECKS.includes(name) ? system : test)
    .map(([name, [, command]]) => ({ name: `check ${name}`, args: command.split(" ") }));
}

/** Returns jobs that run each test file among `paths` once, except those of `tests/long`. */
export function testJobs(paths: Iterable<string>, { test, system }: Selection): Job[] {
  const files = [...paths].filter((path) => /^tests\/(?!long\/).*_test\.tsx?$/.test(path)).sort()
    .sort((a, b) => Number(LONG_FOLDER.test(b)) - Number(LONG_FOLDER.test(a)));
  const flags = ["-Aq", "--unstable-kv", "--no-check", ...test ? [] : ["--filter", SYSTEM_TAG]];
  return [...Map.groupBy(files, dirname)].flatMap(([folder, all]) => {
    const size = LONG_FOLDER.test(folder) ? FILES_PER_LONG_JOB : FILES_PER_JOB;
    const parts = Map.groupBy(all, (_, index) => index % Math.ceil(all.length / size));
    return Array.from(parts, ([index, part]) => ({
      name: parts.size === 1 ? folder : `${folder} (${index + 1} of ${parts.size})`,
      args: ["test", ...flags, LOADER],
      env: { TEST_FILES: part.join(","), [SKIP_SYSTEM_TESTS]: system ? "0" : "1" },
    }));
  });
}
