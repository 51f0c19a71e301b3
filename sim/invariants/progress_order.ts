// I11: The commit index of a running node never decreases. After a restart, it does not exceed the
// durable log.
//
// I12: The applied index of a running node never decreases, and its indexes keep this order: purged
// ≤ snapshot ≤ applied ≤ committed ≤ last.
//
// A violation:
// 1. A follower has committed entry 9.
// 2. A delayed heartbeat arrives with commit index 7.
// 3. The follower lowers its commit index to 7, which breaks I11.
//
// Exceptions:
// - The purged entries may be covered by a snapshot that only the disk knows of. A received
//   snapshot is durable a moment before a busy node learns that.
// - Disk corruption may destroy the snapshot that covered the purged entries. The node then waits
//   for another.

import { invariant } from "@raftkv/core";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { NodeStatusChange, Rule } from "./rule.ts";

/** Checks the order of each node's own indexes (I11, I12). */
export class LogIndexOrderRule implements Rule {
  onStepped({ node, now: { status }, before }: NodeStatusChange): void {
    const detail = () => ({ before: before?.status ?? null, status });
    invariant(
      before === null || status.commitIndex >= before.status.commitIndex,
      "I11 commit monotony: the commit index never goes back while a node runs",
      detail,
    );
    invariant(
      before === null || status.appliedIndex >= before.status.appliedIndex,
      "I12 order of progress: what is applied never goes back while a node runs",
      detail,
    );
    invariant(
      status.snapshotIndex <= status.appliedIndex && status.appliedIndex <= status.commitIndex &&
        status.commitIndex <= status.lastIndex,
      "I12 order of progress: a snapshot is of what is applied, which is committed, which is there",
      detail,
    );
    const { disk } = node;
    // The snapshot in the node's status, or the one on its disk, must reach the log.
    const isCovered = !disk.isCompacted(status.snapshotIndex) ||
      !disk.isCompacted(disk.snapshotIndex);
    invariant(
      // A node whose snapshot was lost to corruption has no state until it gets another.
      disk.isStateLost || isCovered,
      "I12 order of progress: only what a snapshot covers is purged",
      detail,
    );
  }

  /** Checks that, at a node's start, its commit index lies within its durable log. */
  onStarted(node: ObservableNode): void {
    const status = node.status();
    if (status === null) return;
    invariant(
      status.appliedIndex <= status.commitIndex && status.commitIndex <= node.disk.lastIndex,
      "I11 commit monotony: after a restart, applied ≤ committed ≤ durable",
      () => ({ status, durable: node.disk.lastIndex }),
    );
  }
}
