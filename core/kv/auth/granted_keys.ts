// The keys that the prefixes of a token's roles grant.

import type { KeyRange } from "../mvcc/range.ts";
import { type Key, KEY_FIRST, prefixEnd } from "../records/key.ts";

/**
 * The keys that a set of prefixes grants. They are kept as sorted ranges that neither overlap nor
 * touch, so that one binary search checks a key or a range.
 */
export class GrantedKeys {
  readonly #ranges: { readonly start: Key; end: Key | null }[] = [];

  constructor(prefixes: readonly Key[]) {
    for (const start of prefixes.toSorted()) {
      const last = this.#ranges.at(-1);
      if (last?.end === null) break;
      // A prefix that begins inside the range of an earlier one also ends there.
      if (last === undefined || last.end < start) {
        this.#ranges.push({ start, end: prefixEnd(start) });
      } else if (last.end === start) last.end = prefixEnd(start);
    }
  }

  /** Whether no key is granted. */
  get isEmpty(): boolean {
    return this.#ranges.length === 0;
  }

  /** Whether a key is granted. */
  has(key: Key): boolean {
    return this.#rangeOf(key) !== undefined;
  }

  /** Whether the start of a range, and every possible key in it, is granted. */
  covers({ start, end }: KeyRange): boolean {
    const range = this.#rangeOf(start);
    return range !== undefined && (range.end === null || (end !== null && end <= range.end));
  }

  /**
   * Whether all keys of a sorted set are granted. It examines at most one key of the set per
   * granted range.
   *
   * @param ceiling Returns the first key of the set at or after the given key.
   */
  hasAll(ceiling: (from: Key) => Key | undefined): boolean {
    for (let from: Key | null = KEY_FIRST; from !== null;) {
      const key = ceiling(from);
      if (key === undefined) break;
      const range = this.#rangeOf(key);
      if (range === undefined) return false;
      from = range.end;
    }
    return true;
  }

  #rangeOf(key: Key): KeyRange | undefined {
    for (let low = 0, high = this.#ranges.length; low < high;) {
      const middle = (low + high) >>> 1;
      const range = this.#ranges[middle]!;
      if (key < range.start) high = middle;
      else if (range.end !== null && key >= range.end) low = middle + 1;
      else return range;
    }
    return undefined;
  }
}
