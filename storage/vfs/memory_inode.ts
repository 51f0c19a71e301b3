// A file of the in-memory file system. It tracks its current and its durable content.

import type { Random } from "@raftkv/core/random";

/** Bytes that a disk writes at once; a longer write may be torn between sectors. */
const SECTOR_BYTES = 512;

type WriteOrTruncate =
  | { readonly kind: "write"; readonly offsetBytes: number; readonly bytes: Uint8Array }
  | { readonly kind: "truncate"; readonly sizeBytes: number };

/** The content of one file, with the changes since its last sync. */
export class MemoryInode {
  static #count = 0;
  /** A number that identifies this file among all others, like an inode number. */
  readonly number: number = ++MemoryInode.#count;
  #content = new GrowableFileBuffer();
  #durable = new GrowableFileBuffer();
  #unsynced: WriteOrTruncate[] = [];
  /**
   * After a failed sync, the offset of its first unsynced change; otherwise Infinity. Later syncs
   * have no effect while the file extends beyond this offset.
   */
  #unsyncableFrom = Number.POSITIVE_INFINITY;

  get sizeBytes(): number {
    return this.#content.sizeBytes;
  }

  /** Current bytes; must not be changed. */
  get bytes(): Uint8Array {
    return this.#content.bytes;
  }

  /** Offset of the first change that a power cut could lose; Infinity if all changes are synced. */
  get unsyncedFrom(): number {
    return Math.min(Infinity, ...this.#unsynced.map(firstChangedOffsetOf));
  }

  /** Writes bytes at an offset. They are not durable until `sync`. */
  write(offsetBytes: number, bytes: Uint8Array): void {
    this.#apply({ kind: "write", offsetBytes, bytes: bytes.slice() });
  }

  /** Truncates the file. That is not durable until `sync`. */
  truncate(sizeBytes: number): void {
    this.#apply({ kind: "truncate", sizeBytes });
  }

  /**
   * Makes all changes durable, unless an earlier sync failed and the bytes that it left unsynced
   * have not been truncated since.
   */
  sync(): void {
    if (this.sizeBytes > this.#unsyncableFrom) return;
    this.#unsyncableFrom = Number.POSITIVE_INFINITY;
    for (const change of this.#unsynced) applyChangeToContent(this.#durable, change);
    this.#unsynced = [];
  }

  /**
   * Simulates a failed sync. The unsynced bytes stay readable, but no later sync makes them
   * durable, nor anything that is written over or after them.
   */
  failSync(): void {
    this.#unsyncableFrom = Math.min(this.#unsyncableFrom, this.unsyncedFrom);
  }

  /**
   * Simulates a power cut: reverts to the durable content.
   *
   * @param random If given, each un-synced change is kept, lost or torn at random; else all are lost.
   */
  crash(random: Random | null): void {
    if (random !== null) {
      for (const change of this.#unsynced) applyWithRandomCrashLoss(this.#durable, change, random);
    }
    this.#unsynced = [];
    this.#unsyncableFrom = Number.POSITIVE_INFINITY;
    this.#content = this.#durable.clone();
  }

  #apply(change: WriteOrTruncate): void {
    applyChangeToContent(this.#content, change);
    this.#unsynced.push(change);
  }
}

/** The bytes of a file, in a buffer that doubles its capacity as it grows. */
class GrowableFileBuffer {
  #buffer = new Uint8Array(0);
  sizeBytes = 0;

  get bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.sizeBytes);
  }

  write(offsetBytes: number, bytes: Uint8Array): void {
    const end = offsetBytes + bytes.length;
    if (end > this.#buffer.length) {
      const grown = new Uint8Array(Math.max(end, this.#buffer.length * 2));
      grown.set(this.bytes);
      this.#buffer = grown;
    }
    this.#buffer.set(bytes, offsetBytes);
    this.sizeBytes = Math.max(this.sizeBytes, end);
  }

  truncate(sizeBytes: number): void {
    if (sizeBytes >= this.sizeBytes) return;
    this.#buffer.fill(0, sizeBytes, this.sizeBytes);
    this.sizeBytes = sizeBytes;
  }

  clone(): GrowableFileBuffer {
    const copy = new GrowableFileBuffer();
    copy.write(0, this.bytes);
    return copy;
  }
}

function firstChangedOffsetOf(change: WriteOrTruncate): number {
  return change.kind === "write" ? change.offsetBytes : change.sizeBytes;
}

function applyChangeToContent(content: GrowableFileBuffer, change: WriteOrTruncate): void {
  if (change.kind === "write") content.write(change.offsetBytes, change.bytes);
  else content.truncate(change.sizeBytes);
}

function applyWithRandomCrashLoss(
  content: GrowableFileBuffer,
  change: WriteOrTruncate,
  random: Random,
): void {
  const roll = random();
  if (roll < 1 / 3) return;
  if (roll < 2 / 3 || change.kind === "truncate") return applyChangeToContent(content, change);
  const { offsetBytes, bytes } = change;
  for (let from = 0; from < bytes.length;) {
    const toSectorEnd = SECTOR_BYTES - (offsetBytes + from) % SECTOR_BYTES;
    const sector = bytes.subarray(from, from + toSectorEnd);
    if (random() < 1 / 2) content.write(offsetBytes + from, sector);
    from += sector.length;
  }
}
