// Leases: keys with a time to live that clients renew. Leases use replicated time, so their expiry
// depends on the log alone. An expiring key of Deno KV has a lease with a deadline instead, which
// expires at a fixed date.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import { ETCD_LIMITS } from "../etcd/limits.ts";

/** A lease. Immutable. */
export interface Lease {
  /** The id, from 1 on. */
  readonly id: number;
  /** The time to live after the grant or a renewal, in milliseconds. */
  readonly ttlMs: number;
  /** When the lease expires: in replicated time, or as a date if it has a `deadlineRevision`. */
  readonly expiresMs: number;
  /**
   * Whether the store created the lease for a single key with a time to live. Such a lease is
   * deleted with its key.
   */
  readonly isImplicit: boolean;
  /**
   * Present if the lease expires at a fixed date (a deadline): the revision of the write that set
   * it.
   */
  readonly deadlineRevision?: number;
  /**
   * The id by which etcd clients know the lease, if that is negative or too large to be used as
   * `id`.
   */
  readonly alias?: bigint;
}

/** Read access to the leases or a view of them. */
export interface LeaseReader {
  /** The number of leases. */
  readonly size: number;
  /** Returns the lease with this id, or undefined. */
  get(id: number): Lease | undefined;
  /** Returns at most `limit` lease ids greater than `after`, in order. */
  ids(after: number, limit: number): number[];
}

/** Writes a lease, as snapshots contain it. */
export function writeLease(writer: ByteWriter, lease: Lease): void {
  writer.varint(lease.id);
  writer.varint(lease.ttlMs);
  writer.varint(lease.expiresMs);
  if (lease.alias !== undefined) {
    writer.u8(ETCD_LEASE_ID_TAG);
    return writer.i64(lease.alias);
  }
  if (lease.deadlineRevision === undefined) return writer.flag(lease.isImplicit);
  writer.u8(DEADLINE_TAG);
  writer.varint(lease.deadlineRevision);
}

/**
 * In an encoded lease, the byte that replaces the `isImplicit` flag (0 or 1) if the lease has a
 * deadline. `deadlineRevision` follows.
 */
const DEADLINE_TAG = 2;

/**
 * In an encoded lease, the byte that replaces the `isImplicit` flag (0 or 1) if the lease has a
 * separate id for etcd clients. That id follows.
 */
const ETCD_LEASE_ID_TAG = 3;

/**
 * Reads a lease that {@linkcode writeLease} wrote.
 *
 * @throws {DecodeError} if the next bytes are not a valid lease
 */
export function readSnapshotLease(reader: ByteReader): Lease {
  const id = reader.varint();
  const ttlMs = reader.varint();
  const expiresMs = reader.varint();
  if (id === 0) reader.fail("Lease has no id");
  if (ttlMs === 0 || ttlMs > ETCD_LIMITS.leaseTtlMsMax) {
    reader.fail("Time to live is out of bounds");
  }
  if (reader.skip(ETCD_LEASE_ID_TAG)) {
    return { id, ttlMs, expiresMs, isImplicit: false, alias: reader.i64() };
  }
  return reader.skip(DEADLINE_TAG)
    ? { id, ttlMs, expiresMs, isImplicit: true, deadlineRevision: reader.varint() }
    : { id, ttlMs, expiresMs, isImplicit: reader.flag() };
}
