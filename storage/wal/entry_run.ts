// What the scan of a segment keeps of its entries. It keeps no view of the segment's bytes, and no
// record for each entry, since the whole log may not fit in memory.

import type { Entry, LogIndex, LogOutline, LogPosition, Term } from "@raftkv/core/raft";
import { type Extent, maybeExtend } from "./entry_locations.ts";

/** A repair record of a segment. */
export interface ScannedRepair {
  /** The entry, whose payload is empty unless it is a configuration. */
  readonly entry: Entry;
  readonly extent: Extent;
}

/** Returns an entry that shares no memory with its segment. Only a configuration keeps its payload. */
export function detachedFromSegment(entry: Entry): Entry {
  return { ...entry, payload: new Uint8Array(entry.kind === "configuration" ? entry.payload : []) };
}

/** Contiguous entries of a segment; at least one. */
export class EntryRun {
  readonly first: LogIndex;
  /** Term of the entry before the first; may be null if the first is corrupt. */
  readonly previousTerm: Term | null;
  /** The number of entries, including the corrupt ones. */
  count = 0;
  /** The first entry of the run, and that of each later term. */
  readonly terms: LogOutline["terms"][number][] = [];
  readonly configurations: Entry[] = [];
  readonly corrupt: LogPosition[] = [];
  /** The locations of the intact entries. */
  readonly extents: Extent[] = [];

  constructor(first: LogIndex, previousTerm: Term | null) {
    this.first = first;
    this.previousTerm = previousTerm;
  }

  /**
   * Adds the next entry.
   *
   * @param frame The extent of its frame alone. `isChained` says that all frames since the entry
   *   before it are valid.
   */
  add(entry: Entry, frame: { readonly extent: Extent; readonly isChained: boolean }): void {
    this.#count(entry, entry.timeMs);
    if (entry.kind === "configuration") this.configurations.push(detachedFromSegment(entry));
    const last = frame.isChained ? this.extents.at(-1) : undefined;
    const { endBytes } = frame.extent;
    if (last !== undefined && maybeExtend(last, { index: entry.index, endBytes })) return;
    this.extents.push(frame.extent);
  }

  /** Adds the next entry, which is corrupt. */
  addCorrupt(entry: LogPosition): void {
    this.#count(entry, null);
    this.corrupt.push(entry);
  }

  #count({ index, term }: LogPosition, timeMs: number | null): void {
    this.count++;
    if (term !== this.terms.at(-1)?.term) this.terms.push({ index, term, timeMs });
  }
}
