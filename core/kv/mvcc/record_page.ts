// Pages of the index of current records. A page holds only the addresses of records, whose keys are
// read from the arena. The heap therefore has no object for a key, and a garbage collection does
// not grow with the store.

import type { Address } from "../records/address.ts";
import type { ArenaReader } from "../records/arena.ts";
import type { Key } from "../records/key.ts";

/**
 * A page of the index: the addresses of the records with keys from `start` up to the start of the
 * next page.
 */
export interface RecordAddressPage {
  /**
   * The table's count of views when this page was created. If the count has grown since, a view may
   * share the page, and it must be copied before a change.
   */
  readonly epoch: number;
  readonly start: Key;
  /** The addresses of the records, in the order of their keys. Only the first page may be empty. */
  readonly addresses: Address[];
}

/** The location of a key in its page. */
export interface KeyLocationInPage {
  readonly page: RecordAddressPage;
  /** The position of the first record that is not before the key. */
  readonly at: number;
  /** Whether the record at `at` has exactly the key that was searched for. */
  readonly isFound: boolean;
}

/** A page with more records than this is split. */
export const PAGE_RECORDS_MAX = 128;

/**
 * A page with fewer records than this is merged into the page before it, if that has enough
 * capacity.
 */
export const PAGE_RECORDS_MIN = 32;

/**
 * Finds by binary search where a key is in a page, or where it would be inserted.
 *
 * `near` is a position next to which the key probably is. The search then tries that and its
 * neighbour first, so that a scan which resumes in a view reads no other record from the file.
 */
export function locateKeyInPage(
  page: RecordAddressPage,
  key: Key,
  { arena, near }: { readonly arena: ArenaReader; readonly near: number | undefined },
): KeyLocationInPage {
  const { addresses } = page;
  let low = 0;
  let high = addresses.length;
  // Otherwise the first probe is the last record, since restores and imports add their keys in
  // ascending order.
  for (let at = Math.min(near ?? high, high - 1); low < high;) {
    const order = arena.compareKey(addresses[at]!, key);
    if (order === 0) return { page, at, isFound: true };
    if (order < 0) low = at + 1;
    else high = at;
    at = at === near ? (order < 0 ? low : high - 1) : (low + high) >>> 1;
  }
  return { page, at: low, isFound: false };
}
