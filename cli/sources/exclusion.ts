// The patterns of `--exclude`.

import ignore from "ignore";

/** Whether a name is excluded. The name of a folder ends in a slash. */
export type IsExcluded = (name: string) => boolean;

/**
 * Returns a predicate that matches names against the patterns, which have the syntax of
 * `.gitignore`.
 */
export function createExcludeMatcher(patterns: readonly string[]): IsExcluded {
  // A leading `#` does not start a comment here, and `./a` means `/a`. `allowRelativePaths` is
  // needed because the part of a key after the prefix may begin with a slash or a full stop.
  const rules = ignore({ ignoreCase: false, allowRelativePaths: true })
    .add(patterns.map((pattern) => pattern.replace(/^#/, "\\#").replace(/^\.\//, "/")));
  return (name) => patterns.length > 0 && name !== "" && rules.ignores(name);
}
