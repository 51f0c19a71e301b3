// Records every entry that any disk has held, and which entries are committed. The checkers share
// it, and no crash erases it.

import { decodeConfiguration } from "@raftkv/core/codec";
import {
  type Configuration,
  type Entry,
  type LogIndex,
  type LogPosition,
  type NodeId,
  POSITION_ZERO,
  type Term,
} from "@raftkv/core/raft";

/** An entry that some disk has held. */
interface WrittenEntry {
  readonly entry: Entry;
  /**
   * The term of the preceding entry, on the first disk that held this one; null if that disk lacked
   * it.
   */
  readonly previousTerm: Term | null;
}

/** The written entries, the committed entries and the leaders of a cluster. */
export class GlobalLog {
  /** Leader of each term. */
  readonly leaders: Map<Term, NodeId> = new Map();
  /** The number of entries that were committed by a leader of a later term than their own. */
  inherited = 0;
  readonly #written = new Map<number, WrittenEntry>();
  /** The term of each committed entry, and the term of the leader that committed it. */
  readonly #committed: { readonly term: Term; readonly by: Term }[] = [];
  readonly #configurations: { readonly index: LogIndex; readonly configuration: Configuration }[] =
    [];

  readonly #firstIndex: number;

  /**
   * @param start If the cluster was restored from a snapshot, the last entry that the snapshot
   * covers.
   * @param committed The entries after `start` that were committed before the observation began.
   */
  constructor(start: LogPosition = POSITION_ZERO, committed: readonly Entry[] = []) {
    this.#firstIndex = Math.max(1, start.index);
    if (start.index > 0) this.commit(start.term, start.term);
    for (const [at, entry] of committed.entries()) {
      this.write(entry, (committed[at - 1] ?? start).term);
      this.commit(entry.term, entry.term);
    }
  }

  /** The last entry known to be committed; 0 if there is none. */
  get committedIndex(): LogIndex {
    return this.#firstIndex + this.#committed.length - 1 as LogIndex;
  }

  /** Returns the term of the committed entry at `index`; undefined if none is recorded there. */
  committedTerm(index: LogIndex): Term | undefined {
    return this.#committed[index - this.#firstIndex]?.term;
  }

  /** Returns the term of the leader that committed an entry, or undefined. */
  committedBy(index: LogIndex): Term | undefined {
    return this.#committed[index - this.#firstIndex]?.by;
  }

  /** Returns the entry that was written at a position, or undefined. */
  written(index: LogIndex, term: Term): WrittenEntry | undefined {
    return this.#written.get(positionKeyOf(index, term));
  }

  /**
   * Returns the committed entry at `index`; undefined if there is none, or no disk was seen to
   * write it.
   */
  committedEntry(index: LogIndex): Entry | undefined {
    const term = this.committedTerm(index);
    return term === undefined ? undefined : this.written(index, term)?.entry;
  }

  /**
   * Returns the last committed configuration up to `index`, or null if the initial one still holds.
   */
  configurationAt(index: LogIndex): Configuration | null {
    return this.#configurations.findLast((each) => each.index <= index)?.configuration ?? null;
  }

  /** Records an entry that has reached a disk for the first time. */
  write(entry: Entry, previousTerm: Term | null): void {
    this.#written.set(positionKeyOf(entry.index, entry.term), { entry, previousTerm });
  }

  /** Records that the leader of term `by` has committed the next entry, which is of `term`. */
  commit(term: Term, by: Term): void {
    this.#committed.push({ term, by });
    const index = this.committedIndex;
    const entry = this.written(index, term)?.entry;
    if (entry?.kind !== "configuration") return;
    this.#configurations.push({ index, configuration: decodeConfiguration(entry.payload) });
  }
}

function positionKeyOf(index: LogIndex, term: Term): number {
  return term * 0x1_0000_0000 + index;
}
