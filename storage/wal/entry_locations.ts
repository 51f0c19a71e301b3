// Where the entries of the log are in the segments. There is one record for each 256 KiB, and none for
// each entry, so a long log takes little memory.

import { type EntryRange, type LogIndex, memoryBytesOfEntries } from "@raftkv/core/raft";
import type { ChecksumSeed } from "./frame.ts";

/** An extent ends at this size, unless its only entry is larger. */
const EXTENT_BYTES_MAX = 262_144;

/** A chain of frames in a segment that holds contiguous entries, among other records. */
export interface Extent {
  readonly first: LogIndex;
  /** The number of entries. Frames of later ones do not count, since they were replaced. */
  count: number;
  readonly offsetBytes: number;
  endBytes: number;
  /** Seeds the checksum of the first frame. */
  readonly link: ChecksumSeed;
}

/** An extent with the name of its segment. */
export interface NamedExtent extends Extent {
  readonly name: string;
}

/**
 * Adds the frame of an entry to an extent of the same segment. Returns false if the entry does not
 * follow those of the extent, or does not fit.
 */
export function maybeExtend(
  extent: Extent,
  { index, endBytes }: { readonly index: LogIndex; readonly endBytes: number },
): boolean {
  const fits = index === extent.first + extent.count &&
    endBytes - extent.offsetBytes <= EXTENT_BYTES_MAX;
  if (!fits) return false;
  extent.count++;
  extent.endBytes = endBytes;
  return true;
}

/** The locations of the stored entries. An entry that is corrupt at the start has none. */
export class EntryLocations {
  /** In the order of their entries. */
  #extents: NamedExtent[] = [];
  /** The repair records, each of which replaces one entry. */
  readonly #repairs = new Map<LogIndex, NamedExtent>();
  #droppedIndex = 0;
  #removals = 0;

  /** The entries up to this index are removed, or are about to be. */
  get droppedIndex(): number {
    return this.#droppedIndex;
  }

  /** A counter that grows whenever entries are removed or replaced. */
  get removals(): number {
    return this.#removals;
  }

  /** Adds an extent whose entries follow all others. */
  push(extent: NamedExtent): void {
    this.#extents.push(extent);
  }

  /** Adds the extent of a repair record. */
  addRepair(extent: NamedExtent): void {
    this.#repairs.set(extent.first, extent);
  }

  /** Removes the entry at `from` and all after it. */
  truncateFrom(from: number): void {
    this.#removals++;
    this.#droppedIndex = Math.min(this.#droppedIndex, from - 1);
    while ((this.#extents.at(-1)?.first ?? -Infinity) >= from) this.#extents.pop();
    const last = this.#extents.at(-1);
    if (last !== undefined) last.count = Math.min(last.count, from - last.first);
    for (const index of this.#repairs.keys()) if (index >= from) this.#repairs.delete(index);
  }

  /** Removes the entries up to and including `through`. */
  dropThrough(through: LogIndex): void {
    this.#removals++;
    this.#droppedIndex = Math.max(this.#droppedIndex, through);
    this.#extents = this.#extents.filter(({ first, count }) => first + count - 1 > through);
    for (const index of this.#repairs.keys()) if (index <= through) this.#repairs.delete(index);
  }

  /** Removes all entries, for a new log after `base`. */
  reset(base: LogIndex): void {
    this.truncateFrom(0);
    this.#droppedIndex = base;
  }

  /**
   * Returns copies of the extents to read for a range, as many as its limit in bytes asks for, and the
   * last entry that they are to give.
   */
  find({ first, last, bytesMax }: EntryRange): { extents: NamedExtent[]; last: LogIndex } {
    const overlaps = (extent: Extent) =>
      extent.first <= last && extent.first + extent.count > first;
    const candidates = [
      ...this.#extents.filter(overlaps),
      ...this.#repairs.values().filter(overlaps),
    ]
      .sort((a, b) => a.first - b.first);
    const extents: NamedExtent[] = [];
    let bytes = 0;
    for (const extent of candidates) {
      bytes += extent.endBytes - extent.offsetBytes;
      if (bytes > bytesMax && extent.first > first) {
        return { extents, last: extent.first - 1 as LogIndex };
      }
      extents.push({ ...extent });
    }
    return { extents, last };
  }

  /** Returns the last entry that must stay on disk if the later ones may take `memoryBytes`; else 0. */
  lastIndexBeyond(memoryBytes: number): LogIndex {
    let bytes = 0;
    const beyond = [...this.#extents, ...this.#repairs.values()].sort((a, b) => a.first - b.first)
      .findLast(({ count, offsetBytes, endBytes }) =>
        (bytes += memoryBytesOfEntries(count, endBytes - offsetBytes)) > memoryBytes
      );
    return (beyond === undefined ? 0 : beyond.first + beyond.count - 1) as LogIndex;
  }
}
