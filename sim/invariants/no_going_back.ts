// I57: After a restart, a node serves stale reads only once it has applied the entry that its disk
// records as last applied. Without such a record, it must first apply all that was committed when
// it started. It never records an earlier entry than that.
//
// A violation:
// 1. A node applies entry 100, records that, and stops.
// 2. It restarts from a snapshot at entry 60.
// 3. It serves a stale read before it has applied entries 61 to 100 again.

import { invariant } from "@raftkv/core";
import type { NodeId, NodeStatus } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import type { Rule } from "./rule.ts";

/** Checks that a restarted node serves no older state than it had (I57). */
export class NoOlderReadsAfterRestartRule implements Rule {
  readonly #globalLog: GlobalLog;
  /** The index that each node must have applied after its start before it may serve stale reads. */
  readonly #requiredIndexes = new Map<NodeId, number>();

  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  onStarted({ id, disk }: ObservableNode): void {
    this.#requiredIndexes.set(id, disk.lastApplied?.index ?? this.#globalLog.committedIndex);
  }

  onCycle({ id, replica, disk }: ObservableNode, { appliedIndex }: NodeStatus): void {
    const owed = this.#requiredIndexes.get(id) ?? 0;
    invariant(
      replica?.hasState !== true || appliedIndex >= owed,
      "I57 no going back: a node serves no older state than it had before its start",
      () => ({ id, appliedIndex, owed }),
    );
    invariant(
      (disk.lastApplied?.index ?? Infinity) >= owed,
      "I57 no going back: a node that catches up records no state that it must not serve",
      () => ({ id, recorded: disk.lastApplied, owed }),
    );
  }
}
