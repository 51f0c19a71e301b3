// Short forms of the commands of etcd's API.

import {
  type Command,
  type EtcdOperation,
  type EtcdPut,
  type EtcdRange,
  type EtcdTxnCommand,
  type Int64,
  keyAfter,
  type KeyRange,
  leaseAliasOf,
  leaseIdOf,
  prefixEnd,
} from "@raftkv/core/kv";
import { keyOf } from "./apply.ts";

/** Returns a transaction without comparisons. */
export function txn(...operations: EtcdOperation[]): EtcdTxnCommand {
  return { kind: "etcd_txn", compares: [], operations, otherwise: [] };
}

/** Returns a put of a text. */
export function put(key: string, value = "", fields: Partial<EtcdPut> = {}): EtcdPut {
  return {
    kind: "put",
    key: keyOf(key),
    value: new TextEncoder().encode(value),
    encoding: "text",
    lease: 0,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
    ...fields,
  };
}

/** Returns a read of all records of a range. */
export function range(keys: KeyRange, fields: Partial<EtcdRange> = {}): EtcdRange {
  return {
    kind: "range",
    ...keys,
    revision: 0,
    limit: 0,
    sortTarget: "key",
    sortOrder: "none",
    keysOnly: false,
    countOnly: false,
    filter: null,
    ...fields,
  };
}

/** Returns the grant of a lease with an id of etcd. */
export function grant(id: Int64, ttlMs = 60_000): Command {
  const alias = leaseAliasOf(id);
  const command = { kind: "etcd_lease_grant", lease: leaseIdOf(id), ttlMs } as const;
  return alias === undefined ? command : { ...command, alias };
}

/** Returns the range of one key. */
export function only(key: string): KeyRange {
  return { start: keyOf(key), end: keyAfter(keyOf(key)) };
}

/** Returns the range of a prefix. */
export function under(prefix: string): KeyRange {
  return { start: keyOf(prefix), end: prefixEnd(keyOf(prefix)) };
}
