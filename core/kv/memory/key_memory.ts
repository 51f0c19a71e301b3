// Estimates the part of the quota that one key takes, from what a reader knows of it.

import type { KvRecord } from "../records/record.ts";
import { OVERHEAD_BYTES } from "./overhead.ts";

/** The lengths, revisions and version of a typical record. */
const RECORD_HEADER_BYTES = 14;
/** A lease with one key, without the bytes of that key. */
const LEASE_BYTES = 350;

/** Returns the memory of a record and its place in the index. */
export function recordBytesOf(keyBytes: number, valueBytes: number): number {
  return 2 * keyBytes + valueBytes + RECORD_HEADER_BYTES + OVERHEAD_BYTES.treeKey;
}

/** Returns the memory of a key without its history. A key with a lease counts as the only one of it. */
export function memoryBytesOf({ key, value, lease }: KvRecord): number {
  const leaseBytes = lease === undefined ? 0 : 2 * key.length + LEASE_BYTES;
  return recordBytesOf(key.length, value.length) + leaseBytes;
}
