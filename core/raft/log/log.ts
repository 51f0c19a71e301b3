// The part of the log that a node has in memory. `DurabilityTracker` tracks which entries are
// durable.

import { invariant } from "../../assert.ts";
import { type Entry, isCorrupt, type StoredEntry } from "../entry.ts";
import {
  countLargePayloadBytesByBuffer,
  EntryList,
  type LargePayloadBytesByBuffer,
} from "./entry_list.ts";
import { indexAfter, indexBefore, type LogIndex, type LogPosition, type Term } from "../ids.ts";

/**
 * The entries after {@linkcode RaftLog.base}, contiguous and with terms that never decrease. Of a
 * corrupt entry only the index and term are known. That is enough to compare logs and to vote, but
 * no entry from the first corrupt one on may be committed or replicated.
 */
export class RaftLog {
  #base: LogPosition;
  readonly #entries = new EntryList();
  /** Indexes of corrupt entries, in order; usually none. */
  #corrupt: LogIndex[] = [];

  /** @param entries The contiguous entries right after `base`. They are iterated twice. */
  constructor(base: LogPosition, entries: Iterable<StoredEntry>) {
    this.#base = base;
    const use = countLargePayloadBytesByBuffer(entries);
    for (const entry of entries) this.append(entry, use);
    // Recovered payloads are views of whole segments, which a quiet node would keep in memory.
    this.#entries.copySmallPayloads();
  }

  /** The positions of the corrupt entries, in order. */
  get corrupt(): readonly LogPosition[] {
    return this.#corrupt.map((index) => ({ index, term: this.termAt(index) as Term }));
  }

  /** The last entry before any that is corrupt. */
  get intactIndex(): LogIndex {
    const first = this.#corrupt[0];
    return first === undefined ? this.lastIndex : indexBefore(first);
  }

  /** Whether the entry at `index` is corrupt. */
  isCorrupt(index: LogIndex): boolean {
    return this.#corrupt.includes(index);
  }

  /**
   * Replaces a corrupt entry by its copy from another node. Returns false unless the log has a
   * corrupt entry with that index and term.
   */
  maybeRestore(entry: Entry): boolean {
    if (!this.isCorrupt(entry.index) || this.termAt(entry.index) !== entry.term) return false;
    this.#entries.restore(entry.index - this.#base.index - 1, entry);
    this.#corrupt = this.#corrupt.filter((index) => index !== entry.index);
    return true;
  }

  /** The position just before the first entry, which is that of the last compacted entry. */
  get base(): LogPosition {
    return this.#base;
  }

  /** Index of the last entry, or of the base if there is none. */
  get lastIndex(): LogIndex {
    return indexAfter(this.#base.index, this.#entries.length);
  }

  /** Position of the last entry, or the base if there is none. */
  get last(): LogPosition {
    return this.#entries.at(this.#entries.length - 1) ?? this.#base;
  }

  /** Returns the term at `index`, or null before the base and beyond the end. */
  termAt(index: LogIndex): Term | null {
    if (index === this.#base.index) return this.#base.term;
    return this.#entries.termAt(index - this.#base.index - 1) ?? null;
  }

  /** Whether the log has this position, as an entry or as its base. */
  matches(position: LogPosition): boolean {
    return this.termAt(position.index) === position.term;
  }

  /** Returns the entry at `index`, which must be in the log and intact. */
  entry(index: LogIndex): Entry {
    const entry = this.#entries.at(index - this.#base.index - 1);
    invariant(
      entry !== undefined,
      "the entry is in the log",
      () => ({ index, base: this.#base.index }),
    );
    invariant(!isCorrupt(entry), "the entry is intact", () => entry);
    return entry;
  }

  /**
   * Appends the entry that follows the last one.
   *
   * @param use The result of `countLargePayloadBytesByBuffer` for all entries that are being appended together.
   */
  append(entry: StoredEntry, use?: LargePayloadBytesByBuffer): void {
    const last = this.last;
    invariant(entry.index === last.index + 1, "the log has no gap", () => ({ last, entry }));
    invariant(entry.term >= last.term, "terms in the log never go back", () => ({ last, entry }));
    this.#entries.push(entry, use);
    if (isCorrupt(entry)) this.#corrupt.push(entry.index);
  }

  /** Removes the entry at `from` and all after it. */
  truncateFrom(from: LogIndex): void {
    invariant(from > this.#base.index, "the compacted log is never cut", () => ({ from }));
    this.#entries.truncate(from - this.#base.index - 1);
    if (this.#corrupt.length > 0) this.#corrupt = this.#corrupt.filter((index) => index < from);
  }

  /** Returns the entries in (after, through], which must be in the log and intact. */
  slice(after: LogIndex, through: LogIndex): Entry[] {
    this.#checkIntact(after, through);
    const slice = this.#entries.slice(after - this.#base.index, through - this.#base.index);
    return slice as Entry[];
  }

  /** Returns the size of the entries that `slice` would return, without making an object of each. */
  sizeBytesOf(after: LogIndex, through: LogIndex): number {
    this.#checkIntact(after, through);
    let bytes = 0;
    for (let at = after - this.#base.index; at < through - this.#base.index; at++) {
      bytes += this.#entries.sizeBytesAt(at);
    }
    return bytes;
  }

  #checkIntact(after: LogIndex, through: LogIndex): void {
    invariant(after >= this.#base.index, "the entries are in the log", () => ({ after }));
    invariant(
      !this.#corrupt.some((index) => index > after && index <= through),
      "the entries are intact",
      () => ({ after, through, corrupt: this.#corrupt }),
    );
  }

  /**
   * Yields the intact entries after `after`, one at a time: an array of them would take several
   * times the log's memory.
   */
  *intactEntriesAfter(after: LogIndex): Generator<Entry> {
    for (let at = Math.max(0, after - this.#base.index); at < this.#entries.length; at++) {
      const entry = this.#entries.at(at)!;
      if (!isCorrupt(entry)) yield entry;
    }
  }

  /** Returns entries from `first` on, up to `bytesMax` bytes but at least one if there is any. */
  batchFrom(first: LogIndex, bytesMax: number): Entry[] {
    const start = first - this.#base.index - 1;
    invariant(start >= 0, "the entries are in the log", () => ({ first }));
    invariant(this.#corrupt.length === 0, "only an intact log is sent", () => this.#corrupt);
    let end = start;
    for (let bytes = 0; end < this.#entries.length; end++) {
      bytes += this.#entries.sizeBytesAt(end);
      if (bytes > bytesMax && end > start) break;
    }
    return this.#entries.slice(start, end) as Entry[];
  }

  /**
   * Returns the last position at or before `from` whose term is at most `term`: the last at which
   * this log may agree with one that has `term` at `from`. Each refused append thus skips a whole
   * diverging term instead of one entry (§5.3, end).
   */
  findConflictByTerm(from: LogIndex, term: Term): LogPosition {
    let index = from < this.lastIndex ? from : this.lastIndex;
    while (index > this.#base.index) {
      const held = this.termAt(index) as Term;
      if (held <= term) return { index, term: held };
      index = indexBefore(index);
    }
    return this.#base;
  }

  /** Returns the index of the first entry of a term after `term`, which must be in the log. */
  firstIndexAfterTerm(term: Term): LogIndex {
    let low = indexAfter(this.#base.index);
    let high = this.lastIndex;
    while (low < high) {
      const middle = indexAfter(low, Math.floor((high - low) / 2));
      if (this.termAt(middle)! > term) high = middle;
      else low = indexAfter(middle);
    }
    return low;
  }

  /**
   * Returns the lowest index such that the entries after it, up to `through`, take at most
   * `bytesMax`. It is never before the base.
   */
  firstIndexWithin(bytesMax: number, through: LogIndex): LogIndex {
    let at = through - this.#base.index;
    for (let bytes = 0; at > 0; at--) {
      bytes += this.#entries.sizeBytesAt(at - 1);
      if (bytes > bytesMax) break;
    }
    return indexAfter(this.#base.index, Math.max(0, at));
  }

  /** Removes the entries up to and including `through`, which must be in the log. */
  compact(through: LogIndex): void {
    if (through <= this.#base.index) return;
    const term = this.termAt(through);
    invariant(
      term !== null,
      "the entry is in the log",
      () => ({ through, base: this.#base.index }),
    );
    this.#entries.deleteBefore(through - this.#base.index);
    this.#base = { index: through, term };
    if (this.#corrupt.length > 0) this.#corrupt = this.#corrupt.filter((index) => index > through);
  }

  /** Returns all fields as plain data. */
  toJSON(): object {
    return { base: this.#base, entries: this.#entries.slice(0), corrupt: this.#corrupt };
  }

  /** Replaces all entries by a snapshot that ends at `base`. */
  reset(base: LogPosition): void {
    this.#base = base;
    this.#entries.truncate(0);
    this.#corrupt = [];
  }
}
