// Test code that has another place or name than in one of the last two releases. A row can go when
// neither of them has its old form.

import { dirname, join } from "node:path/posix";
import type { Tree } from "../../../tools/tidy/tree.ts";

/** Today's folder of the harness. */
export const HARNESS = "tests/support/harness/";

/** The old and the new path of files and folders. The first row that fits counts. */
const MOVES: readonly (readonly [from: string, to: string])[] = [
  ["tools/harness/run.ts", "tools/run.ts"],
  ["tools/harness/site.ts", `${HARNESS}in_process_cluster.ts`],
  ["tools/harness/", HARNESS],
  ["tools/gate/", "tests/gate/"],
];

/** The old name of each renamed class. */
const OLD_NAMES: ReadonlyMap<string, string> = new Map([["InProcessCluster", "Site"]]);

/** Returns the path that a file of a release has today. */
export function movedPath(path: string): string {
  const move = MOVES.find(([from]) => path.startsWith(from));
  return move === undefined ? path : path.replace(...move);
}

/** Returns the path in a tree of any age for one of today's, or that path if the tree lacks the file. */
export function pathIn(tree: Tree, today: string): string {
  return tree.keys().find((path) => movedPath(path) === today) ?? today;
}

/** Whether a file of a release differs from today's in nothing but the listed paths and names. */
export function isUnchanged(
  path: string,
  { release, today }: { readonly release: Tree; readonly today: Tree },
): boolean {
  const moved = movedPath(path);
  const [before, now] = [release.get(path), today.get(moved)];
  if (before === now) return true;
  if (before === undefined || now === undefined || !path.endsWith(".ts")) return false;
  return normalize(path, before) === normalize(moved, now);
}

/** Gives each relative path and each class in a module one spelling. */
function normalize(path: string, text: string): string {
  return text
    .replace(/"(\.\.?\/[^"\n]*)"/g, (_, target) => `"${movedPath(join(dirname(path), target))}"`)
    .replace(/\w+/g, (word) => OLD_NAMES.get(word) ?? word)
    // After a new path or name, the formatter may wrap or sort an import, and wrap parameters.
    .replace(/^import \{([^{}]*)\}/gm, (_, names) => `import {${itemsOf(names).sort()}}`)
    .replace(/^(?:async )?function \w+\([^()]*/gm, (head) => itemsOf(head).join());
}

function itemsOf(list: string): string[] {
  return list.replace(/\s/g, "").split(",").filter((item) => item !== "");
}
