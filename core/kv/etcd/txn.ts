// Transactions by etcd's rules. They differ from the store's own in these points:
//
// - All comparisons, nested ones too, see the state before the transaction.
// - A transaction that changes nothing does not advance the revision.
// - Deletions may overlap.
// - A range may be unlimited, sorted, filtered, and of a past revision.

import type { DeleteRangeOperation, Relation } from "../commands/operation.ts";
import { isOneKey, type KeyRange } from "../mvcc/range.ts";
import type { Key } from "../records/key.ts";
import type { ValueEncoding } from "../records/record.ts";
import type { Int64 } from "./lease_id.ts";

/** An etcd transaction: comparisons, and two branches of operations. */
export interface EtcdTxn {
  /** The conditions. If all are true, `operations` is executed, and otherwise `otherwise`. */
  readonly compares: readonly EtcdCompare[];
  /** Operations if the comparisons are true, in order. */
  readonly operations: readonly EtcdOperation[];
  /** Operations if a comparison is false, in order. */
  readonly otherwise: readonly EtcdOperation[];
}

/**
 * A comparison. For a range, it must be true for every key. An empty range compares like one key
 * whose numbers are all 0, and a comparison of its value is false. The target `lease` compares the
 * lease id that etcd clients know.
 */
export type EtcdCompare =
  & KeyRange
  & { readonly relation: Relation }
  & (
    | { readonly target: "value"; readonly operand: Uint8Array }
    | { readonly target: "version" | "create" | "mod" | "lease"; readonly operand: Int64 }
  );

/** An operation of a transaction. */
export type EtcdOperation = EtcdPut | DeleteRangeOperation | EtcdRange | NestedEtcdTxn;

/** Writes a key. */
export interface EtcdPut {
  /** The kind of operation. */
  readonly kind: "put";
  /** The key: 1 to 16,384 bytes. */
  readonly key: Key;
  /** The value. */
  readonly value: Uint8Array;
  /** The encoding of the value. */
  readonly encoding: ValueEncoding;
  /** Whether the result should contain the previous record. */
  readonly prevKv: boolean;
  /** The store's id of the lease to attach the key to, or 0. */
  readonly lease: number;
  /** Whether the key keeps its current value. If so, the key must exist. */
  readonly ignoreValue: boolean;
  /** Whether the key keeps its current lease. If so, the key must exist. */
  readonly ignoreLease: boolean;
}

/** Reads a range. At the present revision it sees the effects of earlier operations. */
export interface EtcdRange extends KeyRange {
  /** The kind of operation. */
  readonly kind: "range";
  /** The revision to read, or 0 for the present one. */
  readonly revision: number;
  /** Maximum number of records, or 0 for all. */
  readonly limit: number;
  /** The property by which the records are sorted. Equal ones are in the order of their keys. */
  readonly sortTarget: "key" | "version" | "create" | "mod" | "value";
  /**
   * The sort direction. With `none` and no filter, only the first `limit` + 1 keys are sorted, in
   * ascending order, as in etcd.
   */
  readonly sortOrder: "none" | "ascend" | "descend";
  /** Whether to return empty values. */
  readonly keysOnly: boolean;
  /** Whether to return only the number of keys. */
  readonly countOnly: boolean;
  /**
   * Bounds on the revisions of the returned records, or null for none. The result's `count` ignores
   * this filter.
   */
  readonly filter: RevisionFilter | null;
}

/** Bounds of the revisions of a record. All are inclusive. */
export interface RevisionFilter {
  /** The smallest revision of the last write. */
  readonly modMin: number;
  /** The largest revision of the last write. */
  readonly modMax: number;
  /** The smallest revision of the creation. */
  readonly createMin: number;
  /** The largest revision of the creation. */
  readonly createMax: number;
}

/** A transaction within a transaction. */
export interface NestedEtcdTxn extends EtcdTxn {
  /** The kind of operation. */
  readonly kind: "commit";
}

/** Whether no branch of a transaction writes. */
export function isReadOnly({ operations, otherwise }: EtcdTxn): boolean {
  return operations.every(isRead) && otherwise.every(isRead);
}

function isRead(operation: EtcdOperation): boolean {
  return operation.kind === "range" || (operation.kind === "commit" && isReadOnly(operation));
}

/** Whether a comparison or an operation of any branch may visit more than one key. */
export function hasRange({ compares, operations, otherwise }: EtcdTxn): boolean {
  return !compares.every(isOneKey) ||
    [...operations, ...otherwise].some((each) =>
      each.kind === "commit" ? hasRange(each) : each.kind !== "put" && !isOneKey(each)
    );
}
