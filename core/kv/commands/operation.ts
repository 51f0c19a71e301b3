// Transactions: comparisons and two branches of operations. Transactions nest.
//
// ```text
// branches   count varint, compares; count varint, operations; count varint, operations
// compare    start, end flag, [end], target u8, relation u8, operand (value bytes, else varint)
// operation  kind u8
//   1 put          key, encoding u8, value bytes, prevKv flag, lease varint or 0, ttlMs varint or 0
//   2 delete       key, prevKv flag
//   3 delete_range start, end flag, [end], prevKv flag
//   4 get          key
//   5 range        start, end flag, [end], limit varint, descending, keysOnly and countOnly flags
//   6 increment    key, delta 8 bytes, min flag, [min 8 bytes], max flag, [max 8 bytes]
//   7 commit       branches
// ```

import type { Key } from "../records/key.ts";
import type { KeyRange } from "../mvcc/range.ts";
import type { ValueEncoding } from "../records/record.ts";

/** A transaction: comparisons and two branches of operations. */
export interface TxnRequest {
  /**
   * The conditions. If all are true, `operations` is executed, and otherwise `otherwise`. Default:
   * none.
   */
  readonly compares?: readonly Compare[];
  /** Operations if the comparisons are true, in order. */
  readonly operations: readonly Operation[];
  /** Operations if a comparison is false, in order. Default: none. */
  readonly otherwise?: readonly Operation[];
}

/**
 * The property of each key that a comparison tests. `count` tests the number of keys in the range
 * instead.
 */
export type CompareTarget = "value" | "version" | "create" | "mod" | "lease" | "count";

/** A comparison operator, with the key's property on the left and the operand on the right. */
export type Relation = "=" | "!=" | "<" | ">";

/**
 * A comparison. For a range, it must be true for every key. An empty range compares like one key whose
 * numbers are all 0, and a comparison of its value is false.
 */
export type Compare =
  & KeyRange
  & { readonly relation: Relation }
  & (
    | { readonly target: "value"; readonly operand: Uint8Array }
    | { readonly target: Exclude<CompareTarget, "value">; readonly operand: number }
  );

/** An operation of a transaction. */
export type Operation =
  | PutOperation
  | DeleteOperation
  | DeleteRangeOperation
  | GetOperation
  | RangeOperation
  | IncrementOperation
  | NestedTxn;

/** Writes a key. */
export interface PutOperation {
  /** The kind of operation. */
  readonly kind: "put";
  /** The key: 1 to 2,048 bytes. */
  readonly key: Key;
  /** The value: at most 1 MiB. */
  readonly value: Uint8Array;
  /** The encoding of the value. */
  readonly encoding: ValueEncoding;
  /** Whether the result should contain the previous record. */
  readonly prevKv?: true;
  /** The lease to attach the key to. Default: none. */
  readonly lease?: number;
  /**
   * The key's time to live, in milliseconds. The store creates a lease for this key alone. It
   * cannot be combined with `lease`.
   */
  readonly ttlMs?: number;
}

/** Deletes a key, if it exists. */
export interface DeleteOperation {
  /** The kind of operation. */
  readonly kind: "delete";
  /** The key: 1 to 2,048 bytes. */
  readonly key: Key;
  /** Whether the result should contain the deleted records. */
  readonly prevKv?: true;
}

/** Deletes all keys of a range. */
export interface DeleteRangeOperation extends KeyRange {
  /** The kind of operation. */
  readonly kind: "delete_range";
  /** Whether the result should contain the deleted records. */
  readonly prevKv?: true;
}

/** Reads a key. It sees the effects of earlier operations. */
export interface GetOperation {
  /** The kind of operation. */
  readonly kind: "get";
  /** The key: 1 to 2,048 bytes. */
  readonly key: Key;
}

/** Reads a range. It sees the effects of earlier operations. */
export interface RangeOperation extends KeyRange {
  /** The kind of operation. */
  readonly kind: "range";
  /** Maximum number of records; at least 1. */
  readonly limit: number;
  /** Whether to read in descending order. */
  readonly descending: boolean;
  /** Whether to return empty values. */
  readonly keysOnly: boolean;
  /** Whether to return only the number of keys. */
  readonly countOnly: boolean;
}

/**
 * Adds to a signed 64-bit integer, which is stored as JSON. A missing key counts as 0. The whole
 * transaction fails if the result is out of bounds.
 */
export interface IncrementOperation {
  /** The kind of operation. */
  readonly kind: "increment";
  /** The key: 1 to 2,048 bytes. */
  readonly key: Key;
  /** The number to add. */
  readonly delta: bigint;
  /** The minimum result. Default: {@linkcode INT64_MIN}. */
  readonly min?: bigint;
  /** The maximum result. Default: {@linkcode INT64_MAX}. */
  readonly max?: bigint;
}

/** A transaction within a transaction. */
export interface NestedTxn extends TxnRequest {
  /** The kind of operation. */
  readonly kind: "commit";
}

/** The smallest signed 64-bit integer. */
export const INT64_MIN: bigint = -(2n ** 63n);

/** The largest signed 64-bit integer. */
export const INT64_MAX: bigint = 2n ** 63n - 1n;
