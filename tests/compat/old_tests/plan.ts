// Decides which of the selected tests of a release run.

import type { Tree } from "../../../tools/tidy/tree.ts";
import { differencesIn } from "./differences.ts";
import type { OldTest } from "./selection.ts";
import { isUnchanged } from "./unchanged.ts";

/** The tests of a file that run. `quick` leaves out those declared with `slow` or `needs`. */
export type Extent = "none" | "quick" | "all";

/** Returns the extent of a file of a release. */
export type Plan = (
  test: OldTest,
  release: { readonly commit: string; readonly tree: Tree },
) => Extent;

/**
 * Returns the plan of the gate, which also runs the tests of `today`. A file whose sources are
 * unchanged does not run twice. The system tests are left to `deno task test:releases`.
 */
export function unlessCoveredBy(today: Tree): Plan {
  return ({ path, sources }, { commit, tree }) => {
    const hasChanged = (source: string) => !isUnchanged(source, { release: tree, today });
    // Only loading a file shows whether the listed tests exist.
    const isListed = differencesIn(`${commit}:${path}`).length > 0;
    return isListed || sources.some(hasChanged) ? "quick" : "none";
  };
}
