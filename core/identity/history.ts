// Decides whether two committed positions of one store lie in one history. They always do, unless a
// disk was set back and a majority has continued from there.

import type { SnapshotPoint } from "../raft/snapshot/snapshot.ts";
import type { Relation } from "./relation.ts";

/** A committed entry, and what is recorded of the log up to it. */
export type CommittedPoint = Pick<SnapshotPoint, "last" | "history">;

/** Returns whether the later point continues the earlier one (`same`), or contradicts it (`other`). */
export function compareHistories(a: CommittedPoint, b: CommittedPoint): Relation {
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

  // Members that were set back can begin a term again at the same index. Its time differs then.
  const earlierStart = earlier.history?.terms.at(-1);
  if (earlierStart === undefined) return "unknown";
  const isSameStart = earlierStart.index === start.index && earlierStart.timeMs === start.timeMs;
  return isSameStart ? "same" : "other";
}
