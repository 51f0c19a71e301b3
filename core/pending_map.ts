// A map for many short-lived entries, such as pending requests.
//
// A plain `Map` keeps too much memory under this load. Whenever deleted entries have filled its
// hash table, V8 moves the live ones to a new table, and the old table refers to the new one. Once
// one table is in the old generation of the heap, all later tables and their values stay in memory
// until the next full garbage collection.

/** The number of slots. A map with more entries works, but stores the older ones in a `Map`. */
const SLOT_COUNT = 1_024;

/**
 * A map from integer keys to objects, backed by a fixed array of slots. It works best with
 * consecutive keys, which fall into different slots.
 */
export class PendingMap<Key extends number, Value extends object> {
  /** The last key of each slot, or -1. */
  readonly #keys: number[] = new Array(SLOT_COUNT).fill(-1);
  readonly #values: (Value | undefined)[] = new Array(SLOT_COUNT).fill(undefined);
  /** The overflow: entries whose slot was taken by a later key. */
  readonly #displaced = new Map<Key, Value>();
  #size = 0;

  /** The number of entries. */
  get size(): number {
    return this.#size;
  }

  /** Returns the value of `key`, or undefined. */
  get(key: Key): Value | undefined {
    const at = key % SLOT_COUNT;
    return this.#keys[at] === key ? this.#values[at] : this.#displaced.get(key);
  }

  /** Sets the value of `key`. */
  set(key: Key, value: Value): void {
    this.take(key);
    const at = key % SLOT_COUNT;
    const older = this.#values[at];
    if (older !== undefined) this.#displaced.set(this.#keys[at] as Key, older);
    this.#keys[at] = key;
    this.#values[at] = value;
    this.#size++;
  }

  /** Deletes `key`. Returns its value, or undefined if there was none. */
  take(key: Key): Value | undefined {
    const value = this.get(key);
    if (value === undefined) return undefined;
    const at = key % SLOT_COUNT;
    if (this.#keys[at] === key) this.#values[at] = undefined;
    else this.#displaced.delete(key);
    this.#size--;
    return value;
  }

  /** Returns the present entries, ordered by key. */
  entries(): readonly (readonly [Key, Value])[] {
    if (this.#size === 0) return [];
    const entries: [Key, Value][] = [...this.#displaced];
    for (let at = 0; at < SLOT_COUNT; at++) {
      const value = this.#values[at];
      if (value !== undefined) entries.push([this.#keys[at] as Key, value]);
    }
    return entries.sort(([a], [b]) => a - b);
  }
}
