// I18: a snapshot is of committed entries, and says so rightly: its last entry's term and the
// configuration in force there are those of the log (§7).

import { invariant } from "@raftkv/core";
import type { Configuration, SnapshotMeta } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import type { Rule } from "./rule.ts";

/** I18 snapshots. */
export class Snapshots implements Rule {
  readonly #globalLog: GlobalLog;

  /** Begins with nothing seen. */
  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  onSnapshot({ id }: ObservableNode, meta: SnapshotMeta): void {
    const { last, configuration } = meta;
    // An operator may ask for a snapshot before the node has applied an entry.
    if (last.index === 0) return;
    const committed = this.#globalLog.committedTerm(last.index);
    invariant(
      committed === last.term,
      "I18 snapshots: a snapshot ends with a committed entry",
      () => ({ id, last, committed: committed ?? null }),
    );
    const expected = this.#globalLog.configurationAt(last.index);
    invariant(
      expected === null || votersOf(expected) === votersOf(configuration),
      "I18 snapshots: a snapshot holds the configuration that was in force at its end",
      () => ({ id, last, configuration, expected }),
    );
  }
}

function votersOf({ voters, votersOutgoing, learners }: Configuration): string {
  return [voters, votersOutgoing, learners].map((ids) => ids.join()).join("/");
}
