// Makes a `SimulatedNode` save one snapshot at a time. The queue is needed because both the replica
// and the `compaction` fault, which plays an operator, request snapshots.

import type { SnapshotMeta } from "@raftkv/core/raft";
import type { StateSnapshot } from "@raftkv/core/replica";
import type { NodeStorage } from "../storage/node_storage.ts";

/** The snapshots of one node that are being saved or wait to be saved. */
export class SaveQueue {
  readonly #storage: NodeStorage;
  readonly #onEnd: (meta: SnapshotMeta | null) => void;
  #waiting: StateSnapshot[] = [];

  /** Creates an empty queue. It calls `onEnd` after each save, with null if the disk was full. */
  constructor(storage: NodeStorage, onEnd: (meta: SnapshotMeta | null) => void) {
    this.#storage = storage;
    this.#onEnd = onEnd;
  }

  /** Whether no snapshot is being saved. */
  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** Saves a snapshot after all that are already queued. */
  add(capture: StateSnapshot): void {
    if (this.#waiting.push(capture) === 1) this.#begin(capture);
  }

  /** Discards the queued snapshots, because the node has crashed. */
  crash(): void {
    this.#waiting = [];
  }

  #begin(capture: StateSnapshot): void {
    this.#storage.saveSnapshot(capture, (meta) => {
      // The snapshot stays queued during the callback. If the callback adds another, `add`
      // therefore leaves it to the lines below to start that one.
      this.#onEnd(meta);
      this.#waiting.shift();
      const [next] = this.#waiting;
      if (next !== undefined) this.#begin(next);
    });
  }
}
