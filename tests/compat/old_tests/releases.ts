// The last two releases, taken from the Git history, with their selected tests.

import { historyOf, RELEASES, shareHistory, unpackRelease } from "../release.ts";
import { type Difference, DIFFERENCES } from "./differences.ts";
import { borrowedModulesOf, type OldTest, selectTests } from "./selection.ts";
import { type Checkout, readCheckout, workspaceOf } from "./workspace.ts";

/** The releases whose tests run, oldest first. */
export const LAST_RELEASES: readonly string[] = RELEASES.slice(-2);

/** A release with its selected tests. */
export interface Release extends Checkout {
  readonly commit: string;
  readonly tests: readonly OldTest[];
  /** The private modules that its tests may import. */
  readonly borrowed: ReadonlySet<string>;
}

/** Returns why this machine cannot unpack the releases, or null. */
export function whyNoReleases(): string | null {
  const reasons = LAST_RELEASES.map(historyOf)
    .map((need) => typeof need === "string" ? `${need} is not installed` : need.whyMissing);
  return reasons.find((reason) => reason !== null) ?? null;
}

/**
 * Unpacks the releases into folders of `directory`.
 *
 * @throws {Error} if `DIFFERENCES` names a file that is not selected
 */
export function unpackLastReleases(directory: string): Release[] {
  const releases = unpack(LAST_RELEASES, directory);
  checkListedFiles(DIFFERENCES, releases);
  return releases;
}

/** Unpacks only the newest release into a folder of `directory`. */
export function unpackNewestRelease(directory: string): Release {
  return unpack(LAST_RELEASES.slice(-1), directory)[0]!;
}

function unpack(commits: readonly string[], directory: string): Release[] {
  const checkouts = commits.map((commit) => {
    unpackRelease(commit, `${directory}/${commit}`);
    // Some old tests unpack still older releases.
    shareHistory(workspaceOf(`${directory}/${commit}`));
    return { commit, ...readCheckout(`${directory}/${commit}`) };
  });
  const borrowed = new Set(checkouts.flatMap(({ tree }) => borrowedModulesOf(tree)));
  return checkouts
    .map((each) => ({ ...each, borrowed, tests: selectTests(each.tree, borrowed) }));
}

/** Throws if a difference names a file that the selected tests of the releases do not have. */
export function checkListedFiles(
  differences: readonly Difference[],
  releases: readonly Pick<Release, "commit" | "tests">[],
): void {
  const unknown = (
    field: "tests" | "typeErrors",
    pathsOf: (test: OldTest) => readonly string[],
  ) => {
    const known = releases
      .flatMap(({ commit, tests }) => tests.flatMap(pathsOf).map((path) => `${commit}:${path}`));
    return differences.flatMap((each) => Object.keys(each[field] ?? {}))
      .filter((file) => !known.includes(file));
  };
  const files = [
    ...unknown("tests", ({ path }) => [path]),
    ...unknown("typeErrors", ({ sources }) => sources),
  ];
  if (files.length > 0) {
    throw new Error(`Cannot find files that differences.ts lists: ${files.join(", ")}`);
  }
}
