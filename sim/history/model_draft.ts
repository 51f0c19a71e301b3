// Executes one transaction (a `commit` command) for the model store, the simple second
// implementation that the real store is compared with.
//
// The writes go into a draft on top of the store's state, so later operations of the transaction
// see earlier ones. `model_store.ts` adopts the draft unless the transaction is refused, so a
// refused transaction changes nothing. The draft enforces the size limits of a transaction and of a
// lease.
//
// "Log time" is the time that `model_clock.ts` derives from the timestamps of the entries.

import { LIMITS } from "@raftkv/core";
import {
  type Compare,
  type IncrementOperation,
  INT64_MAX,
  INT64_MIN,
  type Key,
  keyAfter,
  keyFromBytes,
  type KeyRange,
  keyToBytes,
  type KvRecord,
  type NestedResult,
  type Operation,
  type OperationResult,
  type PutOperation,
  type RefusalReason,
  type TxnRequest,
  type ValueEncoding,
} from "@raftkv/core/kv";
import { isRelationTrue, toByteString } from "./key_model.ts";
import { isOneKey, isWithin } from "./kv_operation.ts";

/** A lease that has not ended. The model store represents a key's deadline as a lease too. */
export interface ReferenceLease {
  /** The id of the lease. */
  readonly id: number;
  /** Time to live from its grant or last renewal, in milliseconds. */
  readonly ttlMs: number;
  /**
   * When the lease expires, by `ModelClock.nowMs`. If the lease represents a key's deadline, it is
   * a date in milliseconds since 1970 instead.
   */
  readonly expiresMs: number;
  /** The log index of the lease's grant or last renewal. */
  readonly sinceIndex: number;
  /**
   * Whether the lease was created for one key with a time to live. No other key may attach to it.
   */
  readonly isPrivate: boolean;
  /** The revision that wrote the key. It is present only if the lease represents a deadline. */
  readonly deadlineRevision?: number;
  /** The id that etcd's clients use for the lease, if that differs from `id`. */
  readonly alias?: bigint | undefined;
}

/** Returns the fields `lease` and `leaseAlias` for a record. Lease 0 means that it has no lease. */
export function recordLeaseFields(
  { leases }: StateBeforeTransaction,
  lease: number = 0,
): Pick<KvRecord, "lease" | "leaseAlias"> {
  const leaseAlias = leases.get(lease)?.alias;
  return lease === 0 ? {} : leaseAlias === undefined ? { lease } : { lease, leaseAlias };
}

/** The state of the model store before a transaction. */
export interface StateBeforeTransaction {
  /** The store's revision before the transaction. */
  readonly revision: number;
  /** The log index of the transaction. */
  readonly index: number;
  /** The time by which leases expire (`ModelClock.nowMs`), in milliseconds. */
  readonly nowMs: number;
  /** The highest lease id that the store has assigned. Ids that clients chose do not count. */
  readonly leaseLast: number;
  /** The current record of each key. */
  readonly records: ReadonlyMap<Key, KvRecord>;
  /** The leases that have not ended, by id. */
  readonly leases: ReadonlyMap<number, ReferenceLease>;
  /** Returns the keys that are attached to a lease. */
  keysOf(lease: number): readonly Key[];
}

/** The changes of one transaction, which the store has not adopted yet. */
export class ModelTransactionDraft {
  /** The new record of each changed key; null for a deleted key. */
  readonly written: Map<Key, KvRecord | null> = new Map();
  /** The leases that the transaction has created for puts with a time to live. */
  readonly granted: ReferenceLease[] = [];
  /** The highest lease id that the store has assigned, including the ids in `granted`. */
  leaseLast: number;
  readonly #store: StateBeforeTransaction;
  /** The amounts that count against the limits of a transaction. */
  readonly #used = {
    answerBytes: 0,
    answerRecords: 0,
    comparedKeys: 0,
    comparedBytes: 0,
    deletedKeys: 0,
    deletedKeyBytes: 0,
  };
  /**
   * The number and total size of the keys of each lease to which the transaction attaches a key. A
   * key still counts if the transaction detaches it.
   */
  readonly #attached = new Map<number, { keys: number; bytes: number }>();

  /** Creates an empty draft on top of `store`. */
  constructor(store: StateBeforeTransaction) {
    this.#store = store;
    this.leaseLast = store.leaseLast;
  }

  /**
   * Evaluates the comparisons, and executes the chosen branch. Returns the results, or the reason
   * for refusing the transaction. After a refusal, the caller must discard the draft.
   */
  carryOut(
    { compares = [], operations, otherwise = [] }: TxnRequest,
  ): NestedResult | RefusalReason {
    for (const compare of compares) this.#count(compare);
    if (this.#isTooLarge) return "range_too_large";
    const succeeded = compares.every((compare) => this.#isTrue(compare));
    const results: OperationResult[] = [];
    for (const operation of succeeded ? operations : otherwise) {
      const result = this.#do(operation);
      if (typeof result === "string") return result;
      if (this.#isTooLarge) return "range_too_large";
      results.push(result);
    }
    return { kind: "commit", succeeded, results };
  }

  get #isTooLarge(): boolean {
    const used = this.#used;
    return used.answerBytes > LIMITS.commitAnswerBytesMax ||
      used.answerRecords > LIMITS.commitAnswerRecordsMax ||
      used.comparedKeys > LIMITS.commitRangeKeysMax ||
      used.comparedBytes > LIMITS.commitCompareBytesMax ||
      used.deletedKeys > LIMITS.commitRangeKeysMax ||
      used.deletedKeyBytes > LIMITS.commitRangeKeyBytesMax;
  }

  #count(compare: Compare): void {
    if (compare.target === "count") return;
    const keys = isOneKey(compare) ? 1 : this.#range(compare).length;
    if (!isOneKey(compare)) this.#used.comparedKeys += keys;
    if (compare.target === "value") this.#used.comparedBytes += keys * compare.operand.length;
  }

  #do(operation: Operation): OperationResult | RefusalReason {
    switch (operation.kind) {
      case "put":
        return this.#put(operation);
      case "increment":
        return this.#increment(operation);
      case "get":
        return { kind: "get", record: this.#countInResponse(this.#get(operation.key)) };
      case "range": {
        const { limit, descending, keysOnly, countOnly } = operation;
        const found = this.#range(operation);
        const count = found.length;
        if (countOnly) return { kind: "range", records: [], count, more: false, keysOnly };
        const page = (descending ? found.toReversed() : found).slice(0, limit)
          .map((record) => keysOnly ? { ...record, value: NO_BYTES } : record);
        for (const record of page) this.#countInResponse(record);
        return { kind: "range", records: page, count, more: count > limit, keysOnly };
      }
      case "delete":
        return this.#delete({ start: operation.key, end: keyAfter(operation.key) }, operation);
      case "delete_range": {
        const keys = this.#range(operation).map(({ key }) => key);
        this.#used.deletedKeys += keys.length;
        this.#used.deletedKeyBytes += totalKeyBytes(keys);
        return this.#delete(operation, operation);
      }
      case "commit":
        return this.carryOut(operation);
    }
  }

  #put(operation: PutOperation): OperationResult | RefusalReason {
    const { key, value, encoding, prevKv } = operation;
    const before = this.#get(key);
    const lease = this.#leaseFor(operation, before);
    if (typeof lease === "string") return lease;
    const place = this.#write(key, { value, encoding, ...lease });
    const shown = prevKv === true ? { prevKv: this.#countInResponse(before) } : {};
    return { kind: "put", ...place, ...lease, ...shown };
  }

  #leaseFor(
    { key, lease, ttlMs }: PutOperation,
    before: KvRecord | null,
  ): { readonly lease?: number } | RefusalReason {
    const { index: sinceIndex, leases, nowMs } = this.#store;
    if (ttlMs !== undefined) {
      do this.leaseLast++; while (leases.has(this.leaseLast));
      const id = this.leaseLast;
      this.granted.push({ id, ttlMs, expiresMs: nowMs + ttlMs, sinceIndex, isPrivate: true });
      return { lease: id };
    }
    if (lease === undefined) return {};
    const known = leases.get(lease);
    if (known === undefined) return "lease_not_found";
    if (before?.lease === lease) return { lease };
    if (known.isPrivate) return "lease_not_found";
    return this.#maybeAttach(lease, key) ? { lease } : "lease_full";
  }

  #maybeAttach(lease: number, key: Key): boolean {
    const added = this.#attached.has(lease) ? [key] : [...this.#store.keysOf(lease), key];
    const size = this.#attached.get(lease) ?? { keys: 0, bytes: 0 };
    this.#attached.set(lease, size);
    size.keys += added.length;
    size.bytes += totalKeyBytes(added);
    // The limit on bytes applies only if this many keys, at the greatest length that a transaction
    // allows, could exceed it.
    const isShort = size.keys * LIMITS.keyBytesMax <= LIMITS.leaseKeyBytesMax;
    return size.keys <= LIMITS.leaseKeysMax && (isShort || size.bytes <= LIMITS.leaseKeyBytesMax);
  }

  #increment({ key, delta, min = INT64_MIN, max = INT64_MAX }: IncrementOperation):
    | OperationResult
    | RefusalReason {
    const before = this.#get(key);
    const counted = before === null ? 0n : parseInt64Value(before);
    if (counted === null) return "not_an_integer";
    const value = counted + delta;
    if (value < min || value > max) return "out_of_range";
    const lease = before?.lease === undefined ? {} : { lease: before.lease };
    const bytes = keyToBytes(`${value}` as Key);
    return {
      kind: "increment",
      value,
      ...this.#write(key, { value: bytes, encoding: "json", ...lease }),
    };
  }

  #write(
    key: Key,
    content: {
      readonly value: Uint8Array;
      readonly encoding: ValueEncoding;
      readonly lease?: number;
    },
  ): { createRevision: number; modRevision: number; version: number } {
    const before = this.#get(key);
    const modRevision = this.#store.revision + 1;
    const createRevision = before?.createRevision ?? modRevision;
    const place = { createRevision, modRevision, version: (before?.version ?? 0) + 1 };
    const lease = recordLeaseFields(this.#store, content.lease);
    this.written.set(key, { key, ...content, ...lease, ...place });
    return place;
  }

  #delete(range: KeyRange, { prevKv }: { readonly prevKv?: true }): OperationResult {
    const found = this.#range(range);
    for (const { key } of found) this.written.set(key, null);
    const deleted = found.length;
    if (prevKv !== true) return { kind: "delete", deleted };
    for (const record of found) this.#countInResponse(record);
    return { kind: "delete", deleted, prevKvs: found };
  }

  #get(key: Key): KvRecord | null {
    const own = this.written.get(key);
    return own === undefined ? this.#store.records.get(key) ?? null : own;
  }

  #range(range: KeyRange): KvRecord[] {
    const keys = isOneKey(range)
      ? [range.start]
      : new Set([...this.#store.records.keys(), ...this.written.keys()]);
    return [...keys]
      .filter((key) => isWithin(range, key))
      .sort()
      .map((key) => this.#get(key))
      .filter((record) => record !== null);
  }

  /** Counts a record against the limits of the response, and returns it. */
  #countInResponse(record: KvRecord | null): KvRecord | null {
    if (record === null) return null;
    this.#used.answerRecords++;
    this.#used.answerBytes += record.key.length + record.value.length;
    return record;
  }

  #isTrue(compare: Compare): boolean {
    const found = this.#range(compare);
    if (compare.target === "count") {
      return isRelationTrue(found.length, compare.relation, compare.operand);
    }
    return found.length === 0
      ? isCompareTrue(null, compare)
      : found.every((record) => isCompareTrue(record, compare));
  }
}

function isCompareTrue(record: KvRecord | null, compare: Compare): boolean {
  const { relation } = compare;
  switch (compare.target) {
    case "value": {
      if (record === null) return false;
      return isRelationTrue(toByteString(record.value), relation, toByteString(compare.operand));
    }
    case "version":
      return isRelationTrue(record?.version ?? 0, relation, compare.operand);
    case "create":
      return isRelationTrue(record?.createRevision ?? 0, relation, compare.operand);
    case "mod":
      return isRelationTrue(record?.modRevision ?? 0, relation, compare.operand);
    case "lease":
      return isRelationTrue(record?.lease ?? 0, relation, compare.operand);
    case "count":
      throw new TypeError("Cannot compare the count of one record: It is one of a range");
  }
}

/** Returns the total size of the keys, in bytes. */
export function totalKeyBytes(keys: readonly Key[]): number {
  return keys.reduce((sum, key) => sum + key.length, 0);
}

function parseInt64Value({ value, encoding }: KvRecord): bigint | null {
  const text = keyFromBytes(value);
  if (encoding !== "json" || !/^(?:0|-?[1-9]\d{0,18})$/.test(text)) return null;
  const integer = BigInt(text);
  return integer < INT64_MIN || integer > INT64_MAX ? null : integer;
}

const NO_BYTES = new Uint8Array(0);
