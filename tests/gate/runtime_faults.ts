// Decides whether the tests that record faults of Deno run. They fail on a release that has fixed a
// fault, which is news for a maintainer and no problem for a user.

import manifest from "../../package.json" with { type: "json" };

/** The folder of these tests. */
export const RUNTIME_TESTS = "tests/runtime/";

/** The release of Deno that the project pins, and whose faults the tests record. */
export const DENO_PINNED: string = manifest.peerDependencies.deno;

/** Returns why a run on a release of Deno skips these tests; null if it runs them. */
export function whyNoRuntimeTests(
  version: string,
  { isStrict, os }: { readonly isStrict: boolean; readonly os: string },
): string | null {
  if (os !== "linux") return `${RUNTIME_TESTS} records the faults of Deno on Linux`;
  if (isStrict || version === DENO_PINNED) return null;
  return `${RUNTIME_TESTS} records the faults of Deno ${DENO_PINNED}, and this is ${version}`;
}
