// Decides when storage records the last applied entry, from which the next run learns the state that
// this one had (see `catch_up.ts`). No write waits for a record.

import { INDEX_ZERO, type LogIndex, type LogPosition } from "../raft/ids.ts";

/** The shortest time between two records, in milliseconds. */
const INTERVAL_MS = 1_000;

/**
 * The longest time for which a record waits until its entry is on this node's disk, in milliseconds.
 * A record of an entry that the log lacks makes the next run wait for a leader. No record at all
 * would let it serve an old state.
 */
const DISK_WAIT_MS = 250;

/** The records of one run. */
export class AppliedRecorder {
  /** It starts at 0, since the record that this run found may not be durable. */
  #recordedIndex = INDEX_ZERO;
  #isBehind = false;
  #chosenAtMs = -Infinity;
  /** The entry of the next record, until it is durable. */
  #chosen: LogPosition | null = null;

  /** The time at which `next` must be called, or infinity. */
  get dueMs(): number {
    if (this.#chosen !== null) return this.#chosenAtMs + DISK_WAIT_MS;
    return this.#isBehind ? this.#chosenAtMs + INTERVAL_MS : Infinity;
  }

  /** Returns the entry to record now, or null. `applied` is null while the node has no state. */
  next(
    applied: LogPosition | null,
    { nowMs, durableIndex }: { readonly nowMs: number; readonly durableIndex: LogIndex },
  ): LogPosition | null {
    if (applied === null) return null;
    this.#isBehind = applied.index > this.#recordedIndex;
    if (this.#chosen === null && nowMs >= this.dueMs) {
      this.#chosen = applied;
      this.#chosenAtMs = nowMs;
    }
    const chosen = this.#chosen;
    if (chosen === null || (chosen.index > durableIndex && nowMs < this.dueMs)) return null;
    this.#chosen = null;
    this.#recordedIndex = chosen.index;
    this.#isBehind = applied.index > chosen.index;
    return chosen;
  }
}
