// The terms of a log, as one position for each change of term.

import { indexAfter, indexBefore, type LogIndex, type LogPosition, type Term } from "../ids.ts";

/** The terms of the entries of a log. */
export class TermIndex {
  /** The index and term of the first entry of each term. The first element is the base of the log. */
  #runs: LogPosition[];
  #lastIndex: LogIndex;

  /**
   * Starts without entries.
   *
   * @param base The position right before the log.
   */
  constructor(base: LogPosition) {
    this.#runs = [base];
    this.#lastIndex = base.index;
  }

  /** Position before the first stored entry. */
  get base(): LogPosition {
    return this.#runs[0]!;
  }

  /** Position of the last stored entry, or the base if there is none. */
  get last(): LogPosition {
    return { index: this.#lastIndex, term: this.#runs.at(-1)!.term };
  }

  /** The index of the last stored entry, or of the base. */
  get lastIndex(): LogIndex {
    return this.#lastIndex;
  }

  /** The term of the last stored entry, or of the base. */
  get lastTerm(): Term {
    return this.#runs[this.#runs.length - 1]!.term;
  }

  /** Returns the term of a stored entry or of the base; null for another index. */
  termAt(index: LogIndex): Term | null {
    if (index < this.base.index || index > this.#lastIndex) return null;
    let at = this.#runs.length - 1;
    while (this.#runs[at]!.index > index) at--;
    return this.#runs[at]!.term;
  }

  /** Returns the index of the first entry of a term after `term`; the next index if there is none. */
  firstIndexAfterTerm(term: Term): LogIndex {
    const run = this.#runs.find((run) => run.term > term);
    if (run === undefined) return indexAfter(this.#lastIndex);
    return run === this.base ? indexAfter(run.index) : run.index;
  }

  /** Adds the entries up to `last`. Those before it have the term of the last stored entry. */
  extendTo({ index, term }: LogPosition): void {
    if (term !== this.lastTerm) this.#runs.push({ index, term });
    this.#lastIndex = index;
  }

  /** Removes the entry at `from`, which is after the base, and all after it. */
  truncateFrom(from: LogIndex): void {
    if (from > this.#lastIndex) return;
    while (this.#runs.length > 1 && this.#runs.at(-1)!.index >= from) this.#runs.pop();
    this.#lastIndex = indexBefore(from);
  }

  /** Adds contiguous entries, which replace those from their first index on. */
  put(entries: readonly LogPosition[]): void {
    const [first] = entries;
    if (first !== undefined) this.truncateFrom(first.index);
    for (const entry of entries) this.extendTo(entry);
  }

  /** Removes entries up to and including `index`, which is stored. */
  dropThrough(index: LogIndex): void {
    const term = this.termAt(index);
    if (term === null) return;
    const kept = this.#runs.filter((run) => run.index > index);
    this.#runs = [{ index, term }, ...kept];
  }

  /** Removes all entries, and starts again after `base`. */
  reset(base: LogPosition): void {
    this.#runs = [base];
    this.#lastIndex = base.index;
  }

  /** Returns all fields as plain data. */
  toJSON(): object {
    return { runs: this.#runs, lastIndex: this.#lastIndex };
  }
}
