// The rules of the protocol and their tests: each rule has a source, a file that keeps it and a
// test that defends it, and each rule that a test names exists.

import type { Problem, Tree } from "./tree.ts";

/** The document with the rules. */
export const RULES_PATH = "core/raft/RULES.md";

/** A rule as the document states it. */
export interface Rule {
  readonly id: string;
  readonly statement: string;
  /** Sections of the paper or the thesis, or "RaftKV" where the rule leaves them. */
  readonly source: string;
  /** Reason for leaving the paper; empty if the document has none. */
  readonly reason: string;
  /** Paths of the files that keep the rule. */
  readonly files: readonly string[];
}

/** Finds rules without source, reason, file or test, and tests of rules that do not exist. */
export function ruleProblems(tree: Tree): Problem[] {
  const document = tree.get(RULES_PATH);
  if (document === undefined) return [{ path: RULES_PATH, message: "The rules are missing" }];
  const rules = parseRules(document);
  const ids = rules.map(({ id }) => id);
  const tested = rulesInTests(tree);
  const problems: Problem[] = [];
  for (const [id, paths] of tested) {
    if (ids.includes(id)) continue;
    for (const path of paths) problems.push({ path, message: `There is no rule ${id}` });
  }
  for (const [at, rule] of rules.entries()) {
    const messages = faultsOf(rule, tree);
    if (!tested.has(rule.id)) messages.push(`${rule.id} has no test`);
    if (ids.indexOf(rule.id) < at) messages.push(`${rule.id} stands twice`);
    for (const message of messages) problems.push({ path: RULES_PATH, message });
  }
  return problems;
}

function faultsOf({ files, id, reason, source }: Rule, tree: Tree): string[] {
  const faults: string[] = [];
  if (source === "") faults.push(`${id} has no source`);
  if (source.includes("RaftKV") && reason === "") {
    faults.push(`${id} leaves the paper without a reason`);
  }
  if (files.length === 0) faults.push(`${id} names no file`);
  for (const path of files) {
    if (!tree.has(path)) faults.push(`${id} names a file that does not exist: ${path}`);
  }
  return faults;
}

/** Parses the list items that begin with a rule's number in bold. */
export function parseRules(document: string): Rule[] {
  return document.split(/^- (?=\*\*[A-Z]-\d+\*\*)/m).slice(1).map((item) => {
    const text = item.split(/\n\s*\n/, 1)[0]!.replaceAll(/\s+/g, " ");
    const id = text.slice(2, text.indexOf("**", 2));
    const [, source = ""] = / Source: (.*?)\.(?: |$)(?=Files: |$)/.exec(text) ?? [];
    const [, reason = ""] = / Why: (.*?) Source: /.exec(text) ?? [];
    const [, files = ""] = / Files: (.*)$/.exec(text) ?? [];
    return {
      id,
      statement: text.slice(`**${id}** `.length).split(/ (?:Why|Source): /, 1)[0]!,
      source,
      reason,
      files: [...files.matchAll(/`([^`]+)`/g)].map(([, path]) => path!),
    };
  });
}

/** Maps each rule that a test names to the files of these tests. */
function rulesInTests(tree: Tree): Map<string, Set<string>> {
  const tested = new Map<string, Set<string>>();
  for (const [path, text] of tree) {
    // The samples in the tests of these checks name rules that were never meant to exist.
    if (!path.startsWith("tests/") || path.startsWith("tests/tools/")) continue;
    for (const [line] of text.matchAll(/^ *(?:\/\/|#)(?: \[[A-Z]-\d+\])+ *$/gm)) {
      for (const [, id = ""] of line.matchAll(/\[([A-Z]-\d+)\]/g)) {
        tested.set(id, (tested.get(id) ?? new Set()).add(path));
      }
    }
  }
  return tested;
}
