// Pages of the index of current records. A page has only addresses, and its keys are read in the arena.
// The heap therefore has no object for a key, and a garbage collection does not grow with the store.

import type { Address, ArenaReader } from "../records/arena.ts";
import type { Key } from "../records/key.ts";
import { compareKeyAt } from "../records/stored_record.ts";

/** The records from `start` to before the start of the next page. */
export interface Page {
  /** The number of views that were taken before the page was created. Later views share it. */
  readonly epoch: number;
  readonly start: Key;
  /** In the order of keys. Only the first page may have none. */
  readonly addresses: Address[];
}

/** The location of a key in its page. */
export interface Location {
  readonly page: Page;
  /** The position of the first record that is not before the key. */
  readonly at: number;
  /** Whether that record has the key. */
  readonly isFound: boolean;
}

/** A page with more records than this is split. */
export const PAGE_RECORDS_MAX = 128;

/** A page with fewer records than this joins the page before it, if that has room. */
export const PAGE_RECORDS_MIN = 32;

/** Searches a page. */
export function locationIn(page: Page, key: Key, arena: ArenaReader): Location {
  const { addresses } = page;
  let low = 0;
  let high = addresses.length;
  // It begins at the end, since snapshots and imports bring their keys in order.
  for (let at = high - 1; low < high; at = (low + high) >>> 1) {
    const address = addresses[at]!;
    const order = compareKeyAt(arena.blockOf(address), address, key);
    if (order === 0) return { page, at, isFound: true };
    if (order < 0) low = at + 1;
    else high = at;
  }
  return { page, at: low, isFound: false };
}
