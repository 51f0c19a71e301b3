// Generates random commands of the etcd API for the simulated clients. `generator.ts` lists the
// exported functions among the actions of a client. Most keys are under `etcd/`. The others are
// shared with native leases and with Deno KV, so that the APIs meet on the same keys.

import {
  ETCD_LIMITS,
  type EtcdCompare,
  type EtcdOperation,
  type EtcdPut,
  type EtcdRange,
  type EtcdTxn,
  type Key,
  type KeyRange,
  leaseAliasOf,
  leaseIdOf,
  STORED_KEY_BYTES_MAX,
  validateEtcdTxn,
} from "@raftkv/core/kv";
import {
  keyOf,
  randomDenoKey,
  randomLeasedKey,
  randomPrefixRange,
  singleKeyRange,
  under,
} from "./keyspace.ts";
import type { KvClient } from "./kv_client.ts";

/**
 * The generator for each kind of operation. `depth` is the number of nesting levels that are left.
 */
export const ETCD_OPERATION_GENERATOR_BY_KIND: Readonly<
  Record<EtcdOperation["kind"], (client: KvClient, depth: number) => EtcdOperation>
> = {
  put: (client) => put(client, randomEtcdKey(client)),
  range,
  delete_range: (client) => {
    const keys = client.random() < 0.7
      ? singleKeyRange(randomEtcdKey(client))
      : under(client.oneOf(RANGE_KEY_PREFIXES));
    return { kind: "delete_range", ...keys, ...client.random() < 0.5 ? { prevKv: true } : {} };
  },
  // A nested transaction.
  commit: (client, depth) => ({ kind: "commit", ...randomEtcdTxn(client, depth - 1) }),
};

const WEIGHTED_OPERATION_GENERATORS = [
  ...Object.values(ETCD_OPERATION_GENERATOR_BY_KIND),
  ETCD_OPERATION_GENERATOR_BY_KIND.put,
  ETCD_OPERATION_GENERATOR_BY_KIND.put,
];
const RANGE_KEY_PREFIXES = ["etcd/1", "etcd/2", "etcd/", "leased/"];

/** Sends a random transaction. It drops an invalid one, such as one that writes a key twice. */
export function sendRandomEtcdTxn(client: KvClient): void {
  const txn = randomEtcdTxn(client, 3);
  if (validateEtcdTxn(txn) === null) client.ask({ kind: "etcd_txn", ...txn });
}

/**
 * Writes a key and a value of random sizes. It may read them back many times in the same
 * transaction, so that the response comes close to its size limit. The transaction may be nested.
 */
export function sendLargeEtcdPut(client: KvClient): void {
  const { sizes } = client;
  const key = keyOf(sizes.padded("etcd/1", STORED_KEY_BYTES_MAX, 3_000));
  const reads = client.oneOf([0, 4, 64]);
  const bytes = reads === 0
    ? sizes.upTo(ETCD_LIMITS.valueBytesMax, 4_000)
    : Math.ceil(sizes.around(ETCD_LIMITS.responseBytesMax, 500) / reads) - key.length -
      ETCD_LIMITS.recordBytes;
  const value = client.filledValue(Math.max(0, bytes));
  const read = { ...DEFAULT_RANGE_READ, ...singleKeyRange(key) };
  let txn: EtcdTxn = {
    ...EMPTY_TXN,
    operations: [
      { ...DEFAULT_PUT_FIELDS, key, value },
      ...Array.from({ length: reads }, () => read),
    ],
  };
  for (let depth = sizes.upTo(ETCD_LIMITS.depthMax, 2); depth > 1; depth--) {
    txn = { ...EMPTY_TXN, operations: [{ kind: "commit", ...txn }] };
  }
  client.ask({ kind: "etcd_txn", ...txn });
}

/** Grants a lease with an id that the client chooses: a small, a negative or a very large one. */
export function grantEtcdLease(client: KvClient): void {
  const id = randomEtcdLeaseId(client);
  // For a negative or very large id, the store derives another, and keeps etcd's as an alias.
  const alias = leaseAliasOf(id);
  const ttlMs = client.random() < 0.1
    ? client.sizes.upTo(ETCD_LIMITS.leaseTtlMsMax, 8_000)
    : client.ttlMs();
  const grant = { kind: "etcd_lease_grant", lease: leaseIdOf(id), ttlMs } as const;
  client.ask(alias === undefined ? grant : { ...grant, alias });
}

/** Compacts to a revision near the highest that any client has seen, mostly below it. */
export function etcdCompact(client: KvClient): void {
  const revision = Math.max(0, client.sharedState.revision + 5 - Math.floor(client.random() * 45));
  client.ask({ kind: "etcd_compact", revision });
}

/**
 * Asks the store to raise its revision, mostly by a little. The store may already be past the
 * target.
 */
export function raiseRevision(client: KvClient): void {
  client.ask({
    kind: "raise_revision",
    revision: client.sharedState.revision + client.sizes.upTo(3_000),
  });
}

function randomEtcdTxn(client: KvClient, depth: number): EtcdTxn {
  const some = <T>(most: number, draw: () => T) =>
    Array.from({ length: Math.floor(client.random() * (most + 1)) }, draw);
  const operation = () =>
    (depth > 1 ? client.oneOf(WEIGHTED_OPERATION_GENERATORS) : range)(client, depth);
  return {
    compares: some(2, () => randomCompare(client)),
    operations: some(3, operation),
    otherwise: some(2, operation),
  };
}

function randomEtcdKey({ random }: KvClient): Key {
  const dice = random();
  if (dice < 0.8) return keyOf(`etcd/${Math.floor(random() * random() * 30)}`);
  return dice < 0.95 ? randomLeasedKey(random) : randomDenoKey(random);
}

function randomKeyRange(client: KvClient): KeyRange {
  const dice = client.random();
  if (dice < 0.4) return singleKeyRange(randomEtcdKey(client));
  return dice < 0.85 ? under(client.oneOf(RANGE_KEY_PREFIXES)) : randomPrefixRange(client.random);
}

function randomEtcdLeaseId(client: KvClient): number | bigint {
  const small = 1 + Math.floor(client.random() * 4);
  return client.oneOf([1_000 + small, -small, 2n ** 62n + BigInt(small)]);
}

function randomRecentRevision({ sharedState, random }: KvClient): number {
  return Math.max(1, sharedState.revision + 2 - Math.floor(random() * random() * 60));
}

function put(client: KvClient, key: Key): EtcdPut {
  const { random } = client;
  const ignoreValue = random() < 0.1;
  const ignoreLease = random() < 0.1;
  const lease = ignoreLease || random() < 0.7
    ? 0
    : client.oneOf(client.sharedState.leases.slice(-3));
  const value = ignoreValue ? new Uint8Array(0) : client.filledValue(client.sizes.upTo(2_000, 30));
  const prevKv = random() < 0.5;
  return { ...DEFAULT_PUT_FIELDS, key, value, lease: lease ?? 1, prevKv, ignoreValue, ignoreLease };
}

function range(client: KvClient): EtcdRange {
  const { random } = client;
  const bound = (absent: number) => random() < 0.6 ? absent : randomRecentRevision(client);
  const { MAX_SAFE_INTEGER: most } = Number;
  return {
    kind: "range",
    ...randomKeyRange(client),
    revision: random() < 0.75 ? 0 : randomRecentRevision(client),
    limit: client.oneOf([0, 1, 3]),
    sortTarget: client.oneOf(["key", "key", "version", "create", "mod", "value"]),
    sortOrder: client.oneOf(["none", "ascend", "descend"]),
    keysOnly: random() < 0.3,
    countOnly: random() < 0.1,
    filter: random() < 0.7
      ? null
      : { modMin: bound(0), modMax: bound(most), createMin: bound(0), createMax: bound(most) },
  };
}

function randomCompare(client: KvClient): EtcdCompare {
  const keys = {
    ...randomKeyRange(client),
    relation: client.oneOf(["=", "!=", "<", ">"] as const),
  };
  const target = client.oneOf(["value", "version", "create", "mod", "lease"] as const);
  if (target === "value") return { ...keys, target, operand: client.filledValue(2) };
  const any = target === "lease" ? randomEtcdLeaseId(client) : randomRecentRevision(client);
  return { ...keys, target, operand: client.oneOf([0, 1, any, any]) };
}

const EMPTY_TXN: EtcdTxn = { compares: [], operations: [], otherwise: [] };

const DEFAULT_PUT_FIELDS = {
  kind: "put",
  encoding: "text",
  lease: 0,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
} as const;

const DEFAULT_RANGE_READ = {
  kind: "range",
  revision: 0,
  limit: 0,
  sortTarget: "key",
  sortOrder: "none",
  keysOnly: false,
  countOnly: false,
  filter: null,
} as const;
