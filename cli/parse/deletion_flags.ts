// The rules of `--delete` and `--max-delete`.

import type { FlagValues } from "../command.ts";
import { CommandFailure, UsageError } from "../failures.ts";
import { formatNameList } from "../terminal/names.ts";
import { countWithNoun } from "./units.ts";

/** Whether a prefix ends in a separator, so that `shop` does not also cover `shop-old/`. */
export function endsInSeparator(prefix: string): boolean {
  return /[/:.]$/.test(prefix);
}

/**
 * Whether the command line asks for deletions.
 *
 * @throws {UsageError} if its flags do not fit each other or the prefix
 */
export function parseDeleteFlag(
  flags: FlagValues<"delete", "max-delete">,
  prefix: string,
): boolean {
  const mayDelete = flags.has("delete");
  // This also rejects an empty prefix, as from an unset shell variable, which would mean the whole
  // store.
  if (mayDelete && !endsInSeparator(prefix)) {
    throw new UsageError("Cannot use --delete: PREFIX must end in /, : or a full stop");
  }
  if (!mayDelete && flags.get("max-delete") !== undefined) {
    throw new UsageError("Cannot use --max-delete without --delete");
  }
  return mayDelete;
}

/**
 * Compares the deletions of a plan with `--max-delete`.
 *
 * @throws {CommandFailure} if there are more
 */
export function checkDeletionLimit(
  names: readonly string[],
  { deletionsMax, unit }: { readonly deletionsMax: number; readonly unit: "key" | "file" },
): void {
  if (names.length <= deletionsMax) return;
  // A sync has shown its keys already.
  const named = unit === "file" ? `: ${formatNameList(names)}` : "";
  const message =
    `Nothing was changed: The plan deletes ${countWithNoun(names.length, unit)}, and ` +
    `--max-delete allows ${deletionsMax}${named}`;
  throw new CommandFailure(message, { code: "too_many_deletions" });
}
