// The newest entries of the log, which a node keeps in memory.

import { entrySizeBytes, isCorrupt, type StoredEntry } from "../entry.ts";

/** The heap that an entry's objects take beside its payload. */
const ENTRY_OBJECT_BYTES = 256;

/** Smaller payloads are not copied out of their buffers. `RaftLog.unload` limits their number. */
const COPIED_PAYLOAD_BYTES_MIN = 4_097;

/** Returns the memory that a number of entries take, whose encoded size is `sizeBytes` together. */
export function memoryBytesOfEntries(count: number, sizeBytes: number): number {
  return sizeBytes + count * ENTRY_OBJECT_BYTES;
}

/** Contiguous entries by their positions from 0 on, which leave at both ends. */
export class EntryWindow {
  /** The slots before `#head` are empty. */
  #slots: (StoredEntry | undefined)[] = [];
  #head = 0;
  #sizeBytes = 0;

  /** The number of entries. */
  get length(): number {
    return this.#slots.length - this.#head;
  }

  /** The memory that the entries take. */
  get memoryBytes(): number {
    return memoryBytesOfEntries(this.length, this.#sizeBytes);
  }

  /** Returns the entry at a position, or undefined. */
  at(position: number): StoredEntry | undefined {
    return position < 0 ? undefined : this.#slots[this.#head + position];
  }

  /** Returns the entries from `start`, which is not negative, to before `end`. */
  slice(start: number, end: number = this.length): StoredEntry[] {
    return this.#slots.slice(this.#head + start, this.#head + end) as StoredEntry[];
  }

  /** Appends an entry. */
  push(entry: StoredEntry): void {
    this.#slots.push(entry);
    this.#sizeBytes += storedSizeBytes(entry);
  }

  /** Replaces the entry at a position. */
  set(position: number, entry: StoredEntry): void {
    this.#sizeBytes += storedSizeBytes(entry) - storedSizeBytes(this.at(position)!);
    this.#slots[this.#head + position] = entry;
  }

  /** Deletes the first entry. */
  shift(): void {
    this.#sizeBytes -= storedSizeBytes(this.at(0)!);
    this.#slots[this.#head++] = undefined;
    if (this.#head < this.length) return;
    this.#slots = this.#slots.slice(this.#head);
    this.#head = 0;
  }

  /** Deletes the entries from a position on, and returns their size. */
  truncate(position: number): number {
    const before = this.#sizeBytes;
    while (this.length > Math.max(0, position)) {
      this.#sizeBytes -= storedSizeBytes(this.#slots.pop()!);
    }
    return before - this.#sizeBytes;
  }

  /** Returns all fields as plain data. */
  toJSON(): object {
    return { entries: this.#slots.slice(this.#head), sizeBytes: this.#sizeBytes };
  }
}

/** Returns the size of an entry; 0 if it is corrupt. */
export function storedSizeBytes(entry: StoredEntry): number {
  return isCorrupt(entry) ? 0 : entrySizeBytes(entry);
}

/** For each buffer, the total bytes of the large payloads that are views of it. */
export type LargePayloadBytesByBuffer = ReadonlyMap<ArrayBufferLike, number>;

/**
 * Returns how many bytes of each underlying buffer, such as a message, these entries use for large
 * payloads; undefined if none is large.
 */
export function countLargePayloadBytesByBuffer(
  entries: readonly StoredEntry[],
): LargePayloadBytesByBuffer | undefined {
  let use: Map<ArrayBufferLike, number> | undefined;
  for (const entry of entries) {
    if (isCorrupt(entry) || entry.payload.length < COPIED_PAYLOAD_BYTES_MIN) continue;
    const { buffer, length } = entry.payload;
    (use ??= new Map()).set(buffer, (use.get(buffer) ?? 0) + length);
  }
  return use;
}

/**
 * Copies a large payload if its buffer is more than a sixteenth larger than the payloads that use
 * it, so that the buffer can be freed.
 */
export function withoutOversizedBuffer(
  entry: StoredEntry,
  use?: LargePayloadBytesByBuffer,
): StoredEntry {
  if (isCorrupt(entry) || entry.payload.length < COPIED_PAYLOAD_BYTES_MIN) return entry;
  const { payload } = entry;
  const usedBytes = use?.get(payload.buffer) ?? payload.length;
  const isWasteful = payload.buffer.byteLength > usedBytes * 17 / 16;
  return isWasteful ? { ...entry, payload: new Uint8Array(payload) } : entry;
}
