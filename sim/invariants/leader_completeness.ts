// I6: A new leader holds every entry that was committed in an earlier term (§5.4).
//
// A violation:
// 1. A and B commit entry 5 in term 2, while C lags.
// 2. B votes for C in term 3, although the log of C is shorter.
// 3. C leads without entry 5.
//
// Exceptions:
// - Delayed votes can elect a leader in a term that is already over. That leader need not hold what
//   later leaders have committed.
// - Compacted entries are not compared. I18 checks the snapshot that covers them.

import { invariant } from "@raftkv/core";
import type { GlobalLog } from "./global_log.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** Checks that each new leader holds the committed entries (I6). */
export class LeaderCompletenessRule implements Rule {
  readonly #globalLog: GlobalLog;

  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  onElected({ node: { id, disk }, now }: NodeStatusChange): void {
    for (let index = this.#globalLog.committedIndex; index > 0; index--) {
      // A snapshot covers only committed entries.
      if (disk.isCompacted(index)) return;
      const term = this.#globalLog.committedTerm(index);
      // Delayed votes can elect a leader in a term that is already over.
      if ((this.#globalLog.committedBy(index) ?? 0) >= now.status.term) continue;
      invariant(
        disk.termAt(index) === term,
        "I6 leader completeness: a new leader holds every entry committed in earlier terms",
        () => ({ id, in: now.status.term, index, term, held: disk.termAt(index) }),
      );
    }
  }
}
