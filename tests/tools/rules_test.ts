import { assertEquals } from "@std/assert";
import { ruleProblems } from "../../tools/tidy/rules.ts";

const RULES = "core/raft/RULES.md";

/** Two rules with files and tests; returns the problems once some files have other texts. */
function problemsWith(changed: Record<string, string> = {}): string[] {
  const files = {
    [RULES]: [
      "# Rules",
      "- **E-1** One vote",
      "  a term. Why: two leaders. Source: §5.2; RaftKV. Files: `core/vote.ts`,",
      "  `core/disk.ts`.",
      "",
      "## More",
      "",
      "- **R-12** No gap. Source: §5.3. Files: `core/log.ts`.",
      "",
      "Some last words about `core/nothing.ts`.",
    ].join("\n"),
    "core/vote.ts": "",
    "core/disk.ts": "",
    "core/log.ts": "",
    "tests/vote_test.ts": "Deno.test();\n  // [R-12] [E-1]\nDeno.test();",
    ...changed,
  };
  return ruleProblems(new Map(Object.entries(files))).map(({ path, message }) =>
    `${path}: ${message}`
  );
}

/** Returns the problems of a document with this single rule, which a test names. */
function problemsOf(rule: string): string[] {
  return problemsWith({ [RULES]: rule, "tests/vote_test.ts": "// [E-1]" });
}

Deno.test("the RULES.md check accepts rules that have a source, a reason, files and tests", () => {
  assertEquals(problemsWith(), []);
});

Deno.test("the RULES.md check reports a rule that no test cites", () => {
  assertEquals(problemsWith({ "tests/vote_test.ts": "// [E-1]\n" }), [
    `${RULES}: R-12 has no test`,
  ]);
});

Deno.test("a rule id in a scenario file's header comment counts as a test of that rule", () => {
  const tests = {
    "tests/vote_test.ts": "// [E-1]\n",
    "tests/testdata/gap.txt": "# A gap.\n# [R-12]\n",
  };
  assertEquals(problemsWith(tests), []);
});

Deno.test("the RULES.md check reports a test that cites an unknown rule", () => {
  assertEquals(problemsWith({ "tests/other_test.ts": "// [R-13]\n" }), [
    "tests/other_test.ts: There is no rule R-13",
  ]);
});

Deno.test("the RULES.md check reports a rule that lists no file or a missing file", () => {
  assertEquals(problemsOf("- **E-1** One. Source: §5.2. Files: `core/gone.ts`."), [
    `${RULES}: E-1 names a file that does not exist: core/gone.ts`,
  ]);
  assertEquals(problemsOf("- **E-1** One. Source: §5.2."), [`${RULES}: E-1 names no file`]);
});

Deno.test("the RULES.md check reports a rule without a source, or one that departs from the Raft paper without a reason", () => {
  assertEquals(problemsOf("- **E-1** One. Files: `core/vote.ts`."), [
    `${RULES}: E-1 has no source`,
  ]);
  assertEquals(problemsOf("- **E-1** One. Source: §5.2; RaftKV. Files: `core/vote.ts`."), [
    `${RULES}: E-1 leaves the paper without a reason`,
  ]);
});

Deno.test("the RULES.md check reports a duplicate rule id", () => {
  const rule = "- **E-1** One. Source: §5.2. Files: `core/vote.ts`.\n";
  assertEquals(problemsOf(rule + rule), [`${RULES}: E-1 stands twice`]);
});

Deno.test("the RULES.md check ignores rule ids in prose, in production code and under tests/tools", () => {
  const files = { "core/log.ts": "// [Z-1]\n", "tests/tools/a_test.ts": "// [Z-2]\n" };
  assertEquals(problemsWith({ ...files, "tests/b_test.ts": "// see [Z-3] there\n" }), []);
});

Deno.test("the RULES.md check reports a missing RULES.md", () => {
  assertEquals(ruleProblems(new Map()).length, 1);
});
