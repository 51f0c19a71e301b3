// I1: A term has at most one leader, even across crashes (§5.2).
//
// A violation:
// 1. B votes for A in term 3, and A becomes leader.
// 2. B restarts, forgets that vote, and votes for C in term 3.
// 3. C becomes leader of term 3 too.

import { invariant } from "@raftkv/core";
import type { GlobalLog } from "./global_log.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** Checks that each term has at most one leader (I1). */
export class ElectionSafetyRule implements Rule {
  readonly #globalLog: GlobalLog;

  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  onStepped({ now: { status } }: NodeStatusChange): void {
    if (status.role !== "leader") return;
    const known = this.#globalLog.leaders.get(status.term) ?? status.id;
    invariant(
      known === status.id,
      "I1 election safety: there is at most one leader in a term",
      () => ({ term: status.term, leaders: [known, status.id] }),
    );
  }
}
