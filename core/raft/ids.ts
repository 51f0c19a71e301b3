// Types for Raft's numbers and names, so that an index cannot be used as a term.

/** Distinguishes {@linkcode Branded} types; it has no value. */
declare const brand: unique symbol;

/** A `T` that is used only as a `Name`. */
export type Branded<T, Name extends string> = T & { readonly [brand]: Name };

/** An election term (§5.1), which never decreases; 0 before the first. */
export type Term = Branded<number, "Term">;

/** The index of an entry in the log (§5.3), from 1; 0 before the first. */
export type LogIndex = Branded<number, "LogIndex">;

/** The id of a member, unique in its cluster. */
export type NodeId = Branded<string, "NodeId">;

/** The id of one batch that storage writes. */
export type BatchId = Branded<number, "Ticket">;

/** The number of a round of heartbeats in which a leader confirms reads; never reused. */
export type ReadRound = Branded<number, "ReadRound">;

/** Term zero: before any election. */
export const TERM_ZERO: Term = 0 as Term;

/** Index zero: before the first entry. */
export const INDEX_ZERO: LogIndex = 0 as LogIndex;

/** Index and term of an entry, which together identify it (§5.3, Log Matching). */
export interface LogPosition {
  /** The entry's index. */
  readonly index: LogIndex;
  /** The term of the leader that created it. */
  readonly term: Term;
}

/** The position before the first entry. */
export const POSITION_ZERO: LogPosition = { index: INDEX_ZERO, term: TERM_ZERO };

/** Returns `index` plus `count`, which is 1 if not given. */
export function indexAfter(index: LogIndex, count = 1): LogIndex {
  return (index + count) as LogIndex;
}

/** Returns the index before `index`. */
export function indexBefore(index: LogIndex): LogIndex {
  return (index - 1) as LogIndex;
}

/** Returns the term after `term`. */
export function termAfter(term: Term): Term {
  return (term + 1) as Term;
}

/** Returns the smaller of two indexes. */
export function indexMin(a: LogIndex, b: LogIndex): LogIndex {
  return a < b ? a : b;
}

/** Returns the larger of two indexes. */
export function indexMax(a: LogIndex, b: LogIndex): LogIndex {
  return a > b ? a : b;
}

/**
 * Whether a log that ends at `candidate` is at least as up to date as one that ends at `voter`
 * (§5.4.1): the later last term wins, and only within one term the longer log.
 */
export function isUpToDate(candidate: LogPosition, voter: LogPosition): boolean {
  if (candidate.term !== voter.term) return candidate.term > voter.term;
  return candidate.index >= voter.index;
}
