// The rules of CONTRIBUTING.md for comments.

import { exportsOf } from "./packages.ts";
import type { Problem, Tree } from "./tree.ts";

const QUESTION = /\/\*\*\s+(?:\*\s+)?((?:What|Who|Whom|Whose|Where|Which|How|Why)\s[^\n]*)/g;

/** Finds doc comments that begin with a question word. Such a sentence hides who acts. */
export function questioningComments(tree: Tree): Problem[] {
  const problems: Problem[] = [];
  for (const [path, text] of tree) {
    if (!/\.tsx?$/.test(path)) continue;
    for (const { 1: sentence = "", index } of text.matchAll(QUESTION)) {
      const line = text.slice(0, index).split("\n").length;
      const message = `A doc comment begins with a verb or a noun: ${sentence}`;
      problems.push({ path: `${path}:${line}`, message });
    }
  }
  return problems;
}

/** Finds module documentation in files that are no entry points. JSR would not show it. */
export function strayModuleTags(tree: Tree): Problem[] {
  const entryPoints = new Set(exportsOf(tree).values());
  return [...tree]
    .filter(([path, text]) => !entryPoints.has(path) && /^ \* @module$/m.test(text))
    .map(([path]) => ({ path, message: "Only an entry point has `@module`: Begin with `//`" }));
}
