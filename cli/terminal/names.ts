// A list of keys or files in a message.

import { printable, shortened } from "./printable.ts";

/** The maximum number of names that a message lists. */
export const NAMES_SHOWN = 10;
/** The length at which a name is truncated in a message. */
const SHOWN_NAME_LENGTH_MAX = 200;

/** Returns the first names of a list in one line. */
export function formatNameList(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_SHOWN).map((name) =>
    shortened(printable(name), SHOWN_NAME_LENGTH_MAX)
  );
  return [...shown, ...names.length > NAMES_SHOWN ? ["…"] : []].join(", ");
}
