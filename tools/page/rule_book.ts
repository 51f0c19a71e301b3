// Collects the rules that the playground cites, their code, and the patches of its bugs.

import {
  type BugSourcePatch,
  type RuleBook,
  type RuleText,
  SOURCE_FUNCTION_BY_RULE,
} from "../../web/playground/rules.ts";
import type { Edit } from "../mutants/mutant.ts";
import { parseRules, RULES_PATH } from "../tidy/rules.ts";
import { BUG_EDITS } from "./bugs.ts";
import { ROOT } from "../build_step.ts";
import { functionsOf } from "./source_function.ts";

/** Reads them from the documents and the source. */
export function readRuleBook(): RuleBook {
  const stated = parseRules(read(RULES_PATH));
  const rules: Record<string, RuleText> = {};
  for (const [id, [file, name]] of Object.entries(SOURCE_FUNCTION_BY_RULE)) {
    const path = `core/raft/${file}`;
    const rule = stated.find((each) => each.id === id);
    const keeper = functionsOf(read(path)).find((each) => each.name === name);
    if (rule === undefined || keeper === undefined) {
      throw new Error(`Cannot cite rule ${id}: It is missing, or ${path} has no function ${name}`);
    }
    const { statement, reason, source } = rule;
    rules[id] = {
      statement,
      reason,
      source,
      location: `${path}:${keeper.line}`,
      code: keeper.code,
    };
  }
  return {
    rules,
    patches: Object.fromEntries(BUG_EDITS.map((edit) => [edit.name, patchOf(edit)])),
  };
}

/** Widens an edit to whole lines. */
function patchOf({ file, anchor, replacement }: Edit): BugSourcePatch {
  const source = read(file);
  const at = source.indexOf(anchor);
  const end = source.indexOf("\n", at + anchor.length - 1) + 1;
  const lines = source.slice(source.lastIndexOf("\n", at) + 1, end);
  // Removes only the indentation of the first line, so that nested lines stay indented.
  const indent = /^ */.exec(lines)![0].length;
  const unindent = (text: string) =>
    text.replaceAll(/^ +/gm, (spaces) => spaces.slice(indent)).trim();
  return {
    file,
    removed: unindent(lines),
    added: unindent(lines.replace(anchor, () => replacement)),
  };
}

function read(path: string): string {
  return Deno.readTextFileSync(ROOT + path);
}
