// I1: at most one leader in a term, ever (§5.2).

import { invariant } from "@raftkv/core";
import type { GlobalLog } from "./global_log.ts";
import type { Rule, Step } from "./rule.ts";

/** I1 election safety. */
export class ElectionSafety implements Rule {
  readonly #globalLog: GlobalLog;

  /** Begins with nothing seen. */
  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  onStepped({ now: { status } }: Step): void {
    if (status.role !== "leader") return;
    const known = this.#globalLog.leaders.get(status.term) ?? status.id;
    invariant(
      known === status.id,
      "I1 election safety: there is at most one leader in a term",
      () => ({ term: status.term, leaders: [known, status.id] }),
    );
  }
}
