// The date of each readable revision, to the millisecond, in eight bytes each. They are recorded
// from version 4 of the state on.
//
// Dates may go back, when a clock that was ahead is corrected. A revision then counts as no later than
// any that follows it.

import type { ByteWriter } from "../../codec/byte_writer.ts";

/** Read access to the dates of revisions, which are milliseconds since 1970. */
export interface RevisionTimesReader {
  /**
   * The earliest date for which {@linkcode RevisionTimesReader.revisionAt} has a result. Infinity
   * if no date is known.
   */
  readonly earliestMs: number;
  /** Returns the date at which a revision was written; undefined if it is not known. */
  timeOf(revision: number): number | undefined;
  /** Returns the revision that was current at a date; undefined if the date is before all known ones. */
  revisionAt(timeMs: number): number | undefined;
}

/**
 * The dates of up to 1,024 consecutive revisions. Views can share a chunk, because dates are only
 * appended to it.
 */
interface RevisionTimesChunk {
  readonly timesMs: Float64Array;
  /** The earliest date in the chunk, so that a search can skip the whole chunk. */
  earliestMs: number;
}

const CHUNK_REVISIONS = 1_024;

/**
 * Records the wall-clock time of each readable revision, and finds the revision that was current at
 * a given time.
 */
export class RevisionTimes implements RevisionTimesReader {
  /** The array is replaced when a chunk is added or dropped, so that views keep theirs. */
  #chunks: readonly RevisionTimesChunk[] = [];
  /** The revision at index 0 of the first chunk. */
  #base = 0;
  /**
   * The first revision with a date. Its date only says when it was current: it may have been
   * written earlier.
   */
  #first = 0;
  /** The revision after the last one with a date. */
  #end = 0;

  /** Restores the table from the dates of consecutive revisions, of which the last is `revision`. */
  static upTo(revision: number, timesMs: readonly number[]): RevisionTimes {
    const times = new RevisionTimes();
    times.#beginAt(revision + 1 - timesMs.length);
    for (const timeMs of timesMs) times.#append(timeMs);
    return times;
  }

  /** The number of revisions with a date. */
  get size(): number {
    return this.#end - this.#first;
  }

  /** The memory of the dates that a compaction can free. */
  get memoryBytes(): number {
    return Math.max(0, this.size - 1) * Float64Array.BYTES_PER_ELEMENT;
  }

  get earliestMs(): number {
    let earliestMs = Infinity;
    const firstChunkEnd = Math.min(this.#end, this.#base + CHUNK_REVISIONS);
    for (let revision = this.#first; revision < firstChunkEnd; revision++) {
      earliestMs = Math.min(earliestMs, this.#at(revision));
    }
    return this.#chunks.slice(1).reduce((min, each) => Math.min(min, each.earliestMs), earliestMs);
  }

  timeOf(revision: number): number | undefined {
    return revision > this.#first && revision < this.#end ? this.#at(revision) : undefined;
  }

  revisionAt(timeMs: number): number | undefined {
    for (let revision = this.#end - 1; revision >= this.#first; revision--) {
      if (this.#at(revision) <= timeMs) return revision;
      const place = (revision - this.#base) % CHUNK_REVISIONS;
      if (this.#chunkOf(revision).earliestMs > timeMs) revision -= place;
    }
    return undefined;
  }

  /**
   * After an entry is applied: records `dateMs` for the revisions that it added, and drops the
   * dates of those that it compacted.
   */
  advance(
    { revision, compactRevision }: { readonly revision: number; readonly compactRevision: number },
    dateMs: number,
  ): void {
    if (this.size === 0) this.#beginAt(revision);
    else if (compactRevision >= this.#end) this.#beginAt(compactRevision);
    else if (compactRevision > this.#first) this.#dropBefore(compactRevision);
    while (this.#end <= revision) this.#append(dateMs);
  }

  /** Returns a view of the present dates in constant time. Later changes do not affect it. */
  view(): RevisionTimes {
    const view = new RevisionTimes();
    view.#chunks = this.#chunks;
    view.#base = this.#base;
    view.#first = this.#first;
    view.#end = this.#end;
    return view;
  }

  /** Writes one date into a snapshot. `place` counts from 0, the oldest, to `size - 1`. */
  write(writer: ByteWriter, place: number): void {
    writer.varint(this.#at(this.#first + place));
  }

  #beginAt(revision: number): void {
    this.#chunks = [];
    this.#base = this.#first = this.#end = revision;
  }

  #dropBefore(revision: number): void {
    const dropped = Math.floor((revision - this.#base) / CHUNK_REVISIONS);
    this.#chunks = this.#chunks.slice(dropped);
    this.#base += dropped * CHUNK_REVISIONS;
    this.#first = revision;
  }

  #append(timeMs: number): void {
    const place = (this.#end - this.#base) % CHUNK_REVISIONS;
    if (place === 0) {
      const timesMs = new Float64Array(CHUNK_REVISIONS);
      this.#chunks = [...this.#chunks, { timesMs, earliestMs: timeMs }];
    }
    const chunk = this.#chunkOf(this.#end++);
    chunk.timesMs[place] = timeMs;
    chunk.earliestMs = Math.min(chunk.earliestMs, timeMs);
  }

  #chunkOf(revision: number): RevisionTimesChunk {
    return this.#chunks[Math.floor((revision - this.#base) / CHUNK_REVISIONS)]!;
  }

  #at(revision: number): number {
    return this.#chunkOf(revision).timesMs[(revision - this.#base) % CHUNK_REVISIONS]!;
  }
}
