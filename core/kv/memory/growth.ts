// Upper bounds of the memory that commands add to the state. They leave out deletions, which only
// add to the history, and which a full store must accept.

import type { AuthChange } from "../auth/auth_change.ts";
import type { AtomicWriteRequest } from "../commands/atomic_write.ts";
import type { Operation, TxnRequest } from "../commands/operation.ts";
import type { EtcdOperation, EtcdTxn } from "../etcd/txn.ts";
import { ETCD_LIMITS } from "../etcd/limits.ts";
import { BIGINT_BYTES_MAX } from "../records/deno_value.ts";
import type { Key } from "../records/key.ts";
import type { KvState } from "../state.ts";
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
 * every encoded write taking at least four bytes, and every sum at least eight. It does not hold for
 * the values that etcd transactions copy.
 */
export const GROWTH_PER_PAYLOAD_BYTE: number = WRITE_OVERHEAD_BYTES / 4 + COPIES_PER_KEY_MAX;

/** Upper bound of the size of a number that a sum or an increment stores, whatever its operand. */
const COMPUTED_VALUE_BYTES_MAX = BIGINT_BYTES_MAX + 32;

/** The bytes that `set_versionstamped` appends to its key. */
export const VERSIONSTAMP_BYTES = 22;

/** Returns an upper bound of the memory that an atomic write of Deno KV adds. */
export function atomicWriteGrowthOf({ mutations }: AtomicWriteRequest): number {
  return sumOf(mutations, (mutation) => {
    if ("operand" in mutation) return writeGrowthOf(mutation.key) + COMPUTED_VALUE_BYTES_MAX;
    if (!("value" in mutation)) return 0;
    const suffixBytes = mutation.kind === "set" ? 0 : VERSIONSTAMP_BYTES;
    return writeGrowthOf(mutation.key, mutation.value.value) + COPIES_PER_KEY_MAX * suffixBytes;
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

/**
 * Returns an upper bound of the size of the values that a transaction's puts with `ignoreValue` copy.
 * Pending commands may replace those values first: by a computed number, or by bytes of their own
 * payloads. A transaction puts each key once, so it copies each of those bytes at most once.
 */
export function copiedValueBytesOf(
  { records }: Pick<KvState, "records">,
  txn: EtcdTxn,
  { pendingPayloadBytes }: { readonly pendingPayloadBytes: number },
): number {
  const copies = sumOverCopies(txn, () => 1);
  if (copies === 0) return 0;
  const storedBytes = sumOverCopies(
    txn,
    (key) => Math.max(records.get(key)?.value.length ?? 0, COMPUTED_VALUE_BYTES_MAX),
  );
  return Math.min(storedBytes + pendingPayloadBytes, copies * ETCD_LIMITS.valueBytesMax);
}

/** Sums over the keys of the puts with `ignoreValue`, in the branches that give the most. */
function sumOverCopies({ operations, otherwise }: EtcdTxn, amountOf: (key: Key) => number): number {
  const ofOperation = (operation: EtcdOperation) => {
    if (operation.kind === "commit") return sumOverCopies(operation, amountOf);
    return operation.kind === "put" && operation.ignoreValue ? amountOf(operation.key) : 0;
  };
  return Math.max(sumOf(operations, ofOperation), sumOf(otherwise, ofOperation));
}

/**
 * Returns an upper bound of the memory that a transaction adds, whichever branch runs, without
 * {@linkcode copiedValueBytesOf}.
 */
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
