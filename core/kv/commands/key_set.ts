// A set of keys.

import type { Key } from "../records/key.ts";

const SLOTS_MIN = 16;

/**
 * A hash set of keys. A JavaScript `Set` would make V8 intern each string. Transactions may write a
 * million keys in all, and every full garbage collection would then visit all of them.
 */
export class KeySet {
  /** The number of slots is a power of two. At most half of them are used. */
  #slots: (Key | undefined)[] = emptySlots(SLOTS_MIN);
  #size = 0;

  has(key: Key): boolean {
    return this.#slots[this.#slotOf(key)] !== undefined;
  }

  add(key: Key): void {
    const at = this.#slotOf(key);
    if (this.#slots[at] !== undefined) return;
    this.#slots[at] = key;
    this.#size++;
    if (this.#size * 2 > this.#slots.length) this.#grow();
  }

  /** Returns the keys, in no particular order. */
  keys(): Key[] {
    return this.#slots.filter((key) => key !== undefined);
  }

  #grow(): void {
    const keys = this.keys();
    this.#slots = emptySlots(this.#slots.length * 2);
    for (const key of keys) this.#slots[this.#slotOf(key)] = key;
  }

  /**
   * Returns the index of the slot that holds the key, or of the empty slot where it would be
   * inserted.
   */
  #slotOf(key: Key): number {
    const slots = this.#slots;
    const last = slots.length - 1;
    let at = hashOf(key) & last;
    while (slots[at] !== undefined && slots[at] !== key) at = (at + 1) & last;
    return at;
  }
}

function emptySlots(count: number): (Key | undefined)[] {
  return new Array<Key | undefined>(count).fill(undefined);
}

/**
 * Returns the FNV-1a hash of a key. Deliberate collisions cost little, since a transaction has few
 * keys.
 */
function hashOf(key: Key): number {
  let hash = 0x811c_9dc5;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x0100_0193);
  return hash ^ (hash >>> 15);
}
