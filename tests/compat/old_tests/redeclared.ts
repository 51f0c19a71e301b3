// Files that check the same as in the last release, although their text differs: they declare their tests
// in another way, or name them in a table. A digest covers both texts, so that any further change makes
// the gate run the release's copy again. The list can go with the next release.

/** The digests of `unchanged.ts`, by today's path. */
export const REDECLARED: Readonly<Record<string, string>> = {};
