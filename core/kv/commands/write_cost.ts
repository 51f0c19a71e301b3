// Estimates the work of replicating, applying and answering a command, by this node's state. The unit is
// the write of one small key. An estimate only orders proposals, and never changes a result.

import { ETCD_LIMITS } from "../etcd/limits.ts";
import type { EtcdOperation, EtcdTxn } from "../etcd/txn.ts";
import { isOneKey, type KeyRange, type KvReader } from "../mvcc/range.ts";
import { type Key, keyAfter, prefixEnd } from "../records/key.ts";
import type { AtomicWriteRequest } from "./atomic_write.ts";
import type { Operation, TxnRequest } from "./operation.ts";

/** The bytes that take as long to copy, check and write as one key. */
export const UNIT_BYTES = 512;
/** The cost of a key that gets a lease of its own. */
const EXPIRING_KEY = 3;
/** The cost of a key that is only compared. */
const COMPARED_KEY = 0.25;
/** The factor for bytes that are returned: the node escapes and encodes them. */
const RETURNED_TIMES = 3;
/** The factor for the bytes of a role, which every node decodes to text and audits. */
export const AUTH_TIMES = 8;
/** The records by which the size of a range is estimated. */
const SAMPLE_RECORDS = 4;

/** Returns the cost of the checks and mutations of a write of Deno KV. */
export function atomicWriteCost(
  store: KvReader,
  { checks, mutations }: AtomicWriteRequest,
): number {
  let cost = checks.length * COMPARED_KEY;
  for (const mutation of mutations) {
    const { kind, key } = mutation;
    if (kind === "delete_prefix") cost += keysIn(store, { start: key, end: prefixEnd(key) });
    else cost += "expireAtMs" in mutation && mutation.expireAtMs > 0 ? EXPIRING_KEY : 1;
  }
  return cost;
}

/** Returns the cost of the comparisons of a transaction, and of its dearer branch. */
export function txnCost(
  store: KvReader,
  { compares = [], operations, otherwise = [] }: TxnRequest | EtcdTxn,
): number {
  let cost = Math.max(branchCost(store, operations), branchCost(store, otherwise));
  for (const compare of compares) {
    const keys = compare.target === "count" ? 1 : keysIn(store, compare);
    const operandBytes = compare.target === "value" ? compare.operand.length : 0;
    cost += keys * (COMPARED_KEY + operandBytes / UNIT_BYTES);
  }
  return cost;
}

function branchCost(store: KvReader, operations: readonly (Operation | EtcdOperation)[]): number {
  let cost = 0;
  for (const operation of operations) cost += operationCost(store, operation);
  return cost;
}

function operationCost(store: KvReader, operation: Operation | EtcdOperation): number {
  switch (operation.kind) {
    case "commit":
      return txnCost(store, operation);
    case "increment":
      return 1;
    case "get":
      return keyReadCost(store, operation.key);
    case "put":
    case "delete":
      return ("ttlMs" in operation ? EXPIRING_KEY : 1) +
        (operation.prevKv === true || ("ignoreValue" in operation && operation.ignoreValue)
          ? keyReadCost(store, operation.key)
          : 0);
    case "delete_range": {
      const keys = keysIn(store, operation);
      return keys * (operation.prevKv === true ? recordCost(store, operation) : 1);
    }
    case "range": {
      const keys = keysIn(store, operation);
      // A range by etcd's rules may visit all of its keys, whatever it returns.
      const visits = "filter" in operation ? keys * COMPARED_KEY : 0;
      if (operation.countOnly) return 1 + visits;
      return visits + Math.min(operation.limit || keys, keys) * recordCost(store, operation);
    }
  }
}

/** The store refuses a command that has more keys in a range, without visiting them. */
function keysIn(store: KvReader, range: KeyRange): number {
  if (isOneKey(range)) return 1;
  return 1 + Math.min(store.count(range), ETCD_LIMITS.deletedKeysMax);
}

function keyReadCost(store: KvReader, key: Key): number {
  return recordCost(store, { start: key, end: keyAfter(key) });
}

/** Returns the cost of returning one record of a range. */
function recordCost(store: KvReader, { start, end }: KeyRange): number {
  const sample = { start, end, asViews: true, limit: SAMPLE_RECORDS, bytesMax: Infinity };
  const sizes = store.range(sample).records.map(({ key, value }) => key.length + value.length);
  return 1 + RETURNED_TIMES * Math.max(0, ...sizes) / UNIT_BYTES;
}
