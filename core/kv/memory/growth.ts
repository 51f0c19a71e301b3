/**
 * Decides whether a store has memory for a command. Only the leader asks, before it proposes the command.
 *
 * @module
 */

import type { Admission, MemoryLimit } from "../../replica/state_machine.ts";
import { isRepeated, parseRequest } from "../apply/execute.ts";
import type { Command } from "../commands/command.ts";
import type { Operation, TxnRequest } from "../commands/operation.ts";
import type { EtcdOperation, EtcdTxn } from "../etcd/txn.ts";
import type { Key } from "../records/key.ts";
import type { KvState } from "../state.ts";
import { OVERHEAD_BYTES } from "./overhead.ts";
import { freeBytesOf, liveBytesOf } from "./quota.ts";
import { memoryUsageOf } from "./usage.ts";

/** The copies of a key: in record, tree, history, change log, lease (two) and audit. */
const KEY_COPIES = 7;

/** The overhead of one written key in all these places, with the longest author. */
const WRITE_BYTES = 1_536;

/** The most memory for one byte of a command. A write has at least four. */
const BYTES_PER_BYTE = WRITE_BYTES / 4 + KEY_COPIES;

/** A command is not decoded while this many of its length fit, whatever they contain. */
const UNREAD_COMMANDS_MIN = 64;

/** Admits commands until the store is full. The last one may pass the limit. */
export function admit(
  state: KvState,
  payload: Uint8Array,
  { quotaBytes, pendingBytes }: MemoryLimit,
): Admission {
  const usage = memoryUsageOf(state);
  const freeBytes = freeBytesOf(usage, quotaBytes);
  const unusedBytes = quotaBytes - liveBytesOf(usage, quotaBytes) - usage.history;
  const leftBytes = Math.min(freeBytes, unusedBytes) - pendingBytes;
  const roughBytes = payload.length * BYTES_PER_BYTE;
  if (roughBytes * UNREAD_COMMANDS_MIN < leftBytes) return roughBytes;
  const command = parseRequest(payload)?.command;
  const growthBytes = command === undefined ? 0 : growthBytesOf(command);
  if (command === undefined || growthBytes === 0 || leftBytes > 0) return growthBytes;
  if (isRepeated(state, command)) return 0;
  return freeBytes > 0 ? "wait" : "refuse";
}

/**
 * Returns the most memory that a command adds. It is 0 for all that clients need to delete keys: sessions
 * and replies have a budget of their own, and the number of tokens is limited.
 */
export function growthBytesOf(command: Command): number {
  switch (command.kind) {
    case "commit":
    case "etcd_txn":
      return txnBytesOf(command);
    case "atomic_write":
      return sumOf(command.mutations, (mutation) => {
        if ("value" in mutation) return writeBytesOf(mutation.key, mutation.value.value);
        return "operand" in mutation ? writeBytesOf(mutation.key, mutation.operand.value) : 0;
      });
    case "lease_grant":
    case "etcd_lease_grant":
      return WRITE_BYTES;
    case "auth": {
      if (command.change.kind !== "put_role") return 0;
      const { read, write } = command.change.role;
      return WRITE_BYTES +
        sumOf([...read, ...write], ({ length }) => length + OVERHEAD_BYTES.string);
    }
    case "open_session":
    case "compact":
    case "etcd_compact":
    case "raise_revision":
    case "lease_keep_alive":
    case "lease_revoke":
    case "maintain":
    case "set_version":
    case "set_time":
    case "set_quotas":
      return 0;
  }
}

function txnBytesOf({ operations, otherwise = [] }: TxnRequest | EtcdTxn): number {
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
