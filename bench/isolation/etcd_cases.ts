// The most expensive requests of each method of etcd's API.

import { ETCD_LIMITS } from "@raftkv/core/kv";
import { numericIdOf } from "../../server/etcd/numeric_id.ts";
import {
  CompareResult,
  type Encodable,
  SortOrder,
  SortTarget,
} from "../../server/etcd/protocol/messages.ts";
import type { MethodName, METHODS } from "../../server/etcd/protocol/methods.ts";
import { smallKey, type Store, times } from "./store.ts";

/** One way in which a method is expensive. */
export interface EtcdCase<Request = object> {
  /** Tells the cases of a method apart. */
  readonly name?: string;
  /** Prepares the store, and returns the request or those of a stream. */
  readonly request: (store: Store) => OneOrMany<Request> | Promise<OneOrMany<Request>>;
  /** The number of clients, if each sends its request only once. */
  readonly onceBy?: number;
  /** The calls that each client makes at once on its connection of gRPC. */
  readonly copies?: number;
  /** The number of responses after which a client disconnects. Such a case is for gRPC only. */
  readonly responses?: number;
  /** Changes the store once each client has its first response. */
  readonly meanwhile?: (store: Store) => Promise<unknown>;
  /** Whether each node deletes or compares the most keys in one step. */
  readonly isAtomic?: true;
  /** Matches the failures that the request may have. */
  readonly failure?: string;
}

type OneOrMany<Request> = Request | readonly Request[];

/** The cases of all methods. */
export type EtcdCases = {
  readonly [Name in MethodName]: readonly EtcdCase<Encodable<typeof METHODS[Name]["request"]>>[];
};

const MANY = ETCD_LIMITS.deletedKeysMax;
/** A client then has as many calls as the node handles at a time. */
const COPIES = 128;
const PLAIN = [{ request: () => ({}), copies: COPIES }];
const MANY_KEYS = { key: smallKey(0), rangeEnd: smallKey(MANY) };
const VALUE = new Uint8Array(1_500_000);
const DELETED = { key: "deleted/", rangeEnd: "deleted0" };

/** Writes as many keys as one request may delete. */
async function fillDeleted(store: Store): Promise<typeof DELETED> {
  await store.putAll(MANY, (at) => ({ key: `${DELETED.key}${at}`, value: 1 }));
  return DELETED;
}

async function newLease(store: Store): Promise<bigint> {
  return BigInt((await store.ask("POST /v3/lease/grant", { TTL: 3_600 })).ID);
}

/** Grants a lease, and attaches the most keys to it. */
async function fullLease(store: Store): Promise<bigint> {
  const lease = await newLease(store);
  const prefix = store.newName();
  for (let first = 0; first < MANY; first += 1_000) {
    await Promise.all(times(8, (part) => {
      const success = times(125, (at) => ({
        request_put: { key: btoa(`${prefix}/${first + 125 * part + at}`), lease: `${lease}` },
      }));
      return store.ask("POST /v3/kv/txn", { success });
    }));
  }
  return lease;
}

/** Wins an election with the largest value. Returns the leader's key. */
async function newLeader(store: Store) {
  const [name, lease] = [store.newName(), await newLease(store)];
  const campaign = { name: btoa(name), lease: `${lease}`, value: VALUE.toBase64() };
  const { leader } = await store.ask("POST /v3/election/campaign", campaign);
  return { name, key: atob(leader.key), rev: Number(leader.rev), lease };
}

/** The cases of each method. */
export const ETCD_CASES: EtcdCases = {
  range: [
    { name: "100,000 keys", request: () => MANY_KEYS },
    {
      name: "sorted",
      request: () => ({ ...MANY_KEYS, sortTarget: SortTarget.MOD, sortOrder: SortOrder.DESCEND }),
    },
    {
      name: "pages of the past",
      request: async (store) => ({
        ...MANY_KEYS,
        limit: 500,
        revision: await store.earlyRevision(),
      }),
    },
    { name: "burst", request: () => ({ ...MANY_KEYS, limit: 500 }), copies: COPIES },
    { name: "large values", request: () => ({ key: "large/", rangeEnd: "large0" }), copies: 8 },
  ],
  put: [
    { request: () => ({ key: "put", value: VALUE, prevKv: true }) },
    { name: "burst", request: () => ({ key: "put", value: VALUE.slice(0, 100_000) }), copies: 64 },
  ],
  deleteRange: [{ request: fillDeleted, onceBy: 1, isAtomic: true }],
  txn: [
    {
      name: "ranges",
      request: () => ({ success: times(8, () => ({ requestRange: MANY_KEYS })) }),
      onceBy: 1,
    },
    {
      name: "comparison",
      isAtomic: true,
      request: () => ({
        compare: [{ ...MANY_KEYS, result: CompareResult.GREATER, version: 0 }],
        success: [{ requestPut: { key: "put" } }],
      }),
    },
    {
      name: "puts",
      request: () => ({
        success: times(128, (at) => ({
          requestPut: { key: `put/${at}`, value: VALUE.slice(0, 11_000), prevKv: true },
        })),
      }),
    },
  ],
  compact: [{
    request: async (store) => ({ revision: await store.earlyRevision() }),
    failure: "has been compacted",
  }],
  watch: [
    {
      name: "from the past",
      request: async (store) => ({
        createRequest: { key: "\0", rangeEnd: "\0", startRevision: await store.earlyRevision() },
      }),
    },
    {
      name: "100,000 that disconnect",
      request: () => times(100_000, (at) => ({ createRequest: { key: `watched/${at}` } })),
      onceBy: 1,
      responses: 100_000,
    },
    {
      name: "16,000 streams",
      request: () => ({ createRequest: { key: "watched" } }),
      onceBy: 1,
      copies: 16_000,
      responses: 1,
    },
    {
      name: "large deletion",
      isAtomic: true,
      request: async (store) => ({ createRequest: { ...await fillDeleted(store), prevKv: true } }),
      onceBy: 16,
      responses: 2,
      meanwhile: (store) =>
        store.ask("POST /v3/kv/deleterange", {
          key: btoa(DELETED.key),
          range_end: btoa(DELETED.rangeEnd),
        }),
    },
  ],
  leaseGrant: [{ request: () => ({ ttl: 3_600 }), copies: COPIES }],
  leaseRevoke: [{
    request: async (store) => ({ id: await fullLease(store) }),
    onceBy: 1,
    isAtomic: true,
  }],
  leaseKeepAlive: [{
    request: async (store) => Array(1_000).fill({ id: await newLease(store) }),
  }],
  leaseTimeToLive: [{ request: async (store) => ({ id: await fullLease(store), keys: true }) }],
  // The load of `leaseGrant` leaves thousands of leases.
  leaseLeases: [{ request: () => ({}), copies: 8 }],
  lock: [{ request: (store) => ({ name: store.newName() }), copies: COPIES }],
  unlock: [{ request: () => ({ key: "none" }), copies: COPIES }],
  campaign: [{ request: (store) => ({ name: store.newName(), value: VALUE }) }],
  proclaim: [{ request: async (store) => ({ leader: await newLeader(store), value: VALUE }) }],
  leader: [{ request: async (store) => ({ name: (await newLeader(store)).name }), copies: 8 }],
  observe: [{ request: async (store) => ({ name: (await newLeader(store)).name }), copies: 8 }],
  resign: [{ request: async (store) => ({ leader: await newLeader(store) }), copies: COPIES }],
  memberList: [{ request: () => ({ linearizable: true }), copies: COPIES }],
  status: PLAIN,
  alarm: PLAIN,
  snapshot: [{ request: () => ({}) }],
  defragment: PLAIN,
  // Any other target would begin a term.
  moveLeader: [{
    request: async (store) => ({
      targetId: numericIdOf((await store.ask("GET /cluster/leader")).id),
    }),
    copies: COPIES,
  }],
  authenticate: [{
    request: (store) => ({ name: "bench", password: store.token }),
    copies: COPIES,
  }],
  authStatus: PLAIN,
  roleList: PLAIN,
  healthCheck: PLAIN,
};
