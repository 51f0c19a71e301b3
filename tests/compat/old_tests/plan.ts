// Decides which of the selected tests of a release run.

import type { Tree } from "../../../tools/tidy/tree.ts";
import { RELEASES } from "../release.ts";
import { differencesIn } from "./differences.ts";
import { HARNESS, isUnchanged, movedPath } from "./moves.ts";
import type { OldTest } from "./selection.ts";

/**
 * The parts of `tests/` that nearly every system test imports, and that have none of their assertions.
 * tests/tools/gate_test.ts checks that the last two let them run.
 */
const SCAFFOLDING = [HARNESS, "tests/gate/", "tests/support/needs.ts"];

/** The tests of a file that run. `quick` leaves out those declared with `slow` or `needs`. */
export type Extent = "none" | "quick" | "all";

/** Returns the extent of a file of a release. */
export type Plan = (
  test: OldTest,
  release: { readonly commit: string; readonly tree: Tree },
) => Extent;

/**
 * Returns the plan of the gate, which also runs the tests of `today`. A file whose sources are
 * unchanged does not run twice. System tests take too long to repeat them all: they run for each
 * file of the last release if it, or a source of it in `tests/`, has been edited or removed since.
 */
export function unlessCoveredBy(today: Tree): Plan {
  return ({ path, sources }, { commit, tree }) => {
    const hasChanged = (source: string) => !isUnchanged(source, { release: tree, today });
    const isEdited = sources.some((source) => mayAssert(movedPath(source)) && hasChanged(source));
    if (commit === RELEASES.at(-1) && isEdited) return "all";
    // Only loading a file shows whether the listed tests exist.
    const isListed = differencesIn(`${commit}:${path}`).length > 0;
    return isListed || sources.some(hasChanged) ? "quick" : "none";
  };
}

function mayAssert(path: string): boolean {
  return path.startsWith("tests/") && !SCAFFOLDING.some((part) => path.startsWith(part));
}
