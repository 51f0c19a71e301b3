// The writes of a transaction. They take effect in the records at once, and can be undone until history
// and leases follow.

import type { Written } from "../commands/operation_result.ts";
import { ALIASED_ID_MIN } from "../etcd/lease_id.ts";
import type { KeyRange } from "../mvcc/range.ts";
import type { Key } from "../records/key.ts";
import type { NewRecord, StoredRecord } from "../records/stored_record.ts";
import type { KvState } from "../state.ts";
import { archiveVersion } from "./compaction.ts";

/** The lease of a key that has none. */
export const NO_LEASE = 0;

/** A number of keys, and their size. */
export interface KeyCount {
  keys: number;
  bytes: number;
}

/** A key that the transaction has written. */
interface Change {
  readonly key: Key;
  /** The previous record. */
  readonly before: StoredRecord | undefined;
  /** The new lease, or 0. */
  readonly lease: number;
}

/** The writes at the state's present revision. Each key must be written at most once. */
export class RevisionWrites {
  readonly #state: KvState;
  readonly #changes: Change[] = [];
  /** The new keys of each lease. */
  #attached: Map<number, KeyCount> | null = null;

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
    const leaseAlias = lease < ALIASED_ID_MIN ? undefined : leases.get(lease)?.alias;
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

  /** Counts a new key of a lease. Returns the keys of the lease with all new ones. */
  attach(lease: number, key: Key): KeyCount {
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

  /** Archives the replaced versions and updates the leases. */
  finish(): void {
    const { leases } = this.#state;
    for (const { key, before, lease } of this.#changes) {
      archiveVersion(this.#state, key, before);
      const leaseBefore = before?.lease ?? NO_LEASE;
      if (leaseBefore !== NO_LEASE && leaseBefore !== lease) leases.detach(leaseBefore, key);
      if (lease !== NO_LEASE) leases.attach(lease, key);
    }
  }
}
