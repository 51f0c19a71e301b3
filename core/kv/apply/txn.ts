// Executes transactions. All effects of a transaction have one revision, or there are none.

import { unreachable } from "../../assert.ts";
import { bytesOf, toBinaryString } from "../../codec/byte_string.ts";
import { LIMITS } from "../../limits.ts";
import { compareCostOf, evaluateCompare } from "./compare.ts";
import { allocateLeaseId } from "./lease_commands.ts";
import { NO_LEASE, RevisionWrites } from "./revision_writes.ts";
import type { Key } from "../records/key.ts";
import type { Lease } from "../leases/lease.ts";
import {
  type DeleteRangeOperation,
  type IncrementOperation,
  INT64_MAX,
  INT64_MIN,
  type Operation,
  type PutOperation,
  type RangeOperation,
  type TxnRequest,
} from "../commands/operation.ts";
import type {
  DeleteResult,
  NestedResult,
  OperationResult,
  RangeResult,
} from "../commands/operation_result.ts";
import { readRange } from "../mvcc/range.ts";
import type { KvRecord } from "../records/record.ts";
import type { RefusalReason, TxnResponse } from "../commands/result.ts";
import type { KvState } from "../state.ts";
import type { StoredRecord } from "../records/stored_record.ts";

/** Executes a transaction at the next revision. A failed one changes nothing. */
export function executeTxn(state: KvState, request: TxnRequest): TxnResponse | RefusalReason {
  state.revision++;
  const execution = new TxnExecution(state);
  const outcome = execution.execute(request);
  if (typeof outcome === "string") {
    execution.undo();
    state.revision--;
    return outcome;
  }
  execution.finish();
  const { succeeded, results } = outcome;
  return { kind: "committed", revision: state.revision, succeeded, results };
}

/** A put that may have a fixed expiry date, as the atomic writes of Deno KV produce it. */
export interface ExpiringPut extends PutOperation {
  /** The date at which the key expires, in place of its time to live. */
  readonly deadlineMs?: number | undefined;
}

/** A transaction during its execution, with all that is needed to undo it. */
class TxnExecution {
  readonly #state: KvState;
  readonly #leaseLast: number;
  /** Each key is written once, since `validateTxn` rejects duplicates. */
  readonly #writes: RevisionWrites;
  /**
   * The leases that puts with `ttlMs` create for their keys. They are added to the state only if
   * the transaction succeeds.
   */
  #implicitLeases: Lease[] | null = null;
  #rangeKeys = 0;
  #rangeKeyBytes = 0;
  #comparedKeys = 0;
  #comparedBytes = 0;
  #resultBytes = 0;
  #resultRecords = 0;

  constructor(state: KvState) {
    this.#state = state;
    this.#leaseLast = state.leaseLast;
    this.#writes = new RevisionWrites(state);
  }

  execute(
    { compares = [], operations, otherwise = [] }: TxnRequest,
  ): NestedResult | RefusalReason {
    const { records } = this.#state;
    const { keys, valueBytes } = compareCostOf(records, compares);
    this.#comparedKeys += keys;
    this.#comparedBytes += valueBytes;
    const isTooLarge = this.#comparedKeys > LIMITS.commitRangeKeysMax ||
      this.#comparedBytes > LIMITS.commitCompareBytesMax;
    if (isTooLarge) return "range_too_large";
    const succeeded = compares.every((compare) => evaluateCompare(records, compare));
    const results: OperationResult[] = [];
    for (const operation of succeeded ? operations : otherwise) {
      const result = this.#executeOperation(operation);
      if (typeof result === "string") return result;
      if (this.#isResultTooLarge) return "range_too_large";
      results.push(result);
    }
    return { kind: "commit", succeeded, results };
  }

  get #isResultTooLarge(): boolean {
    return this.#resultBytes > LIMITS.commitAnswerBytesMax ||
      this.#resultRecords > LIMITS.commitAnswerRecordsMax;
  }

  /** Undoes all changes. */
  undo(): void {
    this.#state.leaseLast = this.#leaseLast;
    this.#writes.undo();
  }

  /**
   * Makes the transaction final: adds its new leases, and moves the replaced versions to the
   * history.
   */
  finish(): void {
    const { leases } = this.#state;
    if (this.#implicitLeases !== null) {
      for (const lease of this.#implicitLeases) {
        leases.set(lease);
      }
    }
    this.#writes.finish();
  }

  #executeOperation(operation: Operation): OperationResult | RefusalReason {
    switch (operation.kind) {
      case "put":
        return this.#put(operation);
      case "delete": {
        const { key, prevKv } = operation;
        const stored = this.#state.records.get(key);
        return this.#delete(stored === undefined ? [] : [stored], { prevKv: prevKv === true });
      }
      case "delete_range":
        return this.#deleteRange(operation);
      case "get": {
        const stored = this.#state.records.get(operation.key);
        return { kind: "get", record: stored === undefined ? null : this.#toRecord(stored) };
      }
      case "range":
        return this.#range(operation);
      case "increment":
        return this.#increment(operation);
      case "commit":
        return this.execute(operation);
      default:
        return unreachable(operation);
    }
  }

  #put(operation: PutOperation): OperationResult | RefusalReason {
    const { key, value, encoding, prevKv } = operation;
    const before = this.#state.records.get(key);
    const lease = this.#leaseFor(operation, before);
    if (typeof lease === "string") return lease;
    const { createRevision, modRevision, version } = this.#writes.put(before, {
      key,
      encoding,
      lease,
      value,
    });
    const put = { kind: "put", createRevision, modRevision, version } as const;
    if (lease === NO_LEASE && prevKv !== true) return put;
    return {
      ...put,
      ...(lease === NO_LEASE ? {} : { lease }),
      ...(prevKv !== true ? {} : { prevKv: before === undefined ? null : this.#toRecord(before) }),
    };
  }

  #leaseFor(
    { key, lease, ttlMs, deadlineMs }: ExpiringPut,
    before: StoredRecord | undefined,
  ): number | RefusalReason {
    const { leases, clock, revision } = this.#state;
    if (ttlMs !== undefined) {
      const id = allocateLeaseId(this.#state);
      this.#implicitLeases ??= [];
      this.#implicitLeases.push(
        deadlineMs === undefined
          ? { id, ttlMs, expiresMs: clock.nowMs + ttlMs, isImplicit: true }
          : { id, ttlMs, expiresMs: deadlineMs, isImplicit: true, deadlineRevision: revision },
      );
      return id;
    }
    if (lease === undefined) return NO_LEASE;
    const known = leases.get(lease);
    const isOther = before?.lease !== lease;
    // An implicit lease belongs to one key and is deleted with it, so no other key may be attached
    // to it.
    if (known === undefined || (known.isImplicit && isOther)) return "lease_not_found";
    if (isOther && !this.#attach(lease, key)) return "lease_full";
    return lease;
  }

  /** Counts a key that is about to be attached to a lease. Returns whether the lease has space. */
  #attach(lease: number, key: Key): boolean {
    const attached = this.#writes.attach(lease, key);
    if (attached.keys > LIMITS.leaseKeysMax) return false;
    // Skips the size check if the keys could not exceed it at the native API's key limit. Other
    // commands can attach longer keys, but this rule must stay so that old entries replay to the
    // same state.
    if (attached.keys * LIMITS.keyBytesMax <= LIMITS.leaseKeyBytesMax) return true;
    return attached.bytes <= LIMITS.leaseKeyBytesMax;
  }

  #increment(operation: IncrementOperation): OperationResult | RefusalReason {
    const { key } = operation;
    const before = this.#state.records.get(key);
    const value = computeIncrement(before, operation);
    if (typeof value === "string") return value;
    const written = this.#writes.put(before, {
      key,
      encoding: "json",
      // An increment keeps the key's lease, and so its time to live.
      lease: before?.lease ?? NO_LEASE,
      value: bytesOf(`${value}`),
    });
    return { kind: "increment", value, ...written };
  }

  #deleteRange({ start, end, prevKv }: DeleteRangeOperation): DeleteResult | RefusalReason {
    this.#rangeKeys += this.#state.records.count(start, end);
    if (this.#rangeKeys > LIMITS.commitRangeKeysMax) return "range_too_large";
    const found = this.#writes.find({ start, end });
    for (const { key } of found) this.#rangeKeyBytes += key.length;
    if (this.#rangeKeyBytes > LIMITS.commitRangeKeyBytesMax) return "range_too_large";
    return this.#delete(found, { prevKv: prevKv === true });
  }

  #delete(
    found: readonly StoredRecord[],
    { prevKv }: { readonly prevKv: boolean },
  ): DeleteResult {
    this.#writes.delete(found);
    const deleted = found.length;
    if (!prevKv) return { kind: "delete", deleted };
    const prevKvs: KvRecord[] = [];
    for (const record of found) {
      // The transaction will be refused, so the remaining records, perhaps gigabytes, are not
      // copied.
      if (this.#isResultTooLarge) break;
      prevKvs.push(this.#toRecord(record));
    }
    return { kind: "delete", deleted, prevKvs };
  }

  #range(operation: RangeOperation): RangeResult {
    const { records } = this.#state;
    const { start, end, limit, descending, keysOnly, countOnly } = operation;
    const count = records.count(start, end);
    if (countOnly) return { kind: "range", records: [], count, more: false, keysOnly };
    const page = readRange(this.#state, {
      start,
      end,
      limit,
      descending,
      keysOnly,
      bytesMax: LIMITS.commitAnswerBytesMax,
    });
    this.#resultRecords += page.records.length;
    for (const { key, value } of page.records) this.#resultBytes += key.length + value.length;
    return { kind: "range", records: page.records, count, more: page.next !== null, keysOnly };
  }

  /** Returns a record for the result and counts its size. */
  #toRecord(stored: StoredRecord): KvRecord {
    this.#resultRecords++;
    this.#resultBytes += stored.contentBytes;
    return stored.toRecord();
  }
}

/** Returns the result of an increment, or the reason of its failure. */
function computeIncrement(
  stored: StoredRecord | undefined,
  { delta, min = INT64_MIN, max = INT64_MAX }: IncrementOperation,
): bigint | "not_an_integer" | "out_of_range" {
  const before = stored === undefined ? 0n : parseStoredInteger(stored);
  if (before === null) return "not_an_integer";
  const after = before + delta;
  return after < min || after > max ? "out_of_range" : after;
}

function parseStoredInteger({ value: bytes, encoding }: StoredRecord): bigint | null {
  // The longest such integer has 20 characters.
  if (encoding !== "json" || bytes.length > 20) return null;
  const text = toBinaryString(bytes);
  if (!/^(?:0|-?[1-9]\d{0,18})$/.test(text)) return null;
  const value = BigInt(text);
  return value < INT64_MIN || value > INT64_MAX ? null : value;
}
