// Checks where `@module` comments are.

import { exportsOf } from "./packages.ts";
import type { Problem, Tree } from "./tree.ts";

/** Finds module documentation in files that are no entry points. JSR would not show it. */
export function strayModuleTags(tree: Tree): Problem[] {
  const entryPoints = new Set(exportsOf(tree).values());
  return [...tree]
    .filter(([path, text]) => !entryPoints.has(path) && /^ \* @module$/m.test(text))
    .map(([path]) => ({ path, message: "Only an entry point has `@module`: Begin with `//`" }));
}
