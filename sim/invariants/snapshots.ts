// I18: A snapshot ends with a committed entry, and names that entry's term. It holds the
// configuration that was in force at that entry (§7).
//
// A violation:
// 1. A node has applied entry 20. Entry 22 adds a voter, and is not committed.
// 2. The node writes a snapshot at entry 20, with the configuration of entry 22.
// 3. A new leader replaces entry 22, but the snapshot keeps the voter.
//
// Exceptions:
// - A snapshot at index 0 is not checked. An operator may request one before the node has applied
//   an entry.
// - The configuration is compared only if the log holds a committed one up to that entry. The
//   checker does not know the initial one.

import { invariant } from "@raftkv/core";
import type { Configuration, SnapshotMeta } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import type { Rule } from "./rule.ts";

/** Checks the last entry and the configuration of each snapshot (I18). */
export class SnapshotMetadataRule implements Rule {
  readonly #globalLog: GlobalLog;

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
      expected === null || describeMembership(expected) === describeMembership(configuration),
      "I18 snapshots: a snapshot holds the configuration that was in force at its end",
      () => ({ id, last, configuration, expected }),
    );
  }
}

function describeMembership({ voters, votersOutgoing, learners }: Configuration): string {
  return [voters, votersOutgoing, learners].map((ids) => ids.join()).join("/");
}
