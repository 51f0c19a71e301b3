/**
 * The changed keys of each revision, for compaction and watches.
 *
 * @module
 */

import type { Key } from "../records/key.ts";
import { OVERHEAD_BYTES } from "../memory/overhead.ts";

/** No key, one, or several. Most revisions change one, which needs no array. */
type ChangedKeys = Key | Key[] | undefined;

/** The changed keys of all revisions after the last dropped one. */
export class ChangeLog {
  readonly #chunks = new Map<number, ChangedKeys[]>();
  /** The lists that are not in order yet. A large one is read many times, and sorted once. */
  readonly #unsorted = new WeakSet<Key[]>();
  #size = 0;
  #keyBytes = 0;

  /** The number of changes that are not swept. */
  get size(): number {
    return this.#size;
  }

  /** The memory of their keys. */
  get memoryBytes(): number {
    return this.#keyBytes + this.#size * OVERHEAD_BYTES.string;
  }

  /** Adds `key` to the changes of `revision`. */
  add(revision: number, key: Key): void {
    const place = revision % CHUNK_REVISIONS;
    const number = (revision - place) / CHUNK_REVISIONS;
    let chunk = this.#chunks.get(number);
    if (chunk === undefined) {
      chunk = new Array<ChangedKeys>(CHUNK_REVISIONS).fill(undefined);
      this.#chunks.set(number, chunk);
    }
    const before = chunk[place];
    if (before === undefined) chunk[place] = key;
    else if (typeof before === "string") chunk[place] = [before, key].sort(compareKeys);
    else {
      if (key < before.at(-1)!) this.#unsorted.add(before);
      before.push(key);
    }
    this.#size++;
    this.#keyBytes += key.length;
  }

  /** Stops counting a change, which snapshots no longer contain. Its key goes with its revision. */
  onSwept(key: Key): void {
    this.#size--;
    this.#keyBytes -= key.length;
  }

  /** Returns the keys that `revision` changed, in order. */
  keysAt(revision: number): readonly Key[] {
    const place = revision % CHUNK_REVISIONS;
    const changed = this.#chunks.get((revision - place) / CHUNK_REVISIONS)?.[place];
    if (changed === undefined) return NONE;
    if (typeof changed === "string") return [changed];
    return this.#unsorted.delete(changed) ? changed.sort(compareKeys) : changed;
  }

  /** Drops `revision`. The caller must drop all revisions in order. */
  forget(revision: number): void {
    const place = revision % CHUNK_REVISIONS;
    const number = (revision - place) / CHUNK_REVISIONS;
    if (place === CHUNK_REVISIONS - 1) this.#chunks.delete(number);
    else this.#chunks.get(number)?.fill(undefined, place, place + 1);
  }
}

function compareKeys(a: Key, b: Key): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

const CHUNK_REVISIONS = 1_024;
const NONE: readonly Key[] = [];
