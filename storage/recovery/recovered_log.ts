// Assembles the log from the entries of its segments.

import {
  type Entry,
  indexBefore,
  isCorrupt,
  type LogIndex,
  type LogPosition,
  type Term,
} from "@raftkv/core/raft";
import { ScannedEntries } from "../wal/scanned_entries.ts";
import type { EntryRun } from "../wal/segment_scan.ts";

/** The log as it is assembled from the segments, one after another, during recovery. */
export class RecoveredLog {
  #base: LogPosition;
  readonly #entries = new ScannedEntries();

  /**
   * Starts without entries.
   *
   * @param base The position right before the log.
   */
  constructor(base: LogPosition) {
    this.#base = base;
  }

  /** Position before the first entry. */
  get base(): LogPosition {
    return this.#base;
  }

  /** All entries after the base. */
  get entries(): ScannedEntries {
    return this.#entries;
  }

  /** Position of the last entry. */
  get last(): LogPosition {
    const { index, term } = this.#entries.get(this.#entries.length - 1) ?? this.#base;
    return { index, term };
  }

  /** Returns the term of the entry at `index`, or null if it is unknown. */
  termAt(index: LogIndex): Term | null {
    if (index === this.#base.index) return this.#base.term;
    return this.#entries.get(index - this.#base.index - 1)?.term ?? null;
  }

  /**
   * Adds contiguous entries; they replace those from their first index on.
   *
   * @returns The reason why the entries do not fit onto the log, or null if they were added.
   */
  add(run: EntryRun): string | null {
    const previousIndex = indexBefore(run.entries.get(0)!.index);
    if (previousIndex > this.last.index) {
      return "Log entries are missing before those of this segment";
    }
    if (previousIndex < this.#base.index) {
      if (run.previousTerm === null) return "Corrupt entries precede the start of the log";
      // These entries overwrote entries in segments that have since been removed. They are
      // contiguous themselves, so the log starts with them.
      this.#base = { index: previousIndex, term: run.previousTerm };
    } else if (run.previousTerm !== null && this.termAt(previousIndex) !== run.previousTerm) {
      return "Its entries do not match the term of the preceding entry";
    }
    this.#entries.replaceFrom(previousIndex - this.#base.index, run.entries);
    return null;
  }

  /**
   * Replaces corrupt entries with the intact copies from repair records, matched by index and term.
   */
  repair(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const at = entry.index - this.#base.index - 1;
      const held = this.#entries.get(at);
      // If there is no such corrupt entry, it was overwritten or compacted after its repair.
      const isRepairTarget = held !== undefined && isCorrupt(held) && held.term === entry.term;
      if (isRepairTarget) this.#entries.set(at, entry);
    }
  }

  /** Positions of the corrupt entries. */
  get lost(): readonly LogPosition[] {
    return Iterator.from(this.#entries).filter(isCorrupt).toArray();
  }
}
