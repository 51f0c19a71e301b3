// Executes a transaction by etcd's rules.

import { NO_LEASE, RevisionWrites } from "../apply/revision_writes.ts";
import type { DeleteRangeOperation } from "../commands/operation.ts";
import type { NestedResult, OperationResult } from "../commands/operation_result.ts";
import type { RefusalReason, TxnResponse } from "../commands/result.ts";
import { type KeyRange, type RangePage, type RangeRequest, readRange } from "../mvcc/range.ts";
import type { KvRecord } from "../records/record.ts";
import type { StoredRecord } from "../records/stored_record.ts";
import type { KvState } from "../state.ts";
import { chooseBranches, type NonNestedOperation } from "./branches.ts";
import { etcdCompactRevisionOf } from "./compaction.ts";
import { ETCD_LIMITS, WORK_UNIT_BYTES } from "./limits.ts";
import type { EtcdReader, Steps } from "./pages.ts";
import { readEtcdRange, unreadableReason } from "./range.ts";
import type { EtcdPut, EtcdRange, EtcdTxn } from "./txn.ts";

/**
 * Executes a transaction. The revision advances only if a key changes. A failed one changes
 * nothing.
 */
export function executeEtcdTxn(state: KvState, txn: EtcdTxn): TxnResponse | RefusalReason {
  const { revision } = state;
  const writes = new RevisionWrites(state);
  const outcome = new EtcdTxnExecution(state, writes).execute(txn);
  if (typeof outcome === "string") writes.undo();
  else writes.finish();
  if (typeof outcome === "string" || writes.isEmpty) state.revision = revision;
  if (typeof outcome === "string") return outcome;
  const { succeeded, results } = outcome;
  return { kind: "committed", revision: state.revision, succeeded, results };
}

const RANGE_TOO_LARGE_REASON = "range_too_large";

/**
 * An etcd transaction that is being executed. It counts work, deleted keys and response size
 * against `ETCD_LIMITS`.
 */
class EtcdTxnExecution implements EtcdReader {
  readonly #state: KvState;
  readonly #writes: RevisionWrites;
  #work = 0;
  #deletedKeys = 0;
  #deletedKeyBytes = 0;
  #responseBytes = 0;

  constructor(state: KvState, writes: RevisionWrites) {
    this.#state = state;
    this.#writes = writes;
  }

  get revision(): number {
    return this.#state.revision;
  }

  get compactRevision(): number {
    return etcdCompactRevisionOf(this.#state);
  }

  range(request: RangeRequest): RangePage {
    return readRange(this.#state, request);
  }

  count({ start, end }: KeyRange): number {
    return this.#state.records.count(start, end);
  }

  execute(txn: EtcdTxn): NestedResult | RefusalReason {
    const chosen = this.#run(chooseBranches(this, txn));
    if (chosen === RANGE_TOO_LARGE_REASON) return chosen;
    const { operations } = chosen;
    const refusal = this.#refusalOf(operations);
    if (refusal !== null) return refusal;
    // Ranges at an explicit revision are read before any write, because the versions that this
    // transaction replaces enter the history only at its end.
    const past = operations.map((operation) =>
      operation.kind === "range" && operation.revision !== 0 ? this.#read(operation) : null
    );
    this.#state.revision++;
    const results: OperationResult[] = [];
    for (const operation of operations) {
      const result = past[results.length] ?? this.#executeOperation(operation);
      if (typeof result === "string") return result;
      if (this.#isTooLarge) return RANGE_TOO_LARGE_REASON;
      results.push(result);
    }
    return chosen.resultOf(results);
  }

  get #isTooLarge(): boolean {
    return this.#work > ETCD_LIMITS.workMax || this.#responseBytes > ETCD_LIMITS.responseBytesMax;
  }

  #run<Result>(steps: Steps<Result>): Result | typeof RANGE_TOO_LARGE_REASON {
    while (!this.#isTooLarge) {
      const step = steps.next();
      if (step.done === true) return step.value;
      this.#work += step.value;
    }
    return RANGE_TOO_LARGE_REASON;
  }

  /**
   * Returns why the operations must be refused, or null. As in etcd, all puts are checked before
   * any range.
   */
  #refusalOf(operations: readonly NonNestedOperation[]): RefusalReason | null {
    const { records, leases } = this.#state;
    for (const put of operations) {
      if (put.kind !== "put") continue;
      const needsKey = put.ignoreValue || put.ignoreLease;
      if (needsKey && records.find(put.key) === undefined) return "key_not_found";
      if (put.lease === NO_LEASE) continue;
      const lease = leases.get(put.lease);
      if (lease === undefined) return "lease_not_found";
      // An implicit lease belongs to one key, so no other key may be attached to it.
      if (lease.isImplicit && records.get(put.key)?.lease !== lease.id) return "lease_not_found";
    }
    for (const range of operations) {
      const reason = range.kind === "range" ? unreadableReason(this, range.revision) : null;
      if (reason !== null) return reason;
    }
    return null;
  }

  #executeOperation(operation: NonNestedOperation): OperationResult | RefusalReason {
    switch (operation.kind) {
      case "put":
        return this.#put(operation);
      case "delete_range":
        return this.#delete(operation);
      case "range":
        return this.#read(operation);
    }
  }

  #put(put: EtcdPut): OperationResult | RefusalReason {
    const { key } = put;
    const before = this.#state.records.get(key);
    const lease = put.ignoreLease ? before!.lease : put.lease;
    if (lease !== NO_LEASE && lease !== before?.lease) {
      const { keys, bytes } = this.#writes.attach(lease, key);
      const isFull = keys > ETCD_LIMITS.deletedKeysMax || bytes > ETCD_LIMITS.deletedKeyBytesMax;
      if (isFull) return "lease_full";
    }
    const { encoding, value } = put.ignoreValue ? before! : put;
    if (put.ignoreValue) this.#work += value.length / WORK_UNIT_BYTES;
    const { createRevision, modRevision, version } = this.#writes.put(before, {
      key,
      encoding,
      lease,
      value,
    });
    const result = { kind: "put", createRevision, modRevision, version } as const;
    if (!put.prevKv) return result;
    return { ...result, prevKv: before === undefined ? null : this.#toResponseRecord(before) };
  }

  #delete(range: DeleteRangeOperation): OperationResult | RefusalReason {
    this.#deletedKeys += this.count(range);
    if (this.#deletedKeys > ETCD_LIMITS.deletedKeysMax) return RANGE_TOO_LARGE_REASON;
    const found = this.#writes.find(range);
    for (const { key, contentBytes } of found) {
      this.#deletedKeyBytes += key.length;
      if (range.prevKv === true) this.#responseBytes += ETCD_LIMITS.recordBytes + contentBytes;
    }
    const isTooLarge = this.#deletedKeyBytes > ETCD_LIMITS.deletedKeyBytesMax || this.#isTooLarge;
    if (isTooLarge) return RANGE_TOO_LARGE_REASON;
    this.#writes.delete(found);
    const result = { kind: "delete", deleted: found.length } as const;
    if (range.prevKv !== true) return result;
    return { ...result, prevKvs: found.map((stored) => stored.toRecord()) };
  }

  #read(range: EtcdRange): OperationResult | RefusalReason {
    const result = this.#run(readEtcdRange(this, range));
    if (result === RANGE_TOO_LARGE_REASON) return result;
    for (const { key, value } of result.records) {
      this.#responseBytes += ETCD_LIMITS.recordBytes + key.length + value.length;
    }
    if (this.#isTooLarge) return RANGE_TOO_LARGE_REASON;
    const records = result.records.map((record) => ({ ...record, value: record.value.slice() }));
    return { ...result, records };
  }

  #toResponseRecord(stored: StoredRecord): KvRecord {
    this.#responseBytes += ETCD_LIMITS.recordBytes + stored.contentBytes;
    return stored.toRecord();
  }
}
