// Assembles the log from the scans of its segments.

import {
  type Entry,
  indexAfter,
  indexBefore,
  type LogIndex,
  type LogOutline,
  type LogPosition,
  type Term,
  TermIndex,
} from "@raftkv/core/raft";
import { EntryLocations } from "../wal/entry_locations.ts";
import type { EntryRun, ScannedRepair } from "../wal/entry_run.ts";

/** The log as it is assembled from the segments, one after another, during recovery. */
export class RecoveredLog {
  /** The terms of the entries. */
  readonly terms: TermIndex;
  /** The locations of the entries. */
  readonly locations: EntryLocations = new EntryLocations();
  #termStarts: LogOutline["terms"] = [];
  #configurations: readonly Entry[] = [];
  /** The corrupt entries by their indexes, in order. */
  readonly #lost = new Map<LogIndex, LogPosition>();

  /**
   * Starts without entries.
   *
   * @param base The position right before the log.
   */
  constructor(base: LogPosition) {
    this.terms = new TermIndex(base);
  }

  /** Position before the first entry. */
  get base(): LogPosition {
    return this.terms.base;
  }

  /** Position of the last entry. */
  get last(): LogPosition {
    return this.terms.last;
  }

  /** Returns the term of the entry at `index`, or null if it is unknown. */
  termAt(index: LogIndex): Term | null {
    return this.terms.termAt(index);
  }

  /**
   * Adds contiguous entries of the segment `name`; they replace those from their first index on.
   *
   * @returns The reason why the entries do not fit onto the log, or null if they were added.
   */
  add(name: string, run: EntryRun): string | null {
    const previousIndex = indexBefore(run.first);
    if (previousIndex > this.last.index) {
      return "Log entries are missing before those of this segment";
    }
    if (previousIndex < this.base.index) {
      if (run.previousTerm === null) return "Corrupt entries precede the start of the log";
      // These entries overwrote entries in segments that have since been removed. They are
      // contiguous themselves, so the log starts with them.
      this.terms.reset({ index: previousIndex, term: run.previousTerm });
    } else if (run.previousTerm !== null && this.termAt(previousIndex) !== run.previousTerm) {
      return "Its entries do not match the term of the preceding entry";
    }
    const isKept = ({ index }: LogPosition) => index < run.first;
    this.terms.truncateFrom(run.first);
    const starts = run.terms.filter(({ term }, at) => at > 0 || term !== this.terms.lastTerm);
    this.#termStarts = [...this.#termStarts.filter(isKept), ...starts];
    for (const start of starts) this.terms.extendTo(start);
    this.terms.extendTo({ index: indexAfter(previousIndex, run.count), term: this.terms.lastTerm });
    this.#configurations = [...this.#configurations.filter(isKept), ...run.configurations];
    for (const lost of this.#lost.values()) if (!isKept(lost)) this.#lost.delete(lost.index);
    for (const lost of run.corrupt) this.#lost.set(lost.index, lost);
    this.locations.truncateFrom(run.first);
    for (const extent of run.extents) this.locations.push({ ...extent, name });
    return null;
  }

  /** Adds the repair records of the segment `name`, matched to the entries by index and term. */
  repair(name: string, repairs: readonly ScannedRepair[]): void {
    for (const { entry, extent } of repairs) {
      // If there is no such entry, it was overwritten or compacted after its repair.
      if (entry.index <= this.base.index || this.termAt(entry.index) !== entry.term) continue;
      this.locations.addRepair({ ...extent, name });
      if (!this.#lost.delete(entry.index) || entry.kind !== "configuration") continue;
      this.#configurations = [...this.#configurations, entry].sort((a, b) => a.index - b.index);
    }
  }

  /** Positions of the corrupt entries. */
  get lost(): readonly LogPosition[] {
    return [...this.#lost.values()];
  }

  /** Describes the entries up to `through`, which is in the log. */
  outlineThrough(through: LogIndex): LogOutline {
    const isIncluded = ({ index }: LogPosition) => index <= through;
    return {
      last: { index: through, term: this.termAt(through)! },
      terms: this.#termStarts.filter(isIncluded),
      configurations: this.#configurations.filter(isIncluded),
      corrupt: this.lost.filter(isIncluded),
    };
  }
}
