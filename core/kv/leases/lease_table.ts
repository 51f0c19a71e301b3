// All leases, with their keys and their order of expiry.

import type { QuorumTime } from "../../replica/state_machine.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "../memory/overhead.ts";
import { type Key, KEY_FIRST } from "../records/key.ts";
import type { Lease, LeaseReader } from "./lease.ts";
import { LeasesById } from "./leases_by_id.ts";
import { RowTable } from "../rows/row_table.ts";

/** The columns of `#granted`, after the id. */
const KEY_COUNT = 1;
const KEY_BYTES = 2;

/** All leases and their keys. Neither takes an object or a string of its own. */
export class LeaseTable implements LeaseReader {
  readonly #byId = new LeasesById();
  /** The `expiresMs` and id of each lease without a deadline. */
  readonly #byExpiry = new RowTable({ columns: 2 });
  /** The `expiresMs` and id of each lease with a deadline. */
  readonly #byDeadline = new RowTable({ columns: 2 });
  /** Each attached key, after the id of its lease. */
  readonly #keys = new RowTable({ columns: 1, hasKeys: true });
  /** The id of each lease that a client was granted, and the number and size of its keys. */
  readonly #granted = new RowTable({ columns: 3 });
  /** The size of all attached keys. */
  #keyBytes = 0;

  /** The number of leases. */
  get size(): number {
    return this.#byId.size;
  }

  /**
   * The bytes that the leases and their keys count against the quota. It depends on the log alone, and is
   * more than {@linkcode LeaseTable.heapBytes}.
   */
  get memoryBytes(): number {
    const { lease, leaseCount, leaseKey } = HEAP_OVERHEAD_BYTES_BY_ITEM;
    return this.size * lease + this.#granted.size * leaseCount + this.#keys.size * leaseKey +
      2 * this.#keyBytes;
  }

  /**
   * An estimate of the memory that the table really takes, on the heap and in buffers, without what
   * only views keep. It differs between replicas, so `apply` must not depend on it.
   */
  get heapBytes(): number {
    return this.#byId.heapBytes + this.#byExpiry.heapBytes + this.#byDeadline.heapBytes +
      this.#keys.heapBytes + this.#granted.heapBytes;
  }

  /** Returns the lease with this id, or undefined. */
  get(id: number): Lease | undefined {
    return this.#byId.get(id);
  }

  /** Returns the number of attached keys. */
  countOf(id: number): number {
    return this.#granted.seek(id) ? this.#granted.cell(KEY_COUNT) : this.keysOf(id).length;
  }

  /**
   * Returns the size of the attached keys of a lease that a client was granted; 0 for an implicit
   * lease.
   */
  keyBytesOf(id: number): number {
    return this.#granted.seek(id) ? this.#granted.cell(KEY_BYTES) : 0;
  }

  /** Returns the keys that are attached to a lease, in order. */
  keysOf(id: number): Key[] {
    const keys = this.#keys;
    const found: Key[] = [];
    for (let has = keys.seekFrom(id, KEY_FIRST); has && keys.cell(0) === id; has = keys.next()) {
      found.push(keys.key());
    }
    return found;
  }

  /** Returns the first attached key from `from` on, or undefined. */
  keyFrom(id: number, from: Key): Key | undefined {
    const keys = this.#keys;
    return keys.seekFrom(id, from) && keys.cell(0) === id ? keys.key() : undefined;
  }

  /** Returns at most `limit` lease ids greater than `after`, in order. */
  ids(after: number, limit: number): number[] {
    return this.#byId.ids(after, limit);
  }

  /** Returns the lease without a deadline that expires first, or undefined. */
  first(): Lease | undefined {
    return this.#byExpiry.seekFrom(-Infinity, 0) ? this.get(this.#byExpiry.cell(1)) : undefined;
  }

  /** The earliest expiry of any lease without a deadline, or infinity if there is none. */
  get nextExpiryMs(): number {
    return this.#byExpiry.lowest;
  }

  /** The earliest fixed expiry date of any lease, or infinity if no lease has one. */
  get nextDeadlineMs(): number {
    return this.#byDeadline.lowest;
  }

  /**
   * Returns the next leases to expire at a quorum's time: those with the earliest passed deadline
   * that were set by the same write. Deadlines that were set after `revision` are skipped, because
   * the clocks were read before them.
   */
  firstPassed({ timeMs, revision }: QuorumTime): readonly Lease[] {
    const index = this.#byDeadline;
    const passed: Lease[] = [];
    // The leases of one write have consecutive ids, so they are adjacent in the index.
    for (
      let has = index.seekFrom(-Infinity, 0);
      has && index.cell(0) <= timeMs;
      has = index.next()
    ) {
      const lease = this.get(index.cell(1))!;
      const { expiresMs, deadlineRevision } = passed[0] ?? lease;
      if (lease.expiresMs !== expiresMs || lease.deadlineRevision !== deadlineRevision) break;
      if (deadlineRevision! <= revision) passed.push(lease);
    }
    return passed;
  }

  /** Adds a lease, or replaces the one with its id. */
  set(lease: Lease): void {
    const { id, expiresMs } = lease;
    const before = this.get(id);
    if (before !== undefined) this.#deleteExpiry(before);
    this.#byId.set(lease);
    const index = this.#expiryIndexOf(lease);
    index.seek(expiresMs, id);
    index.insert([expiresMs, id]);
    if (before !== undefined || lease.isImplicit) return;
    this.#granted.seek(id);
    this.#granted.insert([id, 0, 0]);
  }

  /** Attaches a key to a lease. */
  attach(id: number, key: Key): void {
    if (this.#keys.seek(id, key)) return;
    this.#keys.insert([id], { key });
    this.#countKey(id, key, 1);
  }

  /**
   * Detaches a key from its lease. If the lease is implicit, and so existed only for this key,
   * deletes it too.
   */
  detach(id: number, key: Key): void {
    if (this.#keys.seek(id, key)) {
      this.#keys.delete();
      this.#countKey(id, key, -1);
    }
    const lease = this.get(id);
    if (lease?.isImplicit === true) this.#delete(lease);
  }

  /** Deletes a lease and detaches its keys. Returns those keys in order, for the caller to delete. */
  end(lease: Lease): Key[] {
    const keys = this.keysOf(lease.id);
    if (this.#keys.seekFrom(lease.id, KEY_FIRST)) this.#keys.delete(keys.length);
    for (const { length } of keys) this.#keyBytes -= length;
    this.#delete(lease);
    return keys;
  }

  /**
   * Returns a view of the present leases, without their keys. Later changes do not affect it. It
   * takes a step for each page of about a hundred leases.
   */
  view(): LeaseReader {
    return this.#byId.view();
  }

  #countKey(id: number, { length }: Key, sign: 1 | -1): void {
    const granted = this.#granted;
    this.#keyBytes += sign * length;
    if (!granted.seek(id)) return;
    granted.setCell(KEY_COUNT, granted.cell(KEY_COUNT) + sign);
    granted.setCell(KEY_BYTES, granted.cell(KEY_BYTES) + sign * length);
  }

  /** Deletes a lease without keys. */
  #delete(lease: Lease): void {
    this.#byId.delete(lease.id);
    this.#deleteExpiry(lease);
    if (!lease.isImplicit && this.#granted.seek(lease.id)) this.#granted.delete();
  }

  #deleteExpiry(lease: Lease): void {
    const index = this.#expiryIndexOf(lease);
    if (index.seek(lease.expiresMs, lease.id)) index.delete();
  }

  #expiryIndexOf({ deadlineRevision }: Lease): RowTable {
    return deadlineRevision === undefined ? this.#byExpiry : this.#byDeadline;
  }
}
