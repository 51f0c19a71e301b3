// Upper bounds of the memory that commands add to the state. They leave out two things that only
// add to the history, which compaction frees: deletions, and the value that an etcd put with
// `ignoreValue` copies.

import type { AuthChange } from "../auth/auth_change.ts";
import type { AtomicWriteRequest } from "../commands/atomic_write.ts";
import type { Operation, TxnRequest } from "../commands/operation.ts";
import type { EtcdOperation, EtcdTxn } from "../etcd/txn.ts";
import type { Key } from "../records/key.ts";
import { HEAP_OVERHEAD_BYTES_BY_ITEM } from "./overhead.ts";

/**
 * How many times the bytes of a written key may be counted: in the record, the index, the history,
 * the change log, the lease (twice) and the audit.
 */
const COPIES_PER_KEY_MAX = 7;

/**
 * Upper bound of the fixed memory that one written key adds across the record, index, history,
 * change log, lease and audit, with the longest possible author. A new lease or role is charged the
 * same.
 */
export const WRITE_OVERHEAD_BYTES = 1_536;

/**
 * Upper bound of the memory that each byte of an encoded command can add to the state. It relies on
 * every encoded write taking at least four bytes.
 */
export const GROWTH_PER_PAYLOAD_BYTE: number = WRITE_OVERHEAD_BYTES / 4 + COPIES_PER_KEY_MAX;

/** Returns an upper bound of the memory that an atomic write of Deno KV adds. */
export function atomicWriteGrowthOf({ mutations }: AtomicWriteRequest): number {
  return sumOf(mutations, (mutation) => {
    if ("value" in mutation) return writeGrowthOf(mutation.key, mutation.value.value);
    return "operand" in mutation ? writeGrowthOf(mutation.key, mutation.operand.value) : 0;
  });
}

/**
 * Returns an upper bound of the memory that a change of access adds. Only roles count: tokens do
 * not, because their number is limited.
 */
export function authChangeGrowthOf(change: AuthChange): number {
  if (change.kind !== "put_role") return 0;
  const { read, write } = change.role;
  return WRITE_OVERHEAD_BYTES +
    sumOf([...read, ...write], ({ length }) => length + HEAP_OVERHEAD_BYTES_BY_ITEM.string);
}

/** Returns an upper bound of the memory that a transaction adds, whichever branch runs. */
export function txnGrowthOf({ operations, otherwise = [] }: TxnRequest | EtcdTxn): number {
  return Math.max(branchGrowthOf(operations), branchGrowthOf(otherwise));
}

function branchGrowthOf(operations: readonly (Operation | EtcdOperation)[]): number {
  return sumOf(operations, operationGrowthOf);
}

function operationGrowthOf(operation: Operation | EtcdOperation): number {
  switch (operation.kind) {
    case "put":
      return writeGrowthOf(operation.key, operation.value);
    case "increment":
      return writeGrowthOf(operation.key);
    case "commit":
      return txnGrowthOf(operation);
    case "delete":
    case "delete_range":
    case "get":
    case "range":
      return 0;
  }
}

function writeGrowthOf(key: Key, value?: Uint8Array): number {
  return WRITE_OVERHEAD_BYTES + COPIES_PER_KEY_MAX * key.length + (value?.length ?? 0);
}

function sumOf<T>(items: readonly T[], bytesOf: (item: T) => number): number {
  return items.reduce((sum, item) => sum + bytesOf(item), 0);
}
