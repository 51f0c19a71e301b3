// I6: a new leader holds every entry that was committed in earlier terms (§5.4).

import { invariant } from "@raftkv/core";
import type { GlobalLog } from "./global_log.ts";
import type { Rule, Step } from "./rule.ts";

/** I6 leader completeness. */
export class LeaderCompleteness implements Rule {
  readonly #globalLog: GlobalLog;

  /** Begins with nothing seen. */
  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  onElected({ node: { id, disk }, now }: Step): void {
    for (let index = this.#globalLog.committedIndex; index > 0; index--) {
      // What a snapshot covers was committed when that was made.
      if (disk.isCompacted(index)) return;
      const term = this.#globalLog.committedTerm(index);
      // Late votes may elect a leader in a term that is over: it need not have entries of later
      // terms.
      if ((this.#globalLog.committedBy(index) ?? 0) >= now.status.term) continue;
      invariant(
        disk.termAt(index) === term,
        "I6 leader completeness: a new leader holds every entry committed in earlier terms",
        () => ({ id, in: now.status.term, index, term, held: disk.termAt(index) }),
      );
    }
  }
}
