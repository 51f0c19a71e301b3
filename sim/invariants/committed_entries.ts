// I7 and I8: what is committed agrees on all nodes, and never changes (§5.4.3).

import { bytesEqual } from "@raftkv/core/bytes";
import { invariant } from "@raftkv/core";
import type { Entry, NodeId, PersistBatch } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import type { Rule } from "./rule.ts";

/** I7 committed prefixes agree, I8 committed for good. */
export class CommittedEntries implements Rule {
  readonly #globalLog: GlobalLog;

  /** Begins with nothing seen. */
  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  /**
   * A disk without the committed entry may hold another one there for a while; never afterwards.
   */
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
