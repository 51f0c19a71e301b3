// I17: A leader that is no longer a voter steps down in the step in which it learns that this
// change is committed (thesis §4.2.2).
//
// A violation:
// 1. Leader A appends a configuration without itself.
// 2. The remaining voters acknowledge it, and A commits it.
// 3. A still leads at the end of that step.
//
// Exceptions:
// - A leader may stay during a joint configuration, since the change is not complete.
// - A leader may stay until it has committed an entry of its own term. Before that, it cannot know
//   that its removal is committed.

import { invariant } from "@raftkv/core";
import type { GlobalLog } from "./global_log.ts";
import { hasVote } from "./configurations.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** Checks that a removed leader steps down (I17). */
export class RemovedLeaderStepsDownRule implements Rule {
  readonly #globalLog: GlobalLog;

  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  onCommitted({ now: { configuration, configurationIndex, status } }: NodeStatusChange): void {
    const { commitIndex, id, role, term } = status;
    if (role !== "leader" || hasVote(configuration, id)) return;
    if (configuration.votersOutgoing.length > 0) return;
    // Only a commit in its own term shows a leader that its removal is committed.
    const isKnown = configurationIndex <= commitIndex &&
      this.#globalLog.committedTerm(commitIndex) === term;
    invariant(
      !isKnown,
      "I17 only voters count: a leader whose removal is committed leads no more",
      () => ({ status, configurationIndex, ...configuration }),
    );
  }
}
