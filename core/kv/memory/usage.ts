// Counts the memory of a state in constant time. The result depends on the log alone: a replica that
// restored a snapshot counts the same as one that applied every entry.
//
// The resident size would not do: it depends on the garbage collector, so no two nodes would agree
// that the store is full.

import type { KvState } from "../state.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "./overhead.ts";

/** The memory of a store in bytes, by its parts. */
export interface MemoryUsage {
  /** The present keys and values. */
  readonly records: number;
  /** Old versions, the change log, and the dates of revisions. */
  readonly history: number;
  /** Sessions, idempotency keys and their replies. */
  readonly replies: number;
  /** Leases, deadlines and the lists of their keys. */
  readonly leases: number;
  /** Roles, tokens, and the authors of keys. */
  readonly auth: number;
}

/**
 * Returns the memory of each part of the state, in constant time. `liveBytesOf` decides how much of
 * it counts as live data.
 */
export function memoryUsageOf(state: KvState): MemoryUsage {
  const { arena, records, history, changes, sessions, idempotency, leases, auth } = state;
  const revisionBytes =
    (state.revision - state.sweptRevision) * HEAP_OVERHEAD_BYTES_BY_ITEM.revision +
    state.times.memoryBytes;
  return {
    records: arena.liveBytes - history.recordBytes + records.indexBytes,
    history: history.recordBytes + history.indexBytes + changes.memoryBytes + revisionBytes,
    replies: sessions.memoryBytes + idempotency.memoryBytes,
    leases: leases.memoryBytes,
    auth: auth.memoryBytes,
  };
}

/** Returns the total memory of a store: the sum of all parts of its usage. */
export function usedBytesOf({ records, history, replies, leases, auth }: MemoryUsage): number {
  return records + history + replies + leases + auth;
}
