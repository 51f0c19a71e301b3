// Validates a transaction without the state: its size, its depth, and that no execution writes a key
// twice.

import { LIMITS } from "../../limits.ts";
import type { Key } from "../records/key.ts";
import { KeySet } from "./key_set.ts";
import type { Operation, TxnRequest } from "./operation.ts";
import { ETCD_LIMITS } from "../etcd/limits.ts";
import type { EtcdOperation, EtcdTxn } from "../etcd/txn.ts";
import type { KeyRange } from "../mvcc/range.ts";

/** The rule that a transaction breaks. */
export type TxnFault = "too_many_operations" | "nested_too_deep" | "duplicate_key";

/**
 * Checks a transaction's depth, its size, and that it writes no key twice. Returns the first
 * violation, or null if it is valid.
 */
export function validateTxn(txn: TxnRequest): TxnFault | null {
  if (isSingleOperation(txn)) return null;
  const { operations, compares, depth } = measureTxnCountsAndDepth(txn);
  if (depth > LIMITS.commitDepthMax) return "nested_too_deep";
  const isTooLarge = operations > LIMITS.commitOperationsMax ||
    compares > LIMITS.commitComparesMax;
  if (isTooLarge) return "too_many_operations";
  return duplicateKey(txn) === null ? null : "duplicate_key";
}

/**
 * Checks an etcd transaction's depth, its size, and that it writes no key twice, though deletions
 * may overlap. Returns the first violation, or null if it is valid.
 */
export function validateEtcdTxn(txn: EtcdTxn): TxnFault | null {
  const { operations, compares, depth } = measureTxnCountsAndDepth(txn);
  if (depth > ETCD_LIMITS.depthMax) return "nested_too_deep";
  if (operations + compares > ETCD_LIMITS.operationsMax) return "too_many_operations";
  const isDuplicate = [txn.operations, txn.otherwise].some((branch) =>
    branch.length > 0 && (branch.length > 1 || branch[0]!.kind === "commit") &&
    collectBranchWrites(branch, { deletionsMayOverlap: true }).duplicate !== null
  );
  return isDuplicate ? "duplicate_key" : null;
}

/**
 * Returns a key, or the start of a range of keys, that an execution could write twice. Null if none.
 */
export function duplicateKey({ operations, otherwise = [] }: TxnRequest): Key | null {
  const rule = { deletionsMayOverlap: false };
  return collectBranchWrites(operations, rule).duplicate ??
    collectBranchWrites(otherwise, rule).duplicate;
}

/** Whether the transaction is a single operation, which needs no check. Almost all are. */
function isSingleOperation({ compares, operations, otherwise }: TxnRequest): boolean {
  return operations.length === 1 && operations[0]!.kind !== "commit" &&
    compares === undefined && otherwise === undefined;
}

interface TxnCountsAndDepth {
  readonly operations: number;
  readonly compares: number;
  readonly depth: number;
}

function measureTxnCountsAndDepth(
  { compares = [], operations, otherwise = [] }: TxnRequest | EtcdTxn,
): TxnCountsAndDepth {
  const size = { operations: 0, compares: compares.length, depth: 1 };
  for (const branch of [operations, otherwise]) {
    size.operations += branch.length;
    for (const operation of branch) {
      if (operation.kind !== "commit") continue;
      const nested = measureTxnCountsAndDepth(operation);
      size.operations += nested.operations;
      size.compares += nested.compares;
      size.depth = Math.max(size.depth, nested.depth + 1);
    }
  }
  return size;
}

/**
 * The keys and deleted ranges that a branch of a transaction may write. The hash set finds
 * duplicates without comparing all pairs.
 */
interface BranchWrites {
  readonly keys: KeySet;
  readonly ranges: KeyRange[];
  readonly deletionsMayOverlap: boolean;
  /** The first duplicate key, or null. */
  readonly duplicate: Key | null;
}

/** Returns the keys that a branch may write, up to the first duplicate. */
function collectBranchWrites(
  operations: readonly (Operation | EtcdOperation)[],
  { deletionsMayOverlap }: Pick<BranchWrites, "deletionsMayOverlap">,
): BranchWrites {
  const writes = { keys: new KeySet(), ranges: [], deletionsMayOverlap };
  for (const operation of operations) {
    const duplicate = addWritesOrReturnDuplicate(writes, operation);
    if (duplicate !== null) return { ...writes, duplicate };
  }
  return { ...writes, duplicate: null };
}

type WriteSet = Omit<BranchWrites, "duplicate">;

/**
 * Adds the keys that an operation writes to `writes`. Returns a key that was already written, or
 * null.
 */
function addWritesOrReturnDuplicate(
  writes: WriteSet,
  operation: Operation | EtcdOperation,
): Key | null {
  switch (operation.kind) {
    case "put":
    case "delete":
    case "increment":
      return addKeyOrReturnDuplicate(writes, operation.key);
    case "delete_range":
      return addRangeOrReturnDuplicate(writes, operation);
    case "get":
    case "range":
      return null;
    case "commit": {
      // Only one of the two branches will run, so a key that both write is not a duplicate.
      const taken = collectBranchWrites(operation.operations, writes);
      const other = collectBranchWrites(operation.otherwise ?? [], writes);
      const inside = taken.duplicate ?? other.duplicate;
      if (inside !== null) return inside;
      const keys = [...taken.keys.keys(), ...other.keys.keys()];
      const ranges = [...taken.ranges, ...other.ranges];
      const duplicate = keys.find((key) => !isKeyNotYetWritten(writes, key)) ??
        ranges.map((range) => findWrittenKeyInRange(writes, range)).find((key) => key !== null) ??
        null;
      for (const key of keys) writes.keys.add(key);
      writes.ranges.push(...ranges);
      return duplicate;
    }
  }
}

function addKeyOrReturnDuplicate(writes: WriteSet, key: Key): Key | null {
  if (!isKeyNotYetWritten(writes, key)) return key;
  writes.keys.add(key);
  return null;
}

function addRangeOrReturnDuplicate(writes: WriteSet, range: KeyRange): Key | null {
  const duplicate = findWrittenKeyInRange(writes, range);
  if (duplicate === null) writes.ranges.push(range);
  return duplicate;
}

function isKeyNotYetWritten({ keys, ranges }: WriteSet, key: Key): boolean {
  return !keys.has(key) && !ranges.some((range) => rangeContainsKey(range, key));
}

/** Returns a key of the range that is written already, or null. */
function findWrittenKeyInRange(
  { keys, ranges, deletionsMayOverlap }: WriteSet,
  range: KeyRange,
): Key | null {
  const other = deletionsMayOverlap ? undefined : ranges.find((each) => rangesOverlap(each, range));
  if (other !== undefined) return other.start > range.start ? other.start : range.start;
  return keys.keys().find((key) => rangeContainsKey(range, key)) ?? null;
}

function rangeContainsKey({ start, end }: KeyRange, key: Key): boolean {
  return key >= start && (end === null || key < end);
}

function rangesOverlap(a: KeyRange, b: KeyRange): boolean {
  return (b.end === null || a.start < b.end) && (a.end === null || b.start < a.end);
}
