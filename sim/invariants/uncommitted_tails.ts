// I37: The uncommitted tail of a leader's log is bounded. The leader accepts no command once its
// uncommitted entries have reached `uncommittedBytesMax`. So its commands exceed that bound by one
// command at most.
//
// A violation:
// 1. A leader loses contact with its followers.
// 2. Clients keep proposing, and the uncommitted entries reach the bound.
// 3. The leader appends another command.
//
// Exceptions:
// - The bound stops only new commands. Other kinds of entries, and those of earlier terms, count
//   towards it but may exceed it.

import { invariant } from "@raftkv/core";
import { entrySizeBytes, type LogIndex, type NodeId, type PersistBatch } from "@raftkv/core/raft";
import type { ObservableNode } from "../observe/observable_node.ts";
import type { Rule } from "./rule.ts";

/**
 * Checks that a leader accepts no command once its uncommitted entries reach the size limit (I37).
 */
export class BoundedUncommittedTailRule implements Rule {
  readonly #bytesMax: number;
  /** The sizes of the uncommitted entries that each node has given to its disk. */
  readonly #sizes = new Map<NodeId, Map<LogIndex, number>>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  onWriting(node: ObservableNode, { entries }: PersistBatch): void {
    const status = node.status();
    const first = entries[0];
    if (status === null || first === undefined) return;
    const sizes = new Map(
      [...this.#sizes.get(node.id) ?? []].filter(([index]) => {
        return index > status.commitIndex && index < first.index;
      }),
    );
    let bytes = [...sizes.values()].reduce((sum, size) => sum + size, 0);
    for (const entry of entries) {
      if (entry.index <= status.commitIndex) continue;
      const isTaken = entry.kind === "command" && entry.term === status.term &&
        status.role === "leader";
      invariant(
        !isTaken || bytes < this.#bytesMax,
        "I37 uncommitted tails are bounded: no command is taken beyond the bound",
        () => ({ id: node.id, index: entry.index, bytes, commitIndex: status.commitIndex }),
      );
      const size = entrySizeBytes(entry);
      sizes.set(entry.index, size);
      bytes += size;
    }
    this.#sizes.set(node.id, sizes);
  }

  onCrashed(id: NodeId): void {
    this.#sizes.delete(id);
  }
}
