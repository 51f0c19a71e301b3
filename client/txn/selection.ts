// Selections of keys.

import { checkArguments } from "@raftkv/core/api";
import type { OptionNames } from "../option_names.ts";

/**
 * The keys with a prefix, or those from `start` up to `end`; all keys if nothing is given. A field
 * that is present must be a string, and cannot be undefined.
 */
export interface Selection {
  /** The prefix of the keys. It cannot be combined with `start` or `end`. */
  readonly prefix?: string;
  /** The first key, inclusive. */
  readonly start?: string;
  /** The end of the keys, exclusive. */
  readonly end?: string;
}

export const SELECTION_OPTIONS: OptionNames<Selection> = {
  prefix: "selector",
  start: "selector",
  end: "selector",
};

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
 * if the prefix is empty, with which a read would select all keys.
 *
 * @throws {TypeError} if the prefix is empty or not a string
 */
export function under(prefix: string): Selection {
  checkArguments(arguments, 1);
  if (typeof prefix === "string" && prefix !== "") return { prefix };
  throw new TypeError(`Cannot select keys under a prefix: It is ${JSON.stringify(prefix)}`);
}
