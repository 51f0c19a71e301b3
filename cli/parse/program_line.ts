// The program at the end of a command line.

import type { Invocation } from "../command.ts";
import { UsageError } from "../failures.ts";
import { lostDashesHint, splitAtDashes } from "./dashes.ts";

/**
 * Returns the words after `--`; none if there is no program.
 *
 * @param own The names of the command's own arguments, which come before the `--`.
 * @throws {UsageError} unless exactly those come before it, so that no argument is run by mistake, and
 * no program is taken for an argument
 */
export function programAfterDashes(
  { positionals, context }: Invocation,
  own: readonly string[],
): readonly string[] {
  const { after } = splitAtDashes(context.args);
  const count = positionals.length - after.length;
  if (count === own.length) return after;
  throw new UsageError(
    count < own.length
      ? `Too few arguments before --: Expected ${own.join(" and ")}`
      : `Unexpected argument "${positionals[own.length]}"; put -- before a program, and ` +
        `arguments with spaces in quotes${lostDashesHint(context.args)}`,
  );
}
