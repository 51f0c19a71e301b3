// Evaluates the comparisons of transactions.

import { isOneKey } from "../mvcc/range.ts";
import type { Compare, Relation } from "../commands/operation.ts";
import type { StoredRecord } from "../records/stored_record.ts";
import type { TreeReader } from "../records/tree.ts";

/** An upper bound of the work of evaluating a transaction's comparisons. */
interface ComparedKeysAndBytes {
  /**
   * The number of keys in the compared ranges. Single keys and comparisons of `count` are not
   * included.
   */
  readonly keys: number;
  /** The number of value bytes to compare: for each key, the length of the operand. */
  readonly valueBytes: number;
}

/** Returns the cost of comparisons without evaluating them. */
export function compareCostOf(
  records: TreeReader<StoredRecord>,
  compares: readonly Compare[],
): ComparedKeysAndBytes {
  let keys = 0;
  let valueBytes = 0;
  for (const compare of compares) {
    const { start, end, target } = compare;
    if (target === "count") continue;
    const isKey = isOneKey(compare);
    const count = isKey ? 1 : records.count(start, end);
    if (!isKey) keys += count;
    if (target === "value") valueBytes += count * compare.operand.length;
  }
  return { keys, valueBytes };
}

/** Whether a comparison is true for the current records. */
export function evaluateCompare(records: TreeReader<StoredRecord>, compare: Compare): boolean {
  const { start, end, relation } = compare;
  if (compare.target === "count") {
    return relationHolds(records.count(start, end), relation, compare.operand);
  }
  let isEmpty = true;
  let isTrue = true;
  records.scan(start, (key, record) => {
    if (end !== null && key >= end) return false;
    isEmpty = false;
    isTrue = compareHoldsForRecord(record, compare);
    return isTrue;
  });
  return isEmpty ? compareHoldsForRecord(null, compare) : isTrue;
}

function compareHoldsForRecord(record: StoredRecord | null, compare: Compare): boolean {
  const { relation } = compare;
  switch (compare.target) {
    case "value":
      if (record === null) return false;
      return relationHolds(compareBytes(record.value, compare.operand), relation, 0);
    case "version":
      return relationHolds(record?.version ?? 0, relation, compare.operand);
    case "create":
      return relationHolds(record?.createRevision ?? 0, relation, compare.operand);
    case "mod":
      return relationHolds(record?.modRevision ?? 0, relation, compare.operand);
    case "lease":
      return relationHolds(record?.lease ?? 0, relation, compare.operand);
    case "count":
      return relationHolds(0, relation, compare.operand);
  }
}

/** Returns a negative number, 0 or a positive number if `a` is before, equal to or after `b`. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const size = Math.min(a.length, b.length);
  for (let at = 0; at < size; at++) {
    const difference = a[at]! - b[at]!;
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/**
 * Whether `left relation right` holds. A number and a bigint never count as equal, so equal
 * integers must be passed as the same type.
 */
export function relationHolds(
  left: number | bigint,
  relation: Relation,
  right: number | bigint,
): boolean {
  switch (relation) {
    case "=":
      return left === right;
    case "!=":
      return left !== right;
    case "<":
      return left < right;
    case ">":
      return left > right;
  }
}
