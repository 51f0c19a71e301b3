// The results of the reference store: those of commands, and its records of changes and expiries.

import type { CommandResult, Key, KvRecord, RefusalReason } from "@raftkv/core/kv";

/** Change of one key by one revision. */
export interface ReferenceChange {
  /** Key. */
  readonly key: Key;
  /** New value; null if the key was deleted. */
  readonly record: KvRecord | null;
  /** Value before; null if there was none. */
  readonly before: KvRecord | null;
}

/** A lease that the time of the log ended. */
export interface ReferenceExpiry {
  /** Lease. */
  readonly lease: number;
  /** The entry whose time did it. */
  readonly index: number;
  /** Remaining time by then, at most 0. */
  readonly leftMs: number;
  /** Time to live from its grant or last renewal, in milliseconds. */
  readonly ttlMs: number;
  /** Index of that in the log. */
  readonly sinceIndex: number;
}

/** Returns the result of a command that has no effect. */
export function refusedFor(reason: RefusalReason): CommandResult {
  return { kind: "refused", reason };
}

/** Returns the result of a compaction in a store whose readable revisions are the given ones. */
export function compactionOf(
  target: number,
  [first, revision]: readonly [first: number, last: number],
): CommandResult {
  if (target > revision) return { kind: "refused", reason: "future_revision", revision };
  if (target <= first) return { kind: "refused", reason: "compacted", revision: first };
  return { kind: "compacted", compactRevision: target, revision };
}
