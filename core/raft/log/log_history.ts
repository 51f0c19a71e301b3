// The list of recent terms that a snapshot records, so that logs can still be compared after their
// entries are compacted. Each snapshot continues the list of the one before it.

import type { CommitWithTermHistory } from "../../identity/history.ts";
import { indexAfter, type LogIndex, type LogPosition, POSITION_ZERO, type Term } from "../ids.ts";
import type { RaftLog } from "./log.ts";
import type { TermStart } from "../snapshot/snapshot.ts";
import type { NodeState } from "../state.ts";

/** The most terms that a snapshot records. */
export const RECORDED_TERMS_MAX = 128;

/**
 * Returns the position of a committed entry, and the recent terms up to it. Returns null unless the
 * log continues the newest snapshot intact up to that entry. It may also return null for an entry that
 * is not applied yet.
 */
export function commitWithTermHistoryAt(
  { snapshot, log }: Pick<NodeState<unknown>, "snapshot" | "log">,
  index: LogIndex,
): CommitWithTermHistory | null {
  const from: CommitWithTermHistory = snapshot ?? { last: POSITION_ZERO };
  if (index === from.last.index) return from;
  if (index < from.last.index || index > log.intactIndex || !log.matches(from.last)) return null;
  const last = { index, term: log.termAt(index)! };
  const sinceMs = from.history?.sinceMs ?? log.timeAt(indexAfter(from.last.index));
  const starts = termStartsIn(log, { after: from.last, last });
  if (sinceMs === null || starts === null) return null;
  const terms = [...from.history?.terms ?? [], ...starts];
  return { last, history: { sinceMs, terms: terms.slice(-RECORDED_TERMS_MAX) } };
}

/**
 * Returns the term at `index` from the log, or else from the terms that the snapshot records; null
 * if neither has it.
 */
export function knownTermAt({ log, snapshot }: NodeState<unknown>, index: LogIndex): Term | null {
  const logged = log.termAt(index);
  if (logged !== null || snapshot === null || index > snapshot.last.index) return logged;
  return snapshot.history?.terms.findLast((start) => start.index <= index)?.term ?? null;
}

/** Returns the first entry of each later term up to `last`; null if a timestamp is unknown. */
function termStartsIn(
  log: RaftLog,
  { after, last }: { readonly after: LogPosition; readonly last: LogPosition },
): TermStart[] | null {
  const starts: TermStart[] = [];
  for (let { term } = after; term < last.term;) {
    const index = log.firstIndexAfterTerm(term);
    const timeMs = log.timeAt(index);
    if (timeMs === null) return null;
    term = log.termAt(index)!;
    starts.push({ index, term, timeMs });
  }
  return starts;
}
