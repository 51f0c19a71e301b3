// Files that are too long to hold one concept. The limit lies far above the usual length, so that it
// never decides how code is laid out.

import type { Problem, Tree } from "./tree.ts";

const LINES_MAX = 800;

/** Finds files that are too long. */
export function longFiles(tree: Tree): Problem[] {
  const problems: Problem[] = [];
  for (const [path, text] of tree) {
    // Nobody edits a generated file.
    if (!/\.tsx?$/.test(path) || text.startsWith("// deno-fmt-ignore-file\n// `deno task build")) {
      continue;
    }
    const lines = text.split("\n").length - 1;
    if (lines > LINES_MAX) {
      const message = `A file has at most ${LINES_MAX} lines, so split it by concept: ${lines}`;
      problems.push({ path, message });
    }
  }
  return problems;
}
