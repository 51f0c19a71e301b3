// Executes one transaction of the etcd API for the model store, the simple second implementation
// that the real store is compared with. The writes go into a draft, which `model_store.ts` adopts
// unless the transaction is refused.
//
// Unlike the native transactions in `model_draft.ts`, all comparisons see the state before the
// transaction, even nested ones. The chosen puts and reads are validated before any is executed.
//
// The model enforces the limit on the size of the response. It omits the limits that take a hundred
// thousand keys to reach.

import {
  ETCD_LIMITS,
  type EtcdCompare,
  type EtcdOperation,
  type EtcdPut,
  type EtcdRange,
  type EtcdTxn,
  type Key,
  type KeyRange,
  type KvRecord,
  type NestedResult,
  type OperationResult,
  type RefusalReason,
} from "@raftkv/core/kv";
import { isRelationTrue, toByteString } from "./key_model.ts";
import { isWithin } from "./kv_operation.ts";
import { recordLeaseFields, type StateBeforeTransaction } from "./model_draft.ts";

/** The state of the model store before an etcd transaction. */
interface StateBeforeEtcdTransaction extends StateBeforeTransaction {
  /** The first revision that etcd's clients may read. */
  readonly etcdCompactRevision: number;
  /** Returns the records of a range at `revision`. Default: the revision before the transaction. */
  range(range: KeyRange, revision?: number): KvRecord[];
}

/** The changes of one etcd transaction, which the store has not adopted yet. */
export class EtcdDraft {
  /** The new record of each changed key; null for a deleted key. */
  readonly written: Map<Key, KvRecord | null> = new Map();
  readonly #store: StateBeforeEtcdTransaction;
  #responseBytes = 0;

  /** Creates an empty draft on top of `store`. */
  constructor(store: StateBeforeEtcdTransaction) {
    this.#store = store;
  }

  /**
   * Executes the branches that the comparisons choose. Returns the results, or the reason for
   * refusing the transaction. After a refusal, the caller must discard the draft.
   */
  execute(txn: EtcdTxn): NestedResult | RefusalReason {
    const chosen = this.#chosen(txn);
    const [refusal] = [
      ...chosen.map((each) => each.kind === "put" ? this.#refusalOfPut(each) : null),
      ...chosen.map((each) => each.kind === "range" ? this.#refusalOfRange(each) : null),
    ].filter((reason) => reason !== null);
    if (refusal !== undefined) return refusal;
    const result = this.#do({ ...txn, kind: "commit" }) as NestedResult;
    return this.#responseBytes > ETCD_LIMITS.responseBytesMax ? "range_too_large" : result;
  }

  #holds({ compares }: EtcdTxn): boolean {
    return compares.every((compare) => {
      const found = this.#store.range(compare);
      return (found.length === 0 ? [null] : found).every((record) =>
        isEtcdCompareTrue(record, compare)
      );
    });
  }

  /** Returns the operations that will run, with nested transactions flattened. */
  #chosen(txn: EtcdTxn): EtcdOperation[] {
    return (this.#holds(txn) ? txn.operations : txn.otherwise)
      .flatMap((each) => each.kind === "commit" ? this.#chosen(each) : [each]);
  }

  #refusalOfPut({ key, lease, ignoreValue, ignoreLease }: EtcdPut): RefusalReason | null {
    const [before, known] = [this.#store.records.get(key), this.#store.leases.get(lease)];
    if ((ignoreValue || ignoreLease) && before === undefined) return "key_not_found";
    if (lease === 0 || before?.lease === lease) return null;
    return known === undefined || known.isPrivate ? "lease_not_found" : null;
  }

  #refusalOfRange({ revision }: EtcdRange): RefusalReason | null {
    if (revision > this.#store.revision) return "future_revision";
    return revision > 0 && revision < this.#store.etcdCompactRevision ? "compacted" : null;
  }

  #do(operation: EtcdOperation): OperationResult {
    switch (operation.kind) {
      case "commit": {
        const succeeded = this.#holds(operation);
        const branch = succeeded ? operation.operations : operation.otherwise;
        return { kind: "commit", succeeded, results: branch.map((each) => this.#do(each)) };
      }
      case "put":
        return this.#put(operation);
      case "range":
        return this.#read(operation);
      case "delete_range": {
        const found = this.#currentRecords(operation);
        for (const { key } of found) this.written.set(key, null);
        const prevKvs = operation.prevKv === true ? { prevKvs: this.#countInResponse(found) } : {};
        return { kind: "delete", deleted: found.length, ...prevKvs };
      }
    }
  }

  #put(put: EtcdPut): OperationResult {
    const { key } = put;
    const before = this.#store.records.get(key);
    const modRevision = this.#store.revision + 1;
    const createRevision = before?.createRevision ?? modRevision;
    const place = { createRevision, modRevision, version: (before?.version ?? 0) + 1 };
    const { value, encoding } = put.ignoreValue ? before! : put;
    const lease = recordLeaseFields(this.#store, put.ignoreLease ? before!.lease : put.lease);
    this.written.set(key, { key, value, encoding, ...place, ...lease });
    if (!put.prevKv) return { kind: "put", ...place };
    return {
      kind: "put",
      ...place,
      prevKv: this.#countInResponse(before ? [before] : [])[0] ?? null,
    };
  }

  #read(range: EtcdRange): OperationResult {
    const { revision, sortTarget, sortOrder, keysOnly, filter } = range;
    const limit = range.limit || Infinity;
    const all = revision === 0 ? this.#currentRecords(range) : this.#store.range(range, revision);
    const result = { kind: "range", count: all.length, keysOnly } as const;
    if (range.countOnly) return { ...result, records: [], more: false };
    const passed = filter === null
      ? all.slice(0, sortOrder === "none" ? limit + 1 : Infinity)
      : all.filter(({ modRevision: mod, createRevision: create }) =>
        filter.modMin <= mod && mod <= filter.modMax && filter.createMin <= create &&
        create <= filter.createMax
      );
    const records = passed.toSorted((a, b) => {
      const [left, right] = [
        recordFieldForTarget(a, sortTarget),
        recordFieldForTarget(b, sortTarget),
      ];
      return (left < right ? -1 : left > right ? 1 : 0) * (sortOrder === "descend" ? -1 : 1);
    }).slice(0, limit).map((each) => keysOnly ? { ...each, value: new Uint8Array(0) } : each);
    return { ...result, records: this.#countInResponse(records), more: passed.length > limit };
  }

  /** Returns the records of a range, including the changes that the transaction has made so far. */
  #currentRecords(range: KeyRange): KvRecord[] {
    return [...new Map([...this.#store.records, ...this.written]).values()]
      .filter((record) => record !== null)
      .filter(({ key }) => isWithin(range, key))
      .sort((a, b) => a.key < b.key ? -1 : 1);
  }

  /** Counts records against the limit of the response, and returns them. */
  #countInResponse(records: KvRecord[]): KvRecord[] {
    for (const { key, value } of records) {
      this.#responseBytes += ETCD_LIMITS.recordBytes + key.length + value.length;
    }
    return records;
  }
}

function recordFieldForTarget(
  record: KvRecord,
  target: EtcdRange["sortTarget"] | EtcdCompare["target"],
): string | bigint {
  if (target === "key") return record.key;
  if (target === "value") return toByteString(record.value);
  const { version, createRevision: create, modRevision: mod, leaseAlias, lease = 0 } = record;
  return BigInt({ version, create, mod, lease: leaseAlias ?? lease }[target]);
}

function isEtcdCompareTrue(record: KvRecord | null, compare: EtcdCompare): boolean {
  const { target, relation, operand } = compare;
  if (record === null && target === "value") return false;
  const property = record === null ? 0n : recordFieldForTarget(record, target);
  return isRelationTrue(
    property,
    relation,
    typeof operand === "object" ? toByteString(operand) : BigInt(operand),
  );
}
