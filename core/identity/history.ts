// Decides whether two committed log positions of one store belong to the same history. They always
// do, unless a disk was rolled back and a majority has continued from that older state.

import type { SnapshotPoint } from "../raft/snapshot/snapshot.ts";
import type { Relation } from "./relation.ts";

/** The position of a committed entry, and the record of the terms that led up to it. */
export type CommitWithTermHistory = Pick<SnapshotPoint, "last" | "history">;

/**
 * Returns `same` if the later point continues the history of the earlier one, `other` if it
 * contradicts that history, and `unknown` if too little is recorded to tell.
 */
export function compareHistories(a: CommitWithTermHistory, b: CommitWithTermHistory): Relation {
  const [earlier, later] = a.last.index <= b.last.index ? [a, b] : [b, a];
  const { index, term } = earlier.last;
  if (term > later.last.term) return "other";
  if (index === later.last.index && term !== later.last.term) return "other";

  const starts = later.history?.terms ?? [];
  const start = starts.findLast((each) => each.index <= index);
  if (start === undefined) {
    const isBeforeItsTerm = starts.some((each) => each.term <= term);
    return isBeforeItsTerm ? "other" : "unknown";
  }
  if (start.term !== term) return "other";

  // Members whose disks were rolled back can start the same term again at the same index. Only the
  // time at which the term started then differs.
  const earlierStart = earlier.history?.terms.at(-1);
  if (earlierStart === undefined) return "unknown";
  const isSameStart = earlierStart.index === start.index && earlierStart.timeMs === start.timeMs;
  return isSameStart ? "same" : "other";
}
