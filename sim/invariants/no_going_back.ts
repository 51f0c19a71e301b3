// I57: a node that would serve stale reads has the state that it recorded before its start. Without a
// record it has all that was committed by then.

import { invariant } from "@raftkv/core";
import type { NodeId, NodeStatus } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import type { Rule } from "./rule.ts";

/** I57 no going back. */
export class NoGoingBack implements Rule {
  readonly #globalLog: GlobalLog;
  /** The entry that each node must have applied. */
  readonly #owed = new Map<NodeId, number>();

  /** Begins with nothing seen. */
  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  onStarted({ id, disk }: ObservableNode): void {
    this.#owed.set(id, disk.lastApplied?.index ?? this.#globalLog.committedIndex);
  }

  onTurned({ id, replica, disk }: ObservableNode, { appliedIndex }: NodeStatus): void {
    const owed = this.#owed.get(id) ?? 0;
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
