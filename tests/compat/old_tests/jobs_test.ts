// The old tests must notice a broken product, and the list of differences must hide nothing else.

import { assertEquals, assertNotEquals, assertStringIncludes } from "@std/assert";
import type { Job } from "../../gate/jobs.ts";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { run, runOrThrow } from "../../../tools/run.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { BEFORE_RELEASE, needs } from "../../support/needs.ts";
import { historyOf } from "../release.ts";
import { oldTestJobs } from "./jobs.ts";
import { LAST_RELEASES, unpackLastReleases, unpackNewestRelease } from "./releases.ts";
import { borrowedModulesOf, comesFromRelease, selectTests } from "./selection.ts";
import { readCheckout } from "./workspace.ts";

const NEEDS = needs(...LAST_RELEASES.map(historyOf));

Deno.test(
  "[system] the number of test files selected from each earlier release matches the recorded count",
  NEEDS,
  () => {
    using directory = new TemporaryDirectory();
    const releases = unpackLastReleases(directory.path);
    const counts = releases.map(({ commit, tests }) => [commit, tests.length]);
    assertEquals(counts, [["0a7fc4dc", 253], ["7152ec6f", 258]]);
    const { tree, tests } = releases.at(-1)!;
    const alone = selectTests(tree, new Set(borrowedModulesOf(tree)));
    assertEquals(alone, tests, "the gate, which unpacks only the newest release, selects the same");
  },
);

Deno.test(
  "[system] an earlier release's tests run against the current source, and fail when it is broken",
  NEEDS,
  async (t) => {
    using directory = new TemporaryDirectory();
    const last = unpackNewestRelease(directory.path);
    // The examples would bring all packages into the type check.
    const tree = new Map([...last.tree].filter(([path]) => !path.startsWith("examples/")));
    const product = readCheckout(CHECKOUT);
    const { typeCheck, tests: [job] } = oldTestJobs({ ...last, tree }, {
      product,
      plan: ({ path }) => path === "tests/core/random_test.ts" ? "quick" : "none",
    });
    const cwd = typeCheck.cwd!;

    await t.step(
      "the workspace has the current source and the earlier release's tests",
      async () => {
        const found = readCheckout(cwd).tree;
        const differing = (expected: typeof found, folders: RegExp) =>
          [...found.keys()].filter((path) =>
            folders.test(path) && found.get(path) !== expected.get(path)
          );
        assertEquals(
          differing(product.tree, /^(?:cli|client|core|server|sim|storage|transport)\/.*\.ts$/),
          [],
        );
        // The others are today's fakes.
        assertEquals(differing(last.tree, /^(?:tests|tools)\//).filter(comesFromRelease), []);
        for (const { args, env = {} } of [job!, typeCheck]) {
          await runOrThrow(Deno.execPath(), args, { cwd, env });
        }
      },
    );

    await t.step(
      "an allowed difference that matches no test or type error fails the job",
      async () => {
        assertStringIncludes(
          await failureOf(job!, { MAY_DIFFER: '[["no such test"]]' }),
          "no such test",
        );
        assertStringIncludes(
          await failureOf(typeCheck, { EXPECTED_ERRORS: '["a.ts:1:1"]' }),
          "a.ts:1:1",
        );
      },
    );

    await t.step("a removed export fails the tests and the type check", async () => {
      const text = product.tree.get("core/random.ts")!;
      Deno.writeTextFileSync(
        `${cwd}/core/random.ts`,
        text.replace("export function pcg32", "function pcg32"),
      );
      for (const each of [job!, typeCheck]) assertStringIncludes(await failureOf(each), "pcg32");
    });

    await t.step("a removed module fails the type check", async () => {
      Deno.removeSync(`${cwd}/core/random.ts`);
      assertStringIncludes(await failureOf(typeCheck), "core/random.ts");
    });
  },
);

Deno.test(
  "[system] the old-test runner works when the working tree is treated as a release",
  needs(BEFORE_RELEASE),
  async () => {
    using directory = new TemporaryDirectory();
    const product = readCheckout(CHECKOUT);
    const link = `${directory.path}/next`;
    Deno.symlinkSync(CHECKOUT, link);
    const borrowed = new Set(borrowedModulesOf(product.tree));
    const tests = selectTests(product.tree, borrowed);
    const { args, cwd, env = {} } = oldTestJobs(
      { ...product, directory: link, commit: "next", borrowed, tests },
      { product, plan: ({ path }) => path === "tests/server/documents_test.ts" ? "quick" : "none" },
    ).tests[0]!;
    await runOrThrow(Deno.execPath(), args, { cwd: cwd!, env });
  },
);

/** Runs a job that must fail, and returns its output. */
async function failureOf(job: Job, variables: Job["env"] = {}): Promise<string> {
  const options = { cwd: job.cwd!, env: { ...job.env, ...variables } };
  const { code, stdout, stderr } = await run(Deno.execPath(), job.args, options);
  assertNotEquals(code, 0);
  return stdout + stderr;
}
