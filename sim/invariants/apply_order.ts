// I12: A state machine applies the commands in the order of the log. It applies each once, and
// skips none (§5.3).
//
// A violation:
// 1. Entries 5, 6 and 7 are committed commands.
// 2. A node applies entry 5.
// 3. It applies entry 7 next, or entry 5 again.
//
// Exceptions:
// - Entries that are not commands may be skipped, because they are not meant for the state machine.
// - After a start or an installed snapshot, the machine continues from the state that it has
//   loaded.

import { invariant } from "@raftkv/core";
import type { Entry, LogIndex, NodeId, SnapshotMeta } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { GlobalLog } from "./global_log.ts";
import type { Rule } from "./rule.ts";

/** Checks the order in which each node applies entries (I12). */
export class ApplyOrderRule implements Rule {
  readonly #globalLog: GlobalLog;
  readonly #applied = new Map<NodeId, LogIndex>();

  constructor(globalLog: GlobalLog) {
    this.#globalLog = globalLog;
  }

  /** Notes the index of the state that the node has recovered. */
  onStarted(node: ObservableNode): void {
    this.#applied.set(node.id, node.status()?.appliedIndex ?? 0 as LogIndex);
  }

  onCrashed(id: NodeId): void {
    this.#applied.delete(id);
  }

  onInstalled({ id }: ObservableNode, { last }: SnapshotMeta): void {
    const applied = this.#applied.get(id) ?? 0;
    if (last.index > applied) this.#applied.set(id, last.index);
  }

  onApplied(id: NodeId, { index }: Entry): void {
    const before = this.#applied.get(id) ?? 0;
    invariant(
      index > before,
      "I12 order of application: entries are applied in order, each once",
      () => ({
        id,
        index,
        before,
      }),
    );
    for (let between = before + 1; between < index; between++) {
      const skipped = this.#globalLog.committedEntry(between as LogIndex);
      invariant(
        skipped === undefined || skipped.kind !== "command",
        "I12 order of application: no command is left out",
        () => ({ id, index, before, skipped: between }),
      );
    }
    this.#applied.set(id, index);
  }
}
