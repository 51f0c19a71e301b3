// Types and helpers for the output of the model store (`model_store.ts`). The helpers build the
// results of commands. The types describe the changes and lease expiries that the model store
// records, which `watch.ts` and `leases.ts` use for their checks.

import type { CommandResult, Key, KvRecord, RefusalReason } from "@raftkv/core/kv";

/** The change of one key in one revision. */
export interface ReferenceChange {
  readonly key: Key;
  /** The new record; null if the key was deleted. */
  readonly record: KvRecord | null;
  /** The previous record; null if the key did not exist. */
  readonly before: KvRecord | null;
}

/**
 * A lease that expired when the log was replayed on the model store. The timestamps of the log
 * entries decide when a lease expires.
 */
export interface ReferenceExpiry {
  /** The id of the lease. */
  readonly lease: number;
  /** The log index of the entry at which the lease expired. */
  readonly index: number;
  /** The time that the lease had left at that entry, in milliseconds. It is 0 or negative. */
  readonly leftMs: number;
  /** Time to live from its grant or last renewal, in milliseconds. */
  readonly ttlMs: number;
  /** The log index of the lease's grant or last renewal. */
  readonly sinceIndex: number;
}

/** Returns the result of a command that the store refuses. */
export function refusalResult(reason: RefusalReason): CommandResult {
  return { kind: "refused", reason };
}

/**
 * Returns the result of a compaction to `target`. The store can read the revisions from `first` to
 * `last`, and refuses a target that is at most `first` or greater than `last`.
 */
export function compactionResult(
  target: number,
  [first, revision]: readonly [first: number, last: number],
): CommandResult {
  if (target > revision) return { kind: "refused", reason: "future_revision", revision };
  if (target <= first) return { kind: "refused", reason: "compacted", revision: first };
  return { kind: "compacted", compactRevision: target, revision };
}
