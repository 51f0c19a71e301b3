// A list of entries that stay in the bytes of their segments until they are read. As objects, the small
// entries of an ordinary log would take more memory than the rest of the node.

import type { StoredEntry } from "@raftkv/core/raft";
import { decodeEntryAt } from "./record.ts";

/**
 * A list of log entries that stay encoded in their segments' bytes, to save memory. Each read
 * decodes the entry again.
 */
export class ScannedEntries {
  /** For each entry the offset of its frame, or the entry itself if it has no frame. */
  readonly #items: (number | StoredEntry)[];
  /**
   * The segment buffers that the offsets refer to. `from` is the first list position in each
   * buffer.
   */
  #segments: { readonly from: number; readonly bytes: Uint8Array }[] = [];

  /** Starts with entries that are already decoded. */
  constructor(entries: readonly StoredEntry[] = []) {
    this.#items = [...entries];
  }

  get length(): number {
    return this.#items.length;
  }

  /** Returns the entry at a position; undefined before the first and after the last. */
  get(position: number): StoredEntry | undefined {
    const item = this.#items[position];
    if (typeof item !== "number") return item;
    return decodeEntryAt(this.#segments.findLast(({ from }) => from <= position)!.bytes, item);
  }

  /** Replaces the entry at a position. */
  set(position: number, entry: StoredEntry): void {
    this.#items[position] = entry;
  }

  /** Appends an entry as an object, for an entry that has no valid frame in a segment. */
  push(entry: StoredEntry): void {
    this.#items.push(entry);
  }

  /** Appends the entry of a frame that the scan has verified. */
  pushFrame(bytes: Uint8Array, offsetBytes: number): void {
    if (this.#segments.at(-1)?.bytes !== bytes) this.#segments.push({ from: this.length, bytes });
    this.#items.push(offsetBytes);
  }

  /** Replaces the entries from a position on with those of another list. */
  replaceFrom(position: number, other: ScannedEntries): void {
    this.#items.length = position;
    for (const item of other.#items) this.#items.push(item);
    this.#segments = [
      ...this.#segments.filter(({ from }) => from < position),
      ...other.#segments.map(({ from, bytes }) => ({ from: position + from, bytes })),
    ];
  }

  *[Symbol.iterator](): Generator<StoredEntry> {
    for (let position = 0; position < this.length; position++) yield this.get(position)!;
  }
}
