// Decides when to store the position of the last applied entry on disk. After a restart, that
// record tells the node how far it must replay before it may serve stale reads (see `startup_catch_up_tracker.ts`).
// No write waits for a record.

import { INDEX_ZERO, type LogIndex, type LogPosition } from "../../raft/ids.ts";

/** The shortest time between choosing two positions to record, in milliseconds. */
const RECORDING_INTERVAL_MS_MIN = 1_000;

/**
 * How long a record waits for its entry to reach this node's disk, in milliseconds. If a record
 * names an entry that the log lacks, the node must wait for a leader after a restart. But without
 * any record, it would serve an old state.
 */
const WAIT_FOR_DURABLE_ENTRY_MS_MAX = 250;

/** Chooses which applied position to store on disk, and when: at most once a second. */
export class AppliedRecordScheduler {
  /**
   * The last index that was recorded. It starts at 0, since the record found at the start may not
   * be durable.
   */
  #recordedIndex = INDEX_ZERO;
  #isBehind = false;
  #chosenAtMs = -Infinity;
  /** The position to record next, while it waits for its entry to become durable. */
  #chosen: LogPosition | null = null;

  /** The time at which `next` must be called, or infinity. */
  get dueMs(): number {
    if (this.#chosen !== null) return this.#chosenAtMs + WAIT_FOR_DURABLE_ENTRY_MS_MAX;
    return this.#isBehind ? this.#chosenAtMs + RECORDING_INTERVAL_MS_MIN : Infinity;
  }

  /**
   * Returns the entry to record now, or null. `applied` is null until the node has caught up after
   * its start.
   */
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
