// Leases: keys with a time to live that clients renew. Leases use replicated time, so their expiry
// depends on the log alone. An expiring key of Deno KV has a lease with a deadline instead, which
// expires at a fixed date.

import type { ByteReader } from "../../codec/byte_reader.ts";
import type { ByteWriter } from "../../codec/byte_writer.ts";
import type { QuorumTime } from "../../replica/state_machine.ts";
import { ETCD_LIMITS } from "../etcd/limits.ts";
import { type Key, KEY_FIRST, prefixEnd } from "../records/key.ts";
import { Tree, type TreeReader } from "../records/tree.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";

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
  /** Returns the keys that are attached to a lease, in order. */
  keysOf(id: number): Key[];
  /** Returns at most `limit` lease ids greater than `after`, in order. */
  ids(after: number, limit: number): number[];
}

/** All leases and their keys. */
export class LeaseTable implements LeaseReader {
  readonly #byId = new Tree<Lease>();
  readonly #byExpiry = new Tree<Lease>();
  readonly #byDeadline = new Tree<Lease>();
  readonly #keys = new Tree<Key>();
  /** The size of the keys of each lease that a client was granted, by id. */
  readonly #keyBytes = new Map<number, number>();

  /** The number of leases. */
  get size(): number {
    return this.#byId.size;
  }

  /**
   * The memory of the leases and their keys. Attached keys count twice: each is both part of its
   * index key and the value in `#keys`.
   */
  get memoryBytes(): number {
    return this.#byId.memoryBytes + this.#byExpiry.memoryBytes + this.#byDeadline.memoryBytes +
      2 * this.#keys.memoryBytes + this.size * HEAP_OVERHEAD_BYTES_BY_ITEM.lease +
      this.#keyBytes.size * HEAP_OVERHEAD_BYTES_BY_ITEM.leaseCount;
  }

  /** Returns the lease with this id, or undefined. */
  get(id: number): Lease | undefined {
    return this.#byId.get(leaseIdIndexKey(id));
  }

  /** Returns the number of attached keys. */
  countOf(id: number): number {
    const place = leaseIdIndexKey(id);
    return this.#keys.count(place, prefixEnd(place));
  }

  /**
   * Returns the size of the attached keys of a lease that a client was granted; 0 for an implicit
   * lease.
   */
  keyBytesOf(id: number): number {
    return this.#keyBytes.get(id) ?? 0;
  }

  /** Returns the keys that are attached to a lease, in order. */
  keysOf(id: number): Key[] {
    return keysAttachedToLease(this.#keys, id);
  }

  /** Returns the first attached key from `from` on, or undefined. */
  keyFrom(id: number, from: Key): Key | undefined {
    const found = this.#keys.ceiling(attachedKeyIndexKey(id, from));
    return found?.[0].startsWith(leaseIdIndexKey(id)) ? found[1] : undefined;
  }

  /** Returns at most `limit` lease ids greater than `after`, in order. */
  ids(after: number, limit: number): number[] {
    return listLeaseIds(this.#byId, { after, limit });
  }

  /** Returns the lease without a deadline that expires first, or undefined. */
  first(): Lease | undefined {
    return this.#byExpiry.ceiling(KEY_FIRST)?.[1];
  }

  /** The earliest fixed expiry date of any lease, or infinity if no lease has one. */
  get nextDeadlineMs(): number {
    return this.#byDeadline.ceiling(KEY_FIRST)?.[1].expiresMs ?? Infinity;
  }

  /**
   * Returns the next leases to expire at a quorum's time: those with the earliest passed deadline
   * that were set by the same write. Deadlines that were set after `revision` are skipped, because
   * the clocks were read before them.
   */
  firstPassed({ timeMs, revision }: QuorumTime): readonly Lease[] {
    const passed: Lease[] = [];
    // The leases of one write have consecutive ids, so they are adjacent in the index.
    this.#byDeadline.scan(KEY_FIRST, (_, lease) => {
      const { expiresMs, deadlineRevision } = passed[0] ?? lease;
      const isSame = lease.expiresMs === expiresMs && lease.deadlineRevision === deadlineRevision;
      if (!isSame || expiresMs > timeMs) return false;
      if (deadlineRevision! <= revision) passed.push(lease);
      return true;
    });
    return passed;
  }

  /** Adds a lease, or replaces the one with its id. */
  set(lease: Lease): void {
    const before = this.get(lease.id);
    if (before !== undefined) this.#expiryIndexOf(before).delete(expiryIndexKey(before));
    this.#byId.set(leaseIdIndexKey(lease.id), lease);
    this.#expiryIndexOf(lease).set(expiryIndexKey(lease), lease);
    if (before === undefined && !lease.isImplicit) this.#keyBytes.set(lease.id, 0);
  }

  #expiryIndexOf({ deadlineRevision }: Lease): Tree<Lease> {
    return deadlineRevision === undefined ? this.#byExpiry : this.#byDeadline;
  }

  #addKeyBytes(id: number, bytes: number): void {
    const before = this.#keyBytes.get(id);
    if (before !== undefined) this.#keyBytes.set(id, before + bytes);
  }

  /** Attaches a key to a lease. */
  attach(id: number, key: Key): void {
    const { size } = this.#keys;
    this.#keys.set(attachedKeyIndexKey(id, key), key);
    if (this.#keys.size > size) this.#addKeyBytes(id, key.length);
  }

  /**
   * Detaches a key from its lease. If the lease is implicit, and so existed only for this key,
   * deletes it too.
   */
  detach(id: number, key: Key): void {
    this.#keys.delete(attachedKeyIndexKey(id, key));
    this.#addKeyBytes(id, -key.length);
    const lease = this.get(id);
    if (lease?.isImplicit === true) this.#delete(lease);
  }

  /** Deletes a lease without keys. */
  #delete(lease: Lease): void {
    this.#byId.delete(leaseIdIndexKey(lease.id));
    this.#expiryIndexOf(lease).delete(expiryIndexKey(lease));
    this.#keyBytes.delete(lease.id);
  }

  /** Deletes a lease and detaches its keys. Returns those keys in order, for the caller to delete. */
  end(lease: Lease): Key[] {
    const places: Key[] = [];
    const found: Key[] = [];
    const place = leaseIdIndexKey(lease.id);
    this.#keys.scan(place, (at, key) => {
      if (!at.startsWith(place)) return false;
      places.push(at);
      found.push(key);
      return true;
    });
    this.#keys.deleteAll(places);
    this.#delete(lease);
    return found;
  }

  /** Returns a view of the present leases in constant time. Later changes do not affect it. */
  view(): LeaseReader {
    const byId = this.#byId.view();
    const keys = this.#keys.view();
    return {
      size: byId.size,
      get: (id) => byId.get(leaseIdIndexKey(id)),
      keysOf: (id) => keysAttachedToLease(keys, id),
      ids: (after, limit) => listLeaseIds(byId, { after, limit }),
    };
  }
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

function keysAttachedToLease(keys: TreeReader<Key>, id: number): Key[] {
  const found: Key[] = [];
  const place = leaseIdIndexKey(id);
  keys.scan(place, (at, key) => at.startsWith(place) && found.push(key) > 0);
  return found;
}

function listLeaseIds(
  leases: TreeReader<Lease>,
  { after, limit }: { readonly after: number; readonly limit: number },
): number[] {
  const ids: number[] = [];
  if (after >= Number.MAX_SAFE_INTEGER) return ids;
  leases.scan(leaseIdIndexKey(after + 1), (_, { id }) => ids.length < limit && ids.push(id) > 0);
  return ids;
}

function leaseIdIndexKey(id: number): Key {
  return toSortableString(id) as Key;
}

function expiryIndexKey({ id, expiresMs }: Lease): Key {
  return `${toSortableString(expiresMs)}${toSortableString(id)}` as Key;
}

function attachedKeyIndexKey(id: number, key: Key): Key {
  return `${toSortableString(id)}${key}` as Key;
}

/** Returns an integer from 0 to 2^53 - 1 as 8 characters below 0x80, which sort like the integers. */
function toSortableString(value: number): string {
  const high = Math.floor(value / TWO_POW_28);
  const low = value % TWO_POW_28;
  return String.fromCharCode(
    (high >>> 21) & 0x7f,
    (high >>> 14) & 0x7f,
    (high >>> 7) & 0x7f,
    high & 0x7f,
    low >>> 21,
    (low >>> 14) & 0x7f,
    (low >>> 7) & 0x7f,
    low & 0x7f,
  );
}

const TWO_POW_28 = 0x1000_0000;
