// The table of everything that a simulated client can do, with the weight of each action.
// `kv_workload.ts` selects the actions for a run, and calls `performRandomAction` whenever a client
// is to act. The simple actions are defined here, and the others in the neighbouring files.

import { LIMITS, type Random } from "@raftkv/core";
import type { Compare, Key, Operation } from "@raftkv/core/kv";
import type { KvRequest } from "../history/mod.ts";
import { sendExpiringWrite, sendRandomAtomicWrite } from "./atomic_writes.ts";
import { changeAuth } from "./auth_changes.ts";
import {
  exerciseRangeWithOptionalLease,
  provokeLargeResponse,
  sendTxnOfRandomWidthAndDepth,
} from "./bulk.ts";
import {
  etcdCompact,
  grantEtcdLease,
  raiseRevision,
  sendLargeEtcdPut,
  sendRandomEtcdTxn,
} from "./etcd.ts";
import {
  ALL_KEYS_RANGE,
  keyOf,
  randomAccountKey,
  randomCounterKey,
  randomDenoKey,
  randomHotOrColdKey,
  randomLeasedKey,
  randomPrefixRange,
  singleKeyRange,
  under,
} from "./keyspace.ts";
import type { KvClient } from "./kv_client.ts";

/** One kind of action that a simulated client can take, such as reading a key. */
export interface Action {
  /** The action's probability, relative to the weights of the other actions. */
  readonly weight: number;
  /** Performs the action: makes `client` send the requests. */
  readonly happen: (client: KvClient) => void;
}

/**
 * The actions that produce each kind of request, or `leader` if only a leader proposes that kind.
 * The type forces every new kind of request to get a row.
 */
export const ACTIONS: Readonly<
  Record<KvRequest["kind"], readonly [Action, ...Action[]] | "leader">
> = {
  read: [
    { weight: 22, happen: readOne },
    { weight: 8, happen: readRange },
    { weight: 4, happen: readPast },
  ],
  commit: [
    { weight: 20, happen: (client) => client.txn({ operations: [put(client)] }) },
    { weight: 3, happen: putLongKey },
    { weight: 5, happen: deleteOne },
    { weight: 1, happen: deleteMany },
    { weight: 8, happen: compareAndSet },
    { weight: 8, happen: sendMultiKeyTransaction },
    { weight: 8, happen: incrementCounter },
    { weight: 7, happen: transferBetweenAccounts },
    { weight: 5.5, happen: putLeased },
    { weight: 9, happen: (client) => client.locks.act() },
    { weight: 3, happen: sendTxnOfRandomWidthAndDepth },
    { weight: 1.5, happen: provokeLargeResponse },
    { weight: 1.5, happen: exerciseRangeWithOptionalLease },
    { weight: 1.5, happen: (client) => client.sendCopy() },
  ],
  lease_grant: [{ weight: 2.5, happen: grantLease }],
  lease_keep_alive: [{ weight: 1.5, happen: renewLease }],
  lease_revoke: [{ weight: 1, happen: revokeLease }],
  compact: [{ weight: 1.5, happen: compact }],
  open_session: [{ weight: 1, happen: (client) => client.openSession() }],
  atomic_write: [{ weight: 30, happen: sendRandomAtomicWrite }, {
    weight: 10,
    happen: sendExpiringWrite,
  }],
  auth: [{ weight: 20, happen: changeAuth }],
  etcd_txn: [{ weight: 40, happen: sendRandomEtcdTxn }, { weight: 4, happen: sendLargeEtcdPut }],
  etcd_lease_grant: [{ weight: 3, happen: grantEtcdLease }],
  etcd_compact: [{ weight: 1, happen: etcdCompact }],
  raise_revision: [{ weight: 0.3, happen: raiseRevision }],
  maintain: "leader",
  set_version: "leader",
  set_time: "leader",
  set_quotas: "leader",
  set_store_id: "leader",
};

/**
 * An extra action for runs with a small quota. It writes new keys, so that the store fills up soon.
 */
export const FILL_STORE_ACTION: Action = {
  weight: 25,
  happen(client) {
    const key = keyOf(`cold/${client.uniqueName()}`);
    const value = client.filledValue(client.sizes.upTo(16_000));
    client.txn({ operations: [{ kind: "put", key, value, encoding: "bytes" }] });
  },
};

/**
 * An extra action for runs with a small quota. It sends a request again after another one, when their
 * two responses may not both fit the store's memory for responses.
 */
export const CROWD_OUT_RESPONSE_ACTION: Action = {
  weight: 10,
  happen(client) {
    const key = randomHotOrColdKey(client.random);
    const putAndGet = (): Operation[] => {
      const value = client.filledValue(Math.ceil(1_000 + client.random() * 4_000));
      return [{ kind: "put", key, value, encoding: "bytes" }, { kind: "get", key }];
    };
    client.txn({ operations: putAndGet() }, () => {
      const first = client.sharedState.lastRetryable;
      client.txn({ operations: putAndGet() }, () => client.sendCopy(first));
    });
  },
};

/** Returns the actions of a run that leaves some kinds of requests out. */
export function actionsWithout(kinds: readonly KvRequest["kind"][]): readonly Action[] {
  const unused = kinds.map((kind) => ACTIONS[kind]);
  return Object.values(ACTIONS)
    .flatMap((source) => source === "leader" || unused.includes(source) ? [] : source);
}

/**
 * Returns the actions with a random fifth of them ten times as likely. A run with large requests
 * has a limited budget of bytes (`sizes.ts`), and can then concentrate that budget on a few
 * actions.
 */
export function withRandomlyBoostedWeights(
  actions: readonly Action[],
  random: Random,
): readonly Action[] {
  return actions.map((action) =>
    random() < 0.2 ? { ...action, weight: 10 * action.weight } : action
  );
}

/** Picks an action at random by weight, and lets the client perform it. */
export function performRandomAction(client: KvClient, actions: readonly Action[]): void {
  let left = client.random() * actions.reduce((sum, { weight }) => sum + weight, 0);
  for (const { weight, happen } of actions) {
    left -= weight;
    if (left < 0) return happen(client);
  }
}

function readOne(client: KvClient): void {
  const { random } = client;
  const key = client.oneOf([
    randomHotOrColdKey,
    randomHotOrColdKey,
    randomHotOrColdKey,
    randomLeasedKey,
    randomCounterKey,
    randomDenoKey,
  ])(random);
  readWithRandomConsistency(client, { ...singleKeyRange(key), limit: 1 });
}

function readRange(client: KvClient): void {
  const limit = client.random() < 0.8
    ? LIMITS.listItemsMax
    : client.sizes.upTo(LIMITS.listItemsMax, 4);
  readWithRandomConsistency(client, { ...randomPrefixRange(client.random), limit });
}

function readWithRandomConsistency(
  client: KvClient,
  range: { readonly start: Key; readonly end: Key | null; readonly limit: number },
): void {
  const dice = client.random();
  const mode = dice < 0.3 ? "lease" : "linearizable";
  client.ask({ kind: "read", ...range, revision: null, isLinearizable: dice < 0.85 }, { mode });
}

function readPast(client: KvClient): void {
  const { sharedState, random } = client;
  const revision = Math.max(1, sharedState.revision - Math.floor(random() * random() * 200));
  const range = { ...randomPrefixRange(random), limit: 1_000 };
  client.ask({ kind: "read", ...range, revision, isLinearizable: true }, {
    onEnd: (answer) => answer === null || client.marks.hit("the past was read"),
  });
}

function put(client: KvClient, key: Key = randomHotOrColdKey(client.random)): Operation {
  const put = { kind: "put", key, value: client.value(), encoding: "text" } as const;
  return client.random() < 0.5 ? put : { ...put, prevKv: true };
}

function putLongKey(client: KvClient): void {
  const key = keyOf(client.sizes.padded("cold/1", LIMITS.keyBytesMax));
  client.txn({ operations: [put(client, key)] });
}

function deleteOne(client: KvClient): void {
  const key = client.oneOf([randomHotOrColdKey, randomLeasedKey])(client.random);
  client.txn({ operations: [{ kind: "delete", key, prevKv: true }] });
}

function deleteMany(client: KvClient): void {
  const range = client.oneOf([under("hot/"), under("cold/1"), under("leased/")]);
  client.txn({ operations: [{ kind: "delete_range", ...range }] });
}

/** Writes a key on the condition that it has not changed since the client last saw it. */
function compareAndSet(client: KvClient): void {
  const key = randomHotOrColdKey(client.random);
  const operand = client.seen.get(key) ?? 0;
  const isUnchanged: Compare = { ...singleKeyRange(key), target: "mod", relation: "=", operand };
  client.txn({
    compares: [isUnchanged],
    operations: [put(client, key)],
    otherwise: [{ kind: "get", key }],
  }, (committed) => {
    if (committed === null) return;
    if (!committed.succeeded) client.marks.hit("a comparison failed");
    else client.seen.set(key, committed.revision);
  });
}

/**
 * Sends a transaction with comparisons and operations on several keys, and a nested transaction.
 */
function sendMultiKeyTransaction(client: KvClient): void {
  const { random } = client;
  const keys = new Set([
    randomHotOrColdKey(random),
    randomHotOrColdKey(random),
    randomHotOrColdKey(random),
    randomHotOrColdKey(random),
  ]);
  const [first, second, ...rest] = keys;
  if (first === undefined || second === undefined) return;
  const exists: Compare = { ...singleKeyRange(second), target: "count", relation: "=", operand: 1 };
  const isYoung: Compare = {
    ...singleKeyRange(first),
    target: "version",
    relation: "<",
    operand: 4,
  };
  const nested: Operation = {
    kind: "commit",
    compares: [exists],
    operations: [{ kind: "delete", key: second }],
    otherwise: [put(client, second)],
  };
  const page = { limit: 5, descending: random() < 0.5, keysOnly: false, countOnly: false };
  client.txn({
    compares: random() < 0.5 ? [isYoung] : [isYoung, exists],
    operations: [put(client, first), nested, { kind: "range", ...under("hot/"), ...page }],
    otherwise: [{ kind: "delete", key: first }, ...rest.map((key) => put(client, key))],
  });
}

function incrementCounter(client: KvClient): void {
  const key = randomCounterKey(client.random);
  client.txn({ operations: [{ kind: "increment", key, delta: 1n }] });
}

/** Moves an amount between two accounts. If either would leave its bounds, neither changes. */
function transferBetweenAccounts(client: KvClient): void {
  const { random } = client;
  const from = randomAccountKey(random);
  const to = randomAccountKey(random);
  if (from === to) return;
  const delta = BigInt(1 + Math.floor(random() * 9));
  const min = -20n;
  const max = 20n;
  client.txn({
    operations: [
      { kind: "increment", key: from, delta: -delta, min },
      { kind: "increment", key: to, delta, max },
    ],
  });
}

function grantLease(client: KvClient): void {
  const lease = client.random() < 0.7 ? 0 : randomRecentLeaseId(client);
  client.lease({ kind: "lease_grant", lease, ttlMs: client.ttlMs() });
}

function renewLease(client: KvClient): void {
  client.lease({ kind: "lease_keep_alive", lease: randomRecentLeaseId(client) }, (alive) => {
    client.marks.hit(alive === null ? "a renewal was refused" : "a lease was renewed");
  });
}

function revokeLease(client: KvClient): void {
  client.lease({ kind: "lease_revoke", lease: randomRecentLeaseId(client) });
}

function putLeased(client: KvClient): void {
  const key = randomLeasedKey(client.random);
  const put = { kind: "put", key, value: client.value(), encoding: "text" } as const;
  const life = client.random() < 0.4
    ? { ttlMs: client.ttlMs() }
    : { lease: randomRecentLeaseId(client) };
  client.txn({ operations: [{ ...put, ...life }] });
}

/**
 * Returns the id of a recent lease, or at times the next id. The store may have assigned that next
 * id to the private lease of a key with a time to live.
 */
function randomRecentLeaseId(client: KvClient): number {
  const lease = client.oneOf(client.sharedState.leases.slice(-5)) ?? 1;
  return client.random() < 0.85 ? lease : lease + 1;
}

function compact(client: KvClient): void {
  const { sharedState, random } = client;
  const revision = sharedState.revision + 5 - Math.floor(random() * 45);
  if (revision <= 1) return;
  client.ask({ kind: "compact", revision }, {
    onEnd: (answer) => {
      if (answer?.kind !== "applied" || answer.result.kind !== "compacted") return;
      client.marks.hit("the past was compacted by hand");
    },
  });
}

/** Returns the range and the first revision of a new watch. */
export function randomWatchScope(client: KvClient): {
  readonly start: Key;
  readonly end: Key | null;
  readonly revision: number;
  readonly kinds: readonly ("put" | "delete")[];
} {
  const { random, sharedState } = client;
  const range = random() < 0.3
    ? ALL_KEYS_RANGE
    : random() < 0.5
    ? singleKeyRange(randomHotOrColdKey(random))
    : randomPrefixRange(random);
  const ahead = Math.floor(client.oneOf([-100, 0, 0, 20]) * random());
  const revision = Math.max(2, sharedState.revision + 1 + ahead);
  const both = ["put", "delete"] as const;
  const kinds = random() < 0.8 ? both : [client.oneOf(both)];
  return { ...range, revision, kinds };
}
