// Selections of keys.

import type { OptionNames } from "../option_names.ts";

/** The keys with a prefix, or those from `start` up to `end`; all keys if nothing is given. */
export interface Selection {
  /** The prefix of the keys. It cannot be combined with `start` or `end`. */
  readonly prefix?: string;
  /** The first key, inclusive. */
  readonly start?: string;
  /** The end of the keys, exclusive. */
  readonly end?: string;
}

/** The keys of a deletion or a condition. Without a misspelled `end`, the range would be open. */
export const SELECTION_OPTIONS: OptionNames<Selection> = { prefix: true, start: true, end: true };

/** Picks `prefix`, `start` and `end` out of an options object. */
export function selectionFields({ prefix, start, end }: Selection): Selection {
  return {
    ...prefix === undefined ? {} : { prefix },
    ...start === undefined ? {} : { start },
    ...end === undefined ? {} : { end },
  };
}

/**
 * Selects the keys with a prefix: `kv.deleteRange(under("jobs/"))`. Unlike `{ prefix }`, it fails
 * if the prefix is undefined by mistake, which would select all keys.
 *
 * @throws {TypeError} if the prefix is empty or not a string
 */
export function under(prefix: string): Selection {
  if (typeof prefix === "string" && prefix !== "") return { prefix };
  throw new TypeError(`Cannot select keys under a prefix: It is ${JSON.stringify(prefix)}`);
}
