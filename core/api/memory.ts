/**
 * The JSON in which a node describes the memory of its store.
 *
 * @module
 */

/** The memory of a store, and its limit. */
export interface MemoryJson {
  /** The memory of everything that the store keeps. */
  readonly usedBytes: number;
  /** The part of it that compaction can free. */
  readonly historyBytes: number;
  /** The smallest quota of all members. */
  readonly quotaBytes: number;
  /** `high` from 80% of the quota without the history; `full` while the store refuses to grow. */
  readonly level: "ok" | "high" | "full";
}
