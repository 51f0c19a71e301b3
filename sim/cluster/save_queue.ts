// The queue of snapshots for a simulated disk, which saves one at a time: those of the replica and
// those of an operator.

import type { SnapshotMeta } from "@raftkv/core/raft";
import type { StateSnapshot } from "@raftkv/core/replica";
import type { NodeStorage } from "../storage/node_storage.ts";

/** The snapshots of one node. */
export class SaveQueue {
  readonly #storage: NodeStorage;
  readonly #onEnd: (meta: SnapshotMeta | null) => void;
  #waiting: StateSnapshot[] = [];

  /** Begins empty. `onEnd` gets each stored snapshot, or null if there was no room for it. */
  constructor(storage: NodeStorage, onEnd: (meta: SnapshotMeta | null) => void) {
    this.#storage = storage;
    this.#onEnd = onEnd;
  }

  /** Whether no snapshot is being saved. */
  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** Saves a state, after those that wait. */
  add(capture: StateSnapshot): void {
    if (this.#waiting.push(capture) === 1) this.#begin(capture);
  }

  /** The node ended, and its disk forgets what it was about to do. */
  crash(): void {
    this.#waiting = [];
  }

  #begin(capture: StateSnapshot): void {
    this.#storage.saveSnapshot(capture, (meta) => {
      // It stays in the queue during the callback, which may add the next one.
      this.#onEnd(meta);
      this.#waiting.shift();
      const [next] = this.#waiting;
      if (next !== undefined) this.#begin(next);
    });
  }
}
