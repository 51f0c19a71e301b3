// Estimates the work of replicating, applying and responding to a command, from this node's current
// state. The unit is the write of one small key. An estimate only orders proposals, and never
// changes a result.

import { ETCD_LIMITS } from "../etcd/limits.ts";
import type { EtcdOperation, EtcdTxn } from "../etcd/txn.ts";
import { isOneKey, type KeyRange } from "../mvcc/range.ts";
import type { KvReader } from "../mvcc/reader.ts";
import { type Key, keyAfter, prefixEnd } from "../records/key.ts";
import type { AtomicWriteRequest } from "./atomic_write.ts";
import type { Operation, TxnRequest } from "./operation.ts";

/**
 * The number of bytes that count as one unit of cost: copying, checking and writing them takes as
 * long as writing one small key.
 */
export const BYTES_PER_COST_UNIT = 512;
/**
 * The cost of writing a key with a time to live, which also creates a lease for it. A plain write
 * costs 1.
 */
const EXPIRING_KEY_WRITE_COST = 3;
/** The cost of a key that is only compared. A plain write costs 1. */
const COMPARED_KEY_COST = 0.25;
/** Cost multiplier for the bytes of a response, which the node must escape and encode. */
const RESPONSE_BYTES_COST_FACTOR = 3;
/**
 * Cost multiplier for the bytes of an `auth` command, since every node decodes a role to text and
 * audits it.
 */
export const AUTH_BYTES_COST_FACTOR = 8;
/** The number of records that are sampled to estimate the size of each record in a range. */
const RECORDS_SAMPLED_PER_RANGE = 4;

/** Returns the cost of the checks and mutations of a write of Deno KV. */
export function atomicWriteCost(
  store: KvReader,
  { checks, mutations }: AtomicWriteRequest,
): number {
  let cost = checks.length * COMPARED_KEY_COST;
  for (const mutation of mutations) {
    const { kind, key } = mutation;
    if (kind === "delete_prefix") {
      cost += estimateVisitedKeys(store, { start: key, end: prefixEnd(key) });
    } else {cost += "expireAtMs" in mutation && mutation.expireAtMs > 0
        ? EXPIRING_KEY_WRITE_COST
        : 1;}
  }
  return cost;
}

/** Returns the cost of the comparisons of a transaction, plus that of its more expensive branch. */
export function txnCost(
  store: KvReader,
  { compares = [], operations, otherwise = [] }: TxnRequest | EtcdTxn,
): number {
  let cost = Math.max(branchCost(store, operations), branchCost(store, otherwise));
  for (const compare of compares) {
    const keys = compare.target === "count" ? 1 : estimateVisitedKeys(store, compare);
    const operandBytes = compare.target === "value" ? compare.operand.length : 0;
    cost += keys * (COMPARED_KEY_COST + operandBytes / BYTES_PER_COST_UNIT);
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
      return ("ttlMs" in operation ? EXPIRING_KEY_WRITE_COST : 1) +
        (operation.prevKv === true || ("ignoreValue" in operation && operation.ignoreValue)
          ? keyReadCost(store, operation.key)
          : 0);
    case "delete_range": {
      const keys = estimateVisitedKeys(store, operation);
      return keys * (operation.prevKv === true ? costPerReturnedRecord(store, operation) : 1);
    }
    case "range": {
      const keys = estimateVisitedKeys(store, operation);
      // A range by etcd's rules may visit all of its keys, whatever it returns.
      const visits = "filter" in operation ? keys * COMPARED_KEY_COST : 0;
      if (operation.countOnly) return 1 + visits;
      return visits +
        Math.min(operation.limit || keys, keys) * costPerReturnedRecord(store, operation);
    }
  }
}

/**
 * Estimates the number of keys that a command visits in a range. It is capped, because the store's
 * limits keep a command from visiting many more.
 */
function estimateVisitedKeys(store: KvReader, range: KeyRange): number {
  if (isOneKey(range) || store.restoring !== null) return 1;
  return 1 + Math.min(store.count(range), ETCD_LIMITS.deletedKeysMax);
}

function keyReadCost(store: KvReader, key: Key): number {
  return costPerReturnedRecord(store, { start: key, end: keyAfter(key) });
}

/** Returns the cost of returning one record of a range. */
function costPerReturnedRecord(store: KvReader, { start, end }: KeyRange): number {
  if (store.restoring !== null) return 1;
  const sample = {
    start,
    end,
    asViews: true,
    limit: RECORDS_SAMPLED_PER_RANGE,
    bytesMax: Infinity,
  };
  const sizes = store.range(sample).records.map(({ key, value }) => key.length + value.length);
  return 1 + RESPONSE_BYTES_COST_FACTOR * Math.max(0, ...sizes) / BYTES_PER_COST_UNIT;
}
