// Estimates how much of the memory quota one key uses, from the record that a read returns.

import type { KvRecord } from "../records/record.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "./overhead.ts";

/** The typical size of an encoded record's metadata: lengths, revisions and version. */
const RECORD_HEADER_BYTES = 14;
/** The estimated memory of a lease with one attached key, without the bytes of that key. */
const LEASE_MEMORY_BYTES = 350;

/** Estimates the memory of a record, including its entry in the index. */
export function estimateIndexedRecordBytes(keyBytes: number, valueBytes: number): number {
  return 2 * keyBytes + valueBytes + RECORD_HEADER_BYTES + HEAP_OVERHEAD_BYTES_BY_ITEM.treeKey;
}

/**
 * Estimates the memory of a key, without its old versions. A key with a lease is charged for the
 * whole lease, as if no other key shared it.
 */
export function estimateLiveKeyMemoryBytes({ key, value, lease }: KvRecord): number {
  const leaseBytes = lease === undefined ? 0 : 2 * key.length + LEASE_MEMORY_BYTES;
  return estimateIndexedRecordBytes(key.length, value.length) + leaseBytes;
}
