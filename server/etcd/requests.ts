// Checks etcd's requests about keys, and turns them into the store's operations.

import { isUtf8 } from "node:buffer";
import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import {
  type DeleteRangeOperation,
  ETCD_LIMITS,
  type EtcdCompare,
  type EtcdOperation,
  type EtcdPut,
  type EtcdRange,
  type EtcdTxn,
  type Key,
  keyAfter,
  keyFromBytes,
  type KeyRange,
  leaseIdOf,
  STORED_KEY_BYTES_MAX,
  validateEtcdTxn,
} from "@raftkv/core/kv";
import { ETCD_ERRORS } from "./protocol/status.ts";
import type {
  Compare,
  DeleteRangeRequest,
  Int64,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from "./protocol/messages.ts";

// Each list is in the order of etcd's numbers.
const SORT_ORDERS = ["none", "ascend", "descend"] as const;
const SORT_TARGETS = ["key", "version", "create", "mod", "value"] as const;
const RELATIONS = ["=", ">", "<", "!="] as const;
const COMPARE_TARGETS = ["version", "create", "mod", "value", "lease"] as const;
const OPERAND_FIELD_BY_COMPARE_TARGET = {
  version: "version",
  create: "createRevision",
  mod: "modRevision",
  lease: "lease",
} as const;

/** The fields by which etcd names a key or a range. */
interface RangeFields {
  readonly key: Uint8Array;
  /**
   * The end of the range. It is empty for a single key, and a single zero byte for all keys from
   * `key` on.
   */
  readonly rangeEnd: Uint8Array;
}

/** Returns the keys that a request names. */
export function keyRangeOf({ key, rangeEnd }: RangeFields): KeyRange {
  if (key.length === 0) throw ETCD_ERRORS.keyMissing;
  const start = rangeBoundFromBytes(key);
  if (rangeEnd.length === 0) return { start, end: keyAfter(start) };
  if (rangeEnd.length > 1 || rangeEnd[0] !== 0) {
    return { start, end: rangeBoundFromBytes(rangeEnd) };
  }
  return { start, end: null };
}

/**
 * Converts bytes into the bound of a range. A long bound is cut to one byte more than the longest
 * key, which keeps its order relative to all keys.
 */
function rangeBoundFromBytes(bytes: Uint8Array): Key {
  const isLong = bytes.length > STORED_KEY_BYTES_MAX;
  return keyFromBytes(isLong ? bytes.subarray(0, STORED_KEY_BYTES_MAX + 1) : bytes);
}

/**
 * Clamps a revision or a count to the range from 0 to `Number.MAX_SAFE_INTEGER`. No store reaches
 * larger ones.
 */
export function clampToSafeCount(integer: Int64): number {
  return Math.min(Math.max(0, Number(integer)), Number.MAX_SAFE_INTEGER);
}

/** Converts etcd's `RangeRequest` into the store's operation. */
export function toRangeOperation(request: RangeRequest): EtcdRange {
  const { start, end } = keyRangeOf(request);
  const sortOrder = SORT_ORDERS[request.sortOrder];
  const sortTarget = SORT_TARGETS[request.sortTarget];
  if (sortOrder === undefined || sortTarget === undefined) throw ETCD_ERRORS.invalidSort;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const isFiltered = minModRevision !== 0 || maxModRevision !== 0 || minCreateRevision !== 0 ||
    maxCreateRevision !== 0;
  return {
    kind: "range",
    start,
    end,
    revision: clampToSafeCount(request.revision),
    limit: clampToSafeCount(request.limit),
    sortTarget,
    sortOrder,
    keysOnly: request.keysOnly,
    countOnly: request.countOnly,
    filter: !isFiltered ? null : {
      modMin: clampToSafeCount(minModRevision),
      modMax: clampToSafeCount(maxModRevision || Infinity),
      createMin: clampToSafeCount(minCreateRevision),
      createMax: clampToSafeCount(maxCreateRevision || Infinity),
    },
  };
}

/**
 * Converts etcd's `PutRequest` into the store's operation. A value that is valid UTF-8 is stored as
 * text.
 */
export function toPutOperation(request: PutRequest): EtcdPut {
  const { key, value, lease, prevKv, ignoreValue, ignoreLease } = request;
  if (key.length === 0) throw ETCD_ERRORS.keyMissing;
  if (ignoreValue && value.length > 0) throw ETCD_ERRORS.valueProvided;
  if (ignoreLease && lease !== 0) throw ETCD_ERRORS.leaseProvided;
  if (key.length > STORED_KEY_BYTES_MAX) throw ETCD_ERRORS.keyTooLong;
  return {
    kind: "put",
    key: keyFromBytes(key),
    value: checkValueSize(value),
    encoding: isUtf8(value) ? "text" : "bytes",
    prevKv,
    lease: leaseIdOf(lease),
    ignoreValue,
    ignoreLease,
  };
}

/** Converts etcd's `DeleteRangeRequest` into the store's operation. */
export function toDeleteOperation(request: DeleteRangeRequest): DeleteRangeOperation {
  const deletion = { kind: "delete_range", ...keyRangeOf(request) } as const;
  return request.prevKv ? { ...deletion, prevKv: true } : deletion;
}

/**
 * Validates etcd's `TxnRequest`, and converts it into the store's transaction.
 *
 * @param lengthMax The maximum length of each of its lists. For a nested transaction, the limit is
 *   reduced by the length of its parent's longest list.
 */
export function toValidatedTxn(request: TxnRequest, lengthMax: number): EtcdTxn {
  const txn = toUnvalidatedTxn(request, lengthMax);
  const fault = validateEtcdTxn(txn);
  if (fault !== null) throw new ApiError(fault === "duplicate_key" ? fault : "too_many_operations");
  if (txnKeyValueBytes(txn) > TXN_KEY_VALUE_BYTES_MAX) throw ETCD_ERRORS.requestTooLarge;
  return txn;
}

/**
 * The maximum size of the keys and values in a transaction. It leaves space in one message between
 * nodes for the numeric fields of all operations, and for the caller.
 */
const TXN_KEY_VALUE_BYTES_MAX = LIMITS.payloadBytesMax - 128 * ETCD_LIMITS.operationsMax - 1_024;

/**
 * Returns the size that a transaction's keys and values have in the log. Unlike in a request, even
 * the range of a single key has an explicit end there.
 */
function txnKeyValueBytes({ compares, operations, otherwise }: EtcdTxn): number {
  let bytes = 0;
  for (const part of [...compares, ...operations, ...otherwise]) {
    if ("start" in part) bytes += part.start.length + (part.end?.length ?? 0);
    if ("operand" in part && part.operand instanceof Uint8Array) bytes += part.operand.length;
    if ("key" in part) bytes += part.key.length + part.value.length;
    if ("operations" in part) bytes += txnKeyValueBytes(part);
  }
  return bytes;
}

/** Refuses a value that the log cannot hold, whatever size of requests the node allows. */
function checkValueSize(value: Uint8Array): Uint8Array {
  if (value.length > ETCD_LIMITS.valueBytesMax) throw ETCD_ERRORS.requestTooLarge;
  return value;
}

function toUnvalidatedTxn({ compare, success, failure }: TxnRequest, lengthMax: number): EtcdTxn {
  const left = lengthMax - Math.max(compare.length, success.length, failure.length);
  if (left < 0) throw new ApiError("too_many_operations");
  return {
    compares: compare.map(toStoreCompare),
    operations: success.map((operation) => toStoreOperation(operation, left)),
    otherwise: failure.map((operation) => toStoreOperation(operation, left)),
  };
}

function toStoreOperation(request: RequestOp, lengthMax: number): EtcdOperation {
  const { requestRange, requestPut, requestDeleteRange, requestTxn } = request;
  if (requestRange !== undefined) return toRangeOperation(requestRange);
  if (requestPut !== undefined) return toPutOperation(requestPut);
  if (requestDeleteRange !== undefined) return toDeleteOperation(requestDeleteRange);
  if (requestTxn !== undefined) {
    return { kind: "commit", ...toUnvalidatedTxn(requestTxn, lengthMax) };
  }
  // etcd reports an empty operation as "key not found", too.
  throw new ApiError("key_not_found");
}

function toStoreCompare(compare: Compare): EtcdCompare {
  const { start, end } = keyRangeOf(compare);
  const relation = RELATIONS[compare.result];
  const target = COMPARE_TARGETS[compare.target];
  if (relation === undefined || target === undefined) throw ETCD_ERRORS.invalidCompare;
  return target === "value"
    ? { start, end, relation, target, operand: checkValueSize(compare.value ?? new Uint8Array(0)) }
    : {
      start,
      end,
      relation,
      target,
      operand: compare[OPERAND_FIELD_BY_COMPARE_TARGET[target]] ?? 0,
    };
}
