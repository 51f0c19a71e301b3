// The `--` of a command line, after which no word is a flag.

/** Splits a line at its first `--`. */
export function splitAtDashes(
  args: readonly string[],
): Record<"before" | "after", readonly string[]> {
  const end = args.includes("--") ? args.indexOf("--") : args.length;
  return { before: args.slice(0, end), after: args.slice(end + 1) };
}

/**
 * Returns a hint that PowerShell may have dropped the `--`, to append to a message; empty if the
 * line has a `--`.
 */
export function lostDashesHint(args: readonly string[]): string {
  return args.includes("--") ? "" : "; in PowerShell write '--', since npm's shim drops a bare --";
}
