// The writes of a transaction. They change the current records at once, and can be undone until
// `finish` updates the history and the leases.

import type { Written } from "../commands/operation_result.ts";
import { HASHED_LEASE_ID_MIN } from "../etcd/lease_id.ts";
import type { KeyRange } from "../mvcc/range.ts";
import type { Key } from "../records/key.ts";
import type { NewRecord, StoredRecord } from "../records/stored_record.ts";
import type { KvState } from "../state.ts";
import { logChangeAndArchiveVersion } from "./compaction.ts";

/** The lease id that means that a key has no lease. */
export const NO_LEASE = 0;

/** A number of keys, and their size. */
interface KeyCountAndBytes {
  keys: number;
  bytes: number;
}

/** A key that the transaction has written. */
interface UndoableKeyWrite {
  readonly key: Key;
  /** The previous record. */
  readonly before: StoredRecord | undefined;
  /** The new lease, or 0. */
  readonly lease: number;
}

/**
 * Applies the writes of one transaction at the state's current revision, and remembers how to undo
 * them. Each key must be written at most once.
 */
export class RevisionWrites {
  readonly #state: KvState;
  readonly #changes: UndoableKeyWrite[] = [];
  /**
   * For each lease that this transaction attaches keys to, the count and size of its keys,
   * including the new ones.
   */
  #attached: Map<number, KeyCountAndBytes> | null = null;

  constructor(state: KvState) {
    this.#state = state;
  }

  /** Whether no key has changed. */
  get isEmpty(): boolean {
    return this.#changes.length === 0;
  }

  /** Writes the next version of a key. */
  put(
    before: StoredRecord | undefined,
    content: Pick<NewRecord, "key" | "encoding" | "lease" | "value">,
  ): Written {
    const { records, leases, revision: modRevision } = this.#state;
    const { key, encoding, lease, value } = content;
    const createRevision = before === undefined ? modRevision : before.createRevision;
    const version = before === undefined ? 1 : before.version + 1;
    const leaseAlias = lease < HASHED_LEASE_ID_MIN ? undefined : leases.get(lease)?.alias;
    records.write({
      key,
      encoding,
      createRevision,
      modRevision,
      version,
      lease,
      leaseAlias,
      value,
    });
    this.#changes.push({ key, before, lease });
    return { createRevision, modRevision, version };
  }

  /** Returns the present records of a range. */
  find({ start, end }: KeyRange): StoredRecord[] {
    const found: StoredRecord[] = [];
    this.#state.records.scan(start, (key, record) => {
      if (end !== null && key >= end) return false;
      found.push(record);
      return true;
    });
    return found;
  }

  /** Deletes present records. */
  delete(found: readonly StoredRecord[]): void {
    this.#state.records.deleteAll(found);
    for (const before of found) this.#changes.push({ key: before.key, before, lease: NO_LEASE });
  }

  /**
   * Counts a key that is about to be attached to a lease. Returns the count and size of the lease's
   * keys, including all that this transaction adds.
   */
  attach(lease: number, key: Key): KeyCountAndBytes {
    const { leases } = this.#state;
    this.#attached ??= new Map();
    const attached = this.#attached.get(lease) ??
      { keys: leases.countOf(lease), bytes: leases.keyBytesOf(lease) };
    this.#attached.set(lease, attached);
    attached.keys++;
    attached.bytes += key.length;
    return attached;
  }

  /** Undoes all changes. */
  undo(): void {
    const { records, arena } = this.#state;
    for (const { key, before } of this.#changes) {
      const written = records.get(key);
      if (before === undefined) records.delete(key);
      else records.place(key, before.address);
      if (written !== undefined) arena.free(written.address, written.sizeBytes);
    }
  }

  /**
   * Makes the writes final: moves the replaced versions to the history, and attaches and detaches
   * the keys of leases.
   */
  finish(): void {
    const { leases } = this.#state;
    for (const { key, before, lease } of this.#changes) {
      logChangeAndArchiveVersion(this.#state, key, before);
      const leaseBefore = before?.lease ?? NO_LEASE;
      if (leaseBefore !== NO_LEASE && leaseBefore !== lease) leases.detach(leaseBefore, key);
      if (lease !== NO_LEASE) leases.attach(lease, key);
    }
  }
}
