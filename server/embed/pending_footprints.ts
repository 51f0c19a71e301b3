// Finds the earlier writes that a write overlaps.

import { ALL_KEYS, type Footprint, type KeyRange } from "./write_footprint.ts";

/**
 * The number of pending ranges above which a write with ranges counts as overlapping all others. Each
 * range is compared with all pending keys, so a burst would otherwise take quadratic time.
 */
export const RANGES_MAX = 256;

/**
 * The keys and ranges of the writes that the replica has not taken yet. Each has a promise that resolves
 * when no write that has named it is pending any more.
 */
export class PendingFootprints {
  readonly #keys = new Map<string, Promise<unknown>>();
  readonly #ranges = new Map<KeyRange, Promise<unknown>>();
  /** The ranges of all pending writes, including those that a later range has absorbed. */
  #rangeCount = 0;

  /** Whether no write is pending. */
  get isEmpty(): boolean {
    return this.#keys.size === 0 && this.#ranges.size === 0;
  }

  /** Adds a write that is pending until `taken` resolves. Returns the promises that it must wait for. */
  add({ keys, ranges }: Footprint, taken: Promise<void>): Promise<unknown>[] {
    const earlier = new Set<Promise<unknown>>();
    for (const [{ start, end }, done] of this.#ranges) {
      const overlaps = keys.values().some((key) => start <= key && key < end) ||
        ranges.some((range) => start < range.end && range.start < end);
      if (overlaps) earlier.add(done);
    }
    const entries: [KeyRange, Promise<unknown>][] = [];
    if (ranges.length > 0) {
      this.#rangeCount += ranges.length;
      void taken.then(() => this.#rangeCount -= ranges.length);
      for (const range of this.#rangeCount > RANGES_MAX ? [{ ...ALL_KEYS }] : ranges) {
        const absorbed = this.#absorb(range);
        for (const done of absorbed) earlier.add(done);
        entries.push([range, Promise.all(absorbed).then(() => taken)]);
      }
    }
    for (const [range, done] of entries) keepUntil(this.#ranges, range, done);
    for (const key of keys) {
      const last = this.#keys.get(key);
      if (last !== undefined) earlier.add(last);
      // A write that fails while it waits must not let the next one overtake its own predecessor.
      keepUntil(this.#keys, key, last?.then(() => taken) ?? taken);
    }
    return [...earlier];
  }

  /** Removes the keys and ranges within a range, which takes their place, and returns their promises. */
  #absorb({ start, end }: KeyRange): Promise<unknown>[] {
    return [
      ...takeWhere(this.#keys, (key) => start <= key && key < end),
      ...takeWhere(this.#ranges, (range) => start <= range.start && range.end <= end),
    ];
  }
}

function keepUntil<Key>(map: Map<Key, Promise<unknown>>, key: Key, done: Promise<unknown>): void {
  map.set(key, done);
  void done.then(() => map.get(key) === done && map.delete(key));
}

function* takeWhere<Key, Value>(
  map: Map<Key, Value>,
  test: (key: Key) => boolean,
): Generator<Value> {
  for (const [key, value] of map) if (test(key) && map.delete(key)) yield value;
}
