// The jobs that run the tests of a release against a product, and check their types.

import { fileURLToPath } from "node:url";
import { batchesOf } from "../../gate/batches.ts";
import type { Job } from "../../gate/jobs.ts";
import { SKIP_SYSTEM_TESTS } from "../../gate/report.ts";
import { differencesIn, typeErrorsIn } from "./differences.ts";
import { pathIn } from "./moves.ts";
import type { Plan } from "./plan.ts";
import type { OldTest } from "./selection.ts";
import type { Release } from "./releases.ts";
import { type Checkout, workspaceOf, writeWorkspace } from "./workspace.ts";

/** The product may be an earlier commit, whose deno.json grants tests nothing. */
const TEST_FLAGS = ["-A", "--unstable-kv", "--no-check"];

/** Only some of a folder's files are selected. */
const PARTS_PER_JOB = 3;

const LOADER = fileURLToPath(new URL("./load_tests.ts", import.meta.url));
const TYPE_CHECK = fileURLToPath(new URL("./check_types.ts", import.meta.url));

/** The product that the old tests judge, and the plan of those that run. */
export interface OldTestOptions {
  readonly product: Checkout;
  readonly plan: Plan;
}

/** The jobs of a release. */
export interface OldTestJobs {
  /** Checks the types of the test files that run, and of the release's examples. */
  readonly typeCheck: Job;
  readonly tests: readonly Job[];
}

/** Writes a workspace beside the directory of a release, and returns the jobs that run there. */
export function oldTestJobs(release: Release, { product, plan }: OldTestOptions): OldTestJobs {
  const cwd = workspaceOf(release.directory);
  writeWorkspace(cwd, { product, release, borrowed: release.borrowed });
  const { all = [], quick = [] } = Object.groupBy(release.tests, (test) => plan(test, release));
  const tests = [
    ...testJobsOf(release, all, { system: true }),
    ...testJobsOf(release, quick, { system: false }),
  ];
  return {
    typeCheck: { ...typeCheckOf(release, [...all, ...quick]), cwd },
    tests: tests.map((job) => ({ ...job, cwd })),
  };
}

function testJobsOf(
  { commit, tree }: Release,
  tests: readonly OldTest[],
  { system }: { readonly system: boolean },
): Job[] {
  const command = `deno task test:releases --release ${commit}${system ? "" : " --quick"}`;
  const selected = new Map(tests.map(({ path }) => [path, tree.get(path)!]));
  return batchesOf(selected, { system, partsPerJob: PARTS_PER_JOB }).map(({ name, files }) => ({
    name: `${commit}${system ? "" : " quick"} ${name}`,
    args: ["test", ...TEST_FLAGS, "--config=deno.json", LOADER],
    env: {
      RELEASE_LOADER: pathIn(tree, "tests/gate/load_tests.ts"),
      TEST_FILES: files.join(","),
      MAY_DIFFER: JSON.stringify(files.map((path) => differencesIn(`${commit}:${path}`))),
      [SKIP_SYSTEM_TESTS]: system ? "0" : "1",
    },
    repeat: `${command} --no-check ${files.join(" ")}`,
  }));
}

function typeCheckOf({ commit, tree }: Release, tests: readonly OldTest[]): Job {
  const examples = [...tree.keys()].filter((path) => /^examples\/.*\.ts$/.test(path));
  const expected = [...new Set(tests.flatMap(({ sources }) => sources))]
    .flatMap((path) => typeErrorsIn(`${commit}:${path}`).map((place) => `${path}:${place}`));
  return {
    name: `${commit} types`,
    args: ["run", "-Aq", TYPE_CHECK, ...examples, ...tests.map(({ path }) => path)],
    env: { EXPECTED_ERRORS: JSON.stringify(expected) },
    repeat: `deno task test:releases --release ${commit} --no-run`,
  };
}
