// The terms of the stored entries, as one position for each change of term.

import type { LogIndex, LogPosition, Term } from "@raftkv/core/raft";

/** Terms of the stored log. */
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

  /** Returns the term of a stored entry or of the base; null for another index. */
  termAt(index: LogIndex): Term | null {
    if (index < this.base.index || index > this.#lastIndex) return null;
    return this.#runs.findLast((run) => run.index <= index)?.term ?? null;
  }

  /** Adds contiguous entries, which replace those from their first index on. */
  put(entries: Iterable<LogPosition> & { readonly length: number }): void {
    const [first] = entries;
    if (first === undefined) return;
    while (this.#runs.length > 1 && this.#runs.at(-1)!.index >= first.index) this.#runs.pop();
    for (const { index, term } of entries) {
      if (term !== this.#runs.at(-1)!.term) this.#runs.push({ index, term });
      this.#lastIndex = index;
    }
  }

  /** Removes entries up to and including `index`, which is stored. */
  dropThrough(index: LogIndex): void {
    const term = this.termAt(index);
    if (term === null) return;
    const kept = this.#runs.filter((run) => run.index > index);
    this.#runs = [{ index, term }, ...kept];
  }
}
