// A node's log: the terms of all its entries, and the newest entries themselves. Older entries are
// only in storage, from where `read_back.ts` fetches them. `DurabilityTracker` tracks which entries
// are durable.

import { invariant } from "../../assert.ts";
import { type Entry, entrySizeBytes, isCorrupt, type StoredEntry } from "../entry.ts";
import {
  countLargePayloadBytesByBuffer,
  EntryWindow,
  type LargePayloadBytesByBuffer,
  storedSizeBytes,
  withoutOversizedBuffer,
} from "./entry_window.ts";
import {
  indexAfter,
  indexBefore,
  indexMin,
  type LogIndex,
  type LogPosition,
  type Term,
} from "../ids.ts";
import type { LogOutline } from "../persist.ts";
import { TermIndex } from "./term_index.ts";

/**
 * The most entries that stay in memory once they are applied. Small entries are cheap to read again,
 * and each may keep a larger buffer alive.
 */
const APPLIED_ENTRIES_IN_MEMORY_MAX = 2_048;

/**
 * The entries after {@linkcode RaftLog.base}, contiguous and with terms that never decrease. Of a
 * corrupt entry only the index and term are known. That is enough to compare logs and to vote, but
 * no entry from the first corrupt one on may be committed or replicated.
 */
export class RaftLog {
  readonly #terms: TermIndex;
  /** The entries after `unloadedIndex`. */
  readonly #window = new EntryWindow();
  /** Copies of corrupt entries before the window, until they are durable. */
  readonly #restored = new Map<LogIndex, Entry>();
  /** The timestamps that outlive their entries in memory; null until the entry is seen. */
  readonly #times = new Map<LogIndex, number | null>();
  /** Indexes of corrupt entries, in order; usually none. */
  #corrupt: LogIndex[] = [];
  #unappliedBytes = 0;

  /**
   * @param entries The newest entries, contiguous.
   * @param older Describes the entries between `base` and those, if there are any.
   */
  constructor(base: LogPosition, entries: readonly StoredEntry[], older?: LogOutline) {
    this.#terms = new TermIndex(base);
    if (older !== undefined) {
      for (const start of older.terms) {
        this.#terms.extendTo(start);
        this.#times.set(start.index, start.timeMs);
      }
      this.#terms.extendTo(older.last);
      this.#corrupt = older.corrupt.map(({ index }) => index);
    }
    const use = countLargePayloadBytesByBuffer(entries);
    for (const entry of entries) this.append(entry, use);
    this.#unappliedBytes = 0;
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

  /** Records that entries which have left memory are corrupt in storage. */
  markCorrupt(indexes: readonly LogIndex[]): void {
    this.#corrupt = [...new Set([...this.#corrupt, ...indexes])].sort((a, b) => a - b);
  }

  /**
   * Replaces a corrupt entry by an intact copy. Returns false unless the log has a corrupt entry with
   * that index and term.
   */
  maybeRestore(entry: Entry): boolean {
    if (!this.isCorrupt(entry.index) || this.termAt(entry.index) !== entry.term) return false;
    if (entry.index <= this.unloadedIndex) this.#restored.set(entry.index, entry);
    else this.#window.set(this.#positionOf(entry.index), withoutOversizedBuffer(entry));
    this.#noteTime(entry);
    this.#corrupt = this.#corrupt.filter((index) => index !== entry.index);
    return true;
  }

  /** The position just before the first entry, which is that of the last compacted entry. */
  get base(): LogPosition {
    return this.#terms.base;
  }

  /** Index of the last entry, or of the base if there is none. */
  get lastIndex(): LogIndex {
    return this.#terms.lastIndex;
  }

  /** Position of the last entry, or the base if there is none. */
  get last(): LogPosition {
    return this.#terms.last;
  }

  /** The last entry that has left memory, or the base. */
  get unloadedIndex(): LogIndex {
    return (this.lastIndex - this.#window.length) as LogIndex;
  }

  /** About how many bytes were appended since the node's start, and are not applied yet. */
  get unappliedBytes(): number {
    return this.#unappliedBytes;
  }

  /** Returns the term at `index`, or null before the base and beyond the end. */
  termAt(index: LogIndex): Term | null {
    return this.#terms.termAt(index);
  }

  /** Whether the log has this position, as an entry or as its base. */
  matches(position: LogPosition): boolean {
    return this.termAt(position.index) === position.term;
  }

  /** Returns the entry at `index` if it is in memory and intact. */
  entryInMemory(index: LogIndex): Entry | undefined {
    const entry = this.#window.at(this.#positionOf(index)) ?? this.#restored.get(index);
    return entry === undefined || isCorrupt(entry) ? undefined : entry;
  }

  /** Returns the entry at `index`, which must be in memory and intact. */
  entry(index: LogIndex): Entry {
    const entry = this.entryInMemory(index);
    invariant(entry !== undefined, "the entry is in memory and intact", () => ({ index }));
    return entry;
  }

  /**
   * Returns the timestamp of an entry, or null if it is unknown. It is known while the entry is in
   * memory. For the first entry of a term, and after `keepTimeOf`, it is known at the latest once the
   * entry is applied.
   */
  timeAt(index: LogIndex): number | null {
    return this.#times.get(index) ?? this.entryInMemory(index)?.timeMs ?? null;
  }

  /** Keeps the timestamp of the entry at `index`, which is not applied yet and need not exist. */
  keepTimeOf(index: LogIndex): void {
    this.#times.set(index, this.timeAt(index));
  }

  #noteTime({ index, timeMs }: Entry): void {
    if (this.#times.has(index)) this.#times.set(index, timeMs);
  }

  /**
   * Appends the entry that follows the last one.
   *
   * @param use The result of `countLargePayloadBytesByBuffer` for all entries that are being appended together.
   */
  append(entry: StoredEntry, use?: LargePayloadBytesByBuffer): void {
    const { lastIndex, lastTerm } = this.#terms;
    invariant(entry.index === lastIndex + 1, "the log has no gap", () => ({ lastIndex, entry }));
    invariant(
      entry.term >= lastTerm,
      "terms in the log never go back",
      () => ({ lastTerm, entry }),
    );
    if (entry.term > lastTerm) this.#times.set(entry.index, null);
    this.#terms.extendTo(entry);
    this.#window.push(withoutOversizedBuffer(entry, use));
    this.#unappliedBytes += storedSizeBytes(entry);
    if (isCorrupt(entry)) this.#corrupt.push(entry.index);
    else this.#noteTime(entry);
  }

  /** Records that the host applies an entry. */
  onApplied(entry: Entry): void {
    this.#noteTime(entry);
    const restBytes = entry.index === this.lastIndex ? 0 : this.#unappliedBytes;
    this.#unappliedBytes = Math.max(0, restBytes - entrySizeBytes(entry));
  }

  /**
   * Drops the oldest entries from memory, until the rest takes at most `bytesMax`.
   *
   * @param limits `through` is the last entry that may go. Storage must hold it with the same term.
   */
  unload(
    limits: { readonly through: LogIndex; readonly applied: LogIndex; readonly bytesMax: number },
  ): void {
    const { through, applied, bytesMax } = limits;
    const window = this.#window;
    for (let index = this.unloadedIndex + 1; index <= through; index++) {
      const isSurplus = index <= applied && window.length > APPLIED_ENTRIES_IN_MEMORY_MAX;
      if (!isSurplus && window.memoryBytes <= bytesMax) break;
      window.shift();
    }
    if (this.#restored.size > 0) deleteKeys(this.#restored, (index) => index <= through);
  }

  /** Removes the entry at `from` and all after it. */
  truncateFrom(from: LogIndex): void {
    invariant(from > this.base.index, "the compacted log is never cut", () => ({ from }));
    const sizeBytes = this.#window.truncate(this.#positionOf(from));
    this.#unappliedBytes = Math.max(0, this.#unappliedBytes - sizeBytes);
    this.#terms.truncateFrom(from);
    deleteKeys(this.#restored, (index) => index >= from);
    for (const index of this.#times.keys()) if (index >= from) this.#times.set(index, null);
    if (this.#corrupt.length > 0) this.#corrupt = this.#corrupt.filter((index) => index < from);
  }

  /** Returns the entries in (after, through], which must be in memory and intact. */
  slice(after: LogIndex, through: LogIndex): Entry[] {
    invariant(after >= this.unloadedIndex, "the entries are in memory", () => ({ after }));
    invariant(
      !this.#corrupt.some((index) => index > after && index <= through),
      "the entries are intact",
      () => ({ after, through, corrupt: this.#corrupt }),
    );
    return this.#window.slice(
      this.#positionOf(after) + 1,
      this.#positionOf(through) + 1,
    ) as Entry[];
  }

  /** Returns the size of those entries in (after, through] that are in memory. */
  sizeBytesInMemory(after: LogIndex, through: LogIndex): number {
    let bytes = 0;
    const last = this.#positionOf(through);
    for (let at = Math.max(0, this.#positionOf(after) + 1); at <= last; at++) {
      bytes += storedSizeBytes(this.#window.at(at)!);
    }
    return bytes;
  }

  /** Returns the intact entries after `after` that have not left memory. */
  entriesInMemoryAfter(after: LogIndex): Entry[] {
    return this.#window.slice(Math.max(0, this.#positionOf(after) + 1))
      .filter((entry): entry is Entry => !isCorrupt(entry));
  }

  /**
   * Returns entries from `first` on, which must not have left memory, up to `bytesMax` bytes but at
   * least one if there is any.
   */
  batchFrom(first: LogIndex, bytesMax: number): Entry[] {
    const start = this.#positionOf(first);
    invariant(start >= 0, "the entries are in memory", () => ({ first }));
    invariant(this.#corrupt.length === 0, "only an intact log is sent", () => this.#corrupt);
    let end = start;
    for (let bytes = 0; end < this.#window.length; end++) {
      bytes += storedSizeBytes(this.#window.at(end)!);
      if (bytes > bytesMax && end > start) break;
    }
    return this.#window.slice(start, end) as Entry[];
  }

  /**
   * Returns the last position at or before `from` whose term is at most `term`: the last at which
   * this log may agree with one that has `term` at `from`. Each refused append thus skips a whole
   * diverging term instead of one entry (§5.3, end).
   */
  findConflictByTerm(from: LogIndex, term: Term): LogPosition {
    const index = indexMin(from, indexBefore(this.firstIndexAfterTerm(term)));
    return index > this.base.index ? { index, term: this.termAt(index) as Term } : this.base;
  }

  /** Returns the index of the first entry of a term after `term`; the next index if there is none. */
  firstIndexAfterTerm(term: Term): LogIndex {
    return this.#terms.firstIndexAfterTerm(term);
  }

  /** Removes the entries up to and including `through`, which must be in the log. */
  compact(through: LogIndex): void {
    if (through <= this.base.index) return;
    invariant(through <= this.lastIndex, "the entry is in the log", () => ({ through }));
    while (this.unloadedIndex < through) this.#window.shift();
    this.#terms.dropThrough(through);
    deleteKeys(this.#restored, (index) => index <= through);
    deleteKeys(this.#times, (index) => index <= through);
    if (this.#corrupt.length > 0) this.#corrupt = this.#corrupt.filter((index) => index > through);
  }

  /** Returns all fields as plain data. */
  toJSON(): object {
    return {
      terms: this.#terms,
      restored: [...this.#restored.values()],
      times: [...this.#times],
      corrupt: this.#corrupt,
      unappliedBytes: this.#unappliedBytes,
      ...this.#window.toJSON(),
    };
  }

  /**
   * Continues after an installed snapshot that ends at `last`. Later entries stay only if the log has
   * that one (§7, step 6). Returns whether it had.
   */
  restartAfter(last: LogPosition): boolean {
    const isKept = this.matches(last);
    if (isKept) this.compact(last.index);
    else {
      this.truncateFrom(indexAfter(this.base.index));
      this.#times.clear();
      this.#terms.reset(last);
    }
    this.#unappliedBytes = 0;
    this.keepTimeOf(indexAfter(last.index));
    return isKept;
  }

  #positionOf(index: LogIndex): number {
    return index - this.unloadedIndex - 1;
  }
}

function deleteKeys(map: Map<LogIndex, unknown>, isMeant: (index: LogIndex) => boolean): void {
  for (const index of map.keys()) if (isMeant(index)) map.delete(index);
}
