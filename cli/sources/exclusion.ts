// The patterns of `--exclude`.

import ignore from "ignore";

/** Whether a name is excluded. That of a folder ends in a slash. */
export type IsExcluded = (name: string) => boolean;

/** Returns the test of names against patterns, which have the syntax of `.gitignore`. */
export function matcherOf(patterns: readonly string[]): IsExcluded {
  // A pattern is no comment, and `./a` means `/a`.
  // The rest of a key may begin with a slash or a full stop.
  const rules = ignore({ ignoreCase: false, allowRelativePaths: true })
    .add(patterns.map((pattern) => pattern.replace(/^#/, "\\#").replace(/^\.\//, "/")));
  return (name) => patterns.length > 0 && name !== "" && rules.ignores(name);
}
