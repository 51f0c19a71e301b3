// Names the keys of an import in its messages.

import { countWithNoun } from "../../parse/units.ts";
import type { Pair } from "../../sources/pair.ts";
import { printableKey, shortened } from "../../terminal/printable.ts";

/** The most keys that a list shows. */
export const KEYS_SHOWN = 10;
const KEY_COLUMNS_MAX = 80;

/** Returns a key, truncated if it is long, with its line if that is known. */
export function describePair({ key, line }: Pick<Pair, "key" | "line">): string {
  const name = shortened(printableKey(key), KEY_COLUMNS_MAX);
  return line === undefined ? name : `${name} of line ${line}`;
}

/** Returns a text such as `2 values: a, b`, with at most the first ten keys. */
export function describeCountAndKeys(keys: readonly string[]): string {
  const names = [
    ...keys.slice(0, KEYS_SHOWN).map((key) => describePair({ key })),
    ...keys.length > KEYS_SHOWN ? ["…"] : [],
  ];
  return `${countWithNoun(keys.length, "value")}: ${names.join(", ")}`;
}
