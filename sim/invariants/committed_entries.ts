// I7: A node applies only committed entries, and all nodes apply the same entry at an index
// (§5.4.3).
//
// I8: No disk replaces a committed entry that it holds.
//
// A violation:
// 1. Entry 5 of term 2 is committed, and is on a follower's disk.
// 2. The follower accepts another entry 5, of term 3, and writes it. That breaks I8.
// 3. It applies the new entry, which breaks I7.
//
// Exceptions:
// - A disk that does not hold the committed entry may write another one at its index. A deposed
//   leader can still send such entries to a follower that lags.

import { bytesEqual } from "@raftkv/core/bytes";
import { invariant } from "@raftkv/core";
import type { Entry, NodeId, PersistBatch } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import type { Rule } from "./rule.ts";

/** Checks that committed entries are equal on all nodes, and stay on the disks (I7, I8). */
export class CommittedEntriesStayRule implements Rule {
  readonly #globalLog: GlobalLog;

  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  /** Checks that a disk write overwrites no committed entry. */
  onPersisting({ id, disk }: ObservableNode, { entries }: PersistBatch): void {
    const first = entries[0];
    if (first === undefined || first.index > this.#globalLog.committedIndex) return;
    for (const { index, term } of entries) {
      const committed = this.#globalLog.committedTerm(index);
      if (committed === undefined) return;
      invariant(
        term === committed || disk.termAt(index) !== committed,
        "I8 committed for good: no disk replaces a committed entry that it holds",
        () => ({ id, index, committed, by: term }),
      );
    }
  }

  onApplied(id: NodeId, entry: Entry): void {
    const { index, term } = entry;
    const known = this.#globalLog.committedEntry(index);
    const isSame = known !== undefined && known.term === term && known.kind === entry.kind &&
      bytesEqual(known.payload, entry.payload);
    invariant(
      isSame,
      "I7 committed prefixes agree: what a node applies is committed, and the same everywhere",
      () => ({ id, index, term, committed: this.#globalLog.committedTerm(index) ?? null }),
    );
  }
}
