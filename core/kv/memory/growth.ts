// The most memory that the parts of commands add to the state.

import type { AuthChange } from "../auth/auth_change.ts";
import type { AtomicWriteRequest } from "../commands/atomic_write.ts";
import type { Operation, TxnRequest } from "../commands/operation.ts";
import type { EtcdOperation, EtcdTxn } from "../etcd/txn.ts";
import type { Key } from "../records/key.ts";
import { OVERHEAD_BYTES } from "./overhead.ts";

/** The copies of a key: in record, tree, history, change log, lease (two) and audit. */
const KEY_COPIES = 7;

/** The overhead of one written key in all these places, with the longest author. */
export const WRITE_BYTES = 1_536;

/** The most memory for one byte of a command. A write has at least four. */
export const BYTES_PER_BYTE: number = WRITE_BYTES / 4 + KEY_COPIES;

/** Returns the most memory that a write of Deno KV adds. */
export function mutationsBytesOf({ mutations }: AtomicWriteRequest): number {
  return sumOf(mutations, (mutation) => {
    if ("value" in mutation) return writeBytesOf(mutation.key, mutation.value.value);
    return "operand" in mutation ? writeBytesOf(mutation.key, mutation.operand.value) : 0;
  });
}

/** Returns the most memory that a change of access adds. Tokens count as none: their number is limited. */
export function authChangeBytesOf(change: AuthChange): number {
  if (change.kind !== "put_role") return 0;
  const { read, write } = change.role;
  return WRITE_BYTES + sumOf([...read, ...write], ({ length }) => length + OVERHEAD_BYTES.string);
}

/** Returns the most memory that either branch of a transaction adds. */
export function txnBytesOf({ operations, otherwise = [] }: TxnRequest | EtcdTxn): number {
  return Math.max(branchBytesOf(operations), branchBytesOf(otherwise));
}

function branchBytesOf(operations: readonly (Operation | EtcdOperation)[]): number {
  return sumOf(operations, operationBytesOf);
}

function operationBytesOf(operation: Operation | EtcdOperation): number {
  switch (operation.kind) {
    case "put":
      return writeBytesOf(operation.key, operation.value);
    case "increment":
      return writeBytesOf(operation.key);
    case "commit":
      return txnBytesOf(operation);
    case "delete":
    case "delete_range":
    case "get":
    case "range":
      return 0;
  }
}

function writeBytesOf(key: Key, value?: Uint8Array): number {
  return WRITE_BYTES + KEY_COPIES * key.length + (value?.length ?? 0);
}

function sumOf<T>(items: readonly T[], bytesOf: (item: T) => number): number {
  return items.reduce((sum, item) => sum + bytesOf(item), 0);
}
