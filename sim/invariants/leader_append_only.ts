// I4: A leader only appends to its log (§5.3). This file checks that the log never gets shorter
// while the node leads one term. I5 catches a second entry that it writes at the same index in that
// term.
//
// A violation:
// 1. The log of the leader of term 3 ends at entry 9.
// 2. A delayed append of term 2 arrives, and the leader truncates its log to entry 7.
// 3. It still leads term 3.

import { invariant } from "@raftkv/core";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** Checks that a leader's log never gets shorter (I4). */
export class LeaderAppendOnlyRule implements Rule {
  onStepped({ now, before }: NodeStatusChange): void {
    if (before === null || now.status.role !== "leader" || before.status.role !== "leader") return;
    if (now.status.term !== before.status.term) return;
    invariant(
      now.status.lastIndex >= before.status.lastIndex,
      "I4 leader append-only: a leader's log never becomes shorter",
      () => ({ before: before.status, now: now.status }),
    );
  }
}
