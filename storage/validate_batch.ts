// Validates batches before a store writes them.

import { invariant } from "@raftkv/core";
import {
  type HardState,
  indexAfter,
  indexBefore,
  type LogIndex,
  type LogPosition,
  type PersistBatch,
  type Term,
  TERM_ZERO,
} from "@raftkv/core/raft";

/** The part of a batch that is written to disk: term and vote, entries and repairs. */
export type BatchWithoutTicket = Omit<PersistBatch, "ticket">;

/** The end points of the stored log and its term and vote, against which a new batch is validated. */
interface StoredLogBoundsAndHardState {
  /** Position before the first stored entry. */
  readonly base: LogPosition;
  /** Position of the last stored entry. */
  readonly last: LogPosition;
  /** The durable term and vote. */
  readonly hardState: HardState;
  /** Returns the term of a stored entry or of the base; null for another index. */
  readonly termAt: (index: LogIndex) => Term | null;
}

/**
 * Refuses a batch that leaves a gap, lowers a term or changes a vote. A replica never writes one.
 *
 * @throws {InvariantViolation} if it does
 */
export function validateBatch(
  { hardState, entries, repairs }: BatchWithoutTicket,
  stored: StoredLogBoundsAndHardState,
): void {
  if (hardState !== null) checkHardState(hardState, stored.hardState);
  for (const { index, term } of repairs) {
    const isStored = index > stored.base.index && stored.termAt(index) === term;
    invariant(isStored, "a repair matches a stored entry", () => ({ index, term }));
  }
  const first = entries[0];
  if (first === undefined) return;
  const { base, last } = stored;
  invariant(first.index > base.index, "no compacted entry is replaced", () => [first.index, base]);
  invariant(first.index <= last.index + 1, "the log has no gap", () => [first.index, last]);
  let { index } = first;
  let term = stored.termAt(indexBefore(index)) ?? TERM_ZERO;
  for (const entry of entries) {
    invariant(entry.index === index, "entries of a batch are contiguous", () => entry.index);
    invariant(entry.term >= term, "terms never go back along the log", () => [entry.term, term]);
    invariant(entry.term > 0, "every entry has a term", () => entry.index);
    invariant(entry.kind !== "noop" || entry.payload.length === 0, "a no-op has no payload");
    index = indexAfter(index);
    term = entry.term;
  }
}

function checkHardState(hardState: HardState, stored: HardState): void {
  const { term, votedFor } = stored;
  invariant(hardState.term >= term, "the term never goes back", () => [stored, hardState]);
  invariant(hardState.term > 0 || hardState.votedFor === null, "there is no vote in term 0");
  if (hardState.term > term || votedFor === null) return;
  invariant(
    hardState.votedFor === votedFor,
    "a vote is never changed",
    () => [stored, hardState],
  );
}
