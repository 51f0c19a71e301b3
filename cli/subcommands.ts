/**
 * Subcommands, such as `wal dump` and `snapshot save`.
 *
 * @module
 */

import type { Invocation } from "./command.ts";
import type { ExitCode } from "./exit_code.ts";
import { UsageError } from "./failures.ts";
import { closestString } from "./parse/closest_string.ts";

/** Words that tools use for the same action. */
const SYNONYMS: readonly (readonly string[])[] = [
  ["list", "ls"],
  ["del", "delete", "remove", "rm", "revoke"],
  ["put", "set", "add", "create", "new", "grant", "save"],
  ["show", "get", "info", "status", "inspect", "verify", "check", "timetolive"],
  ["keep-alive", "renew"],
  ["enable", "on"],
  ["disable", "off"],
];

/** A subcommand; `argument` is the first word after its name. */
export type Subcommand = (invocation: Invocation, argument: string) => Promise<ExitCode>;

/**
 * Runs the subcommand that the first argument names.
 *
 * @throws {UsageError} if there is none of this name
 */
export async function runSubcommand(
  invocation: Invocation,
  { command, verbs }: {
    readonly command: string;
    readonly verbs: Readonly<Record<string, Subcommand>>;
  },
): Promise<ExitCode> {
  const [word = "", argument = ""] = invocation.positionals;
  const verb = Object.hasOwn(verbs, word) ? verbs[word] : undefined;
  if (verb !== undefined) return await verb(invocation, argument);
  const known = Object.keys(verbs);
  const near =
    SYNONYMS.find((words) => words.includes(word))?.find((each) => known.includes(each)) ??
      closestString(word, known);
  const hint = near === undefined ? `: Expected ${known.join(", ")}` : `; did you mean ${near}?`;
  throw new UsageError(`Unknown command "${command} ${word}"${hint}`);
}

/** Returns a subcommand that refuses to run without its argument, which the help calls `name`. */
export function withArgument(name: string, run: Subcommand): Subcommand {
  return (invocation, argument) => {
    if (argument === "") throw new UsageError(`Missing argument ${name}`);
    return run(invocation, argument);
  };
}
