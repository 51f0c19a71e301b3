// Every regular expression of the product takes linear time. None is exempt: which text comes from
// outside changes with the callers.

import { assert, assertEquals } from "@std/assert";
import { walkSync } from "@std/fs/walk";
import { MEMBERS, ROOT } from "../../tools/lint/source_file.ts";
import { requireLargePackage } from "../support/harness/large_package.ts";
import { slow } from "../support/needs.ts";
import { heavy } from "../support/heavy.ts";

// The build for browsers starts no programs.
const { checkSync } = requireLargePackage("recheck@4.6.2", "lib/browser.js");

/**
 * Limits steps instead of time, so that a busy machine gets the same verdict. An automaton decides about
 * short expressions. Long ones, and those with lookarounds, are tried with generated attacks.
 */
const LIMITS = {
  timeout: 120_000,
  attackTimeout: null,
  incubationTimeout: null,
  seedingTimeout: null,
  randomSeed: 1,
  attackLimit: 3_000_000,
  maxAttackStringSize: 20_000,
  maxPatternSize: 30,
  maxNFASize: 1_000,
  maxIteration: 1,
  maxInitialGenerationSize: 50,
  maxGeneStringSize: 1_000,
};

/** The complexity of each expression that was checked; null if it is linear. */
const verdicts = new Map<string, string | null>();

function verdictOf({ pattern, flags }: Deno.lint.RegExpLiteral["regex"]): string | null {
  const result = checkSync(pattern, flags, LIMITS);
  if (result.status === "safe") return null;
  return result.status === "vulnerable" ? result.complexity.summary : result.error.kind;
}

/** Returns the expressions of a module that are not known to be linear. */
function faultsIn(path: string, code: string): string[] {
  const literals: Pick<Deno.lint.RegExpLiteral, "raw" | "regex">[] = [];
  const faults: string[] = [];
  const create = (): Deno.lint.LintVisitor => ({
    Literal(node) {
      if ("regex" in node && node.regex) literals.push({ raw: node.raw, regex: node.regex });
    },
    Identifier({ name, parent }) {
      const isCalled = name === "RegExp" &&
        ["NewExpression", "CallExpression"].includes(parent.type);
      // An expression that is discarded at once is only checked for its syntax, and never runs.
      const isDiscarded = parent.type === "NewExpression" &&
        parent.parent.type === "ExpressionStatement";
      if (isCalled && !isDiscarded) faults.push(`${path}: only a literal can be checked`);
    },
  });
  Deno.lint.runPlugin({ name: "regexps", rules: { collect: { create } } }, path, code);
  for (const { raw, regex } of literals) {
    if (!verdicts.has(raw)) verdicts.set(raw, verdictOf(regex));
    if (verdicts.get(raw) !== null) faults.push(`${path}: ${raw} is ${verdicts.get(raw)}`);
  }
  return faults;
}

Deno.test("[system] every regular expression in production code runs in linear time", slow, () => {
  const faults: string[] = [];
  const options = { includeDirs: false, includeSymlinks: false } as const;
  for (const member of MEMBERS) {
    for (const { path } of walkSync(ROOT + member, { ...options, skip: [/page.built/] })) {
      if (/\.tsx?$/.test(path)) faults.push(...faultsIn(path, Deno.readTextFileSync(path)));
    }
  }
  assertEquals(faults, []);
  assert(verdicts.size > 100, `only ${verdicts.size} expressions were found`);
});

Deno.test(
  "the regexp check flags exponential and quadratic patterns, and RegExp built at run time",
  heavy,
  () => {
    const slow = [
      [/[\t ]*(?:(W\/)?("[!#-~\x80-\uffff]*"))?[\t ]*(?:,|$)/y, "2nd degree polynomial"],
      [/\/+$/, "2nd degree polynomial"],
      [/^(?:a|\w)+$/, "exponential"],
    ];
    for (const [literal, verdict] of slow) {
      assertEquals(faultsIn("a.ts", `use(${literal});`), [`a.ts: ${literal} is ${verdict}`]);
    }
    assertEquals(faultsIn("a.ts", "let a: RegExp = new RegExp(b) ?? RegExp(c);").length, 2);
    assertEquals(faultsIn("a.ts", "new RegExp(a); new RegExp(b).test(c);").length, 1);
  },
);
