// The most expensive requests of each operation of HTTP and WebSocket: legal ones, and those that fail
// their last check.

import { LIMITS } from "@raftkv/core";
import type { Fields } from "./senders.ts";
import { CLIENTS, DENSE_VALUE, ESCAPED_VALUE, smallKey, type Store, times } from "./store.ts";

/** One way in which an operation is expensive. */
export interface Case {
  /** Tells the cases of an operation apart. */
  readonly name?: string;
  /** The fields, or a function that prepares the store and returns them. */
  readonly fields: Fields | ((store: Store) => Fields | Promise<Fields>);
  /** Whether a request uses up what was prepared: each client then sends one of its own. */
  readonly isOnce?: true;
  /** The failure that the request may have. */
  readonly failure?: string;
  /** The media type to ask for; such a case is for HTTP only. */
  readonly accept?: string;
  /** The copies in one frame; such a case is for WebSocket only. */
  readonly copies?: number;
}

const { commitOperationsMax: OPERATIONS, listItemsMax: limit } = LIMITS;
const PLAIN: readonly Case[] = [{ fields: {} }];
/** Sixteen scans of a million keys would take much longer. */
const SCAN = { limit, timeout: "1s" };
const FULL_FRAME = { name: "full frame", copies: 1_000, failure: "overloaded|timeout" };
const COMPARE = {
  start: smallKey(0),
  end: smallKey(LIMITS.commitRangeKeysMax),
  target: "version",
  result: ">",
  value: 0,
};
const PREFIXES = times(64, (at) => `${at}`.padStart(LIMITS.keyBytesMax, "p"));
const FULL_ROLE = { read: PREFIXES, write: PREFIXES };

const scanFrom = (field: string, fields: Fields): Case => ({
  fields: async (store) => ({ ...SCAN, ...fields, [field]: await store.earlyRevision() }),
  failure: "timeout|overloaded|compacted",
});
const fullLease = async (store: Store) => ({ lease: await store.fullLease() });

async function newRole(store: Store): Promise<Fields> {
  const name = store.newName();
  await store.ask(`PUT /v1/roles/${name}`, FULL_ROLE);
  return { name };
}

async function newToken(store: Store): Promise<Fields> {
  const name = store.newName();
  await store.ask("POST /v1/tokens", { name, roles: ["root"] });
  return { name };
}

/** Returns the case of a list, with about `count` more items each time. */
function listOf(count: number, add: (store: Store) => Promise<unknown>, fields: Fields = {}): Case {
  return {
    fields: async (store) => {
      for (let at = 0; at < count; at += CLIENTS) {
        await Promise.all(times(CLIENTS, () => add(store)));
      }
      return fields;
    },
  };
}

/** The cases by the name of the operation, in the order in which they run. */
export const CASES: Readonly<Record<string, readonly Case[]>> = {
  get: [{ fields: { key: "large/0" } }, {
    ...FULL_FRAME,
    fields: { key: "large/0", timeout: "1s" },
  }],
  range: [
    { name: "large values", fields: { prefix: "large/" } },
    { ...FULL_FRAME, fields: { ...SCAN, prefix: "k/", order: "desc" } },
    { name: "past count", isOnce: true, ...scanFrom("revision", { countOnly: true }) },
    { name: "lines", fields: {}, accept: "application/x-ndjson" },
  ],
  folder: [
    scanFrom("revision", { prefix: "k/" }),
    {
      name: "sizes",
      fields: { ...SCAN, prefix: "k/", endBefore: "l", collapse: true, sizes: true },
      failure: "timeout|overloaded",
    },
    { name: "details", fields: { limit, prefix: "k/00000/", details: true } },
  ],
  sizes: [
    { fields: { ...SCAN, collapse: true }, failure: "timeout|overloaded" },
    { name: "no folders", fields: { ...SCAN, delimiter: "none" }, failure: "timeout|overloaded" },
  ],
  search: [{ fields: { ...SCAN, contains: "vvvvx", values: true }, failure: "timeout|overloaded" }],
  changes: [{ fields: SCAN, failure: "timeout|overloaded" }],
  diff: [scanFrom("from", {})],
  history: [{ fields: { key: "large/0", limit } }],
  revisionAt: [{ fields: { agoMs: 1_000 }, failure: "compacted" }],
  watch: [
    { fields: async (store) => ({ revision: await store.earlyRevision(), prevKv: true }) },
    { ...FULL_FRAME, fields: { prefix: "", bookmark: 1 } },
  ],
  put: [
    { name: "dense", fields: { key: "put", value: DENSE_VALUE, prevKv: true } },
    {
      name: "too large",
      fields: { key: "put", value: [DENSE_VALUE, " "] },
      failure: "value_too_large",
    },
    { name: "escaped", fields: { key: "put", value: ESCAPED_VALUE, prevKv: true } },
    { ...FULL_FRAME, fields: { key: "put", value: "v".repeat(1_400), timeout: "2s" } },
  ],
  delete: [{
    isOnce: true,
    fields: async (store) => {
      const { key } = await store.ask(`PUT /v1/kv/${store.newName()}`, { value: ESCAPED_VALUE });
      return { key, prevKv: true };
    },
  }],
  deleteRange: [{ isOnce: true, fields: async (store) => ({ prefix: await store.fullRange() }) }],
  increment: [{ fields: { key: "i".repeat(LIMITS.keyBytesMax) } }],
  txn: [
    {
      name: "writes",
      fields: {
        compare: [COMPARE],
        success: times(OPERATIONS, (at) => ({
          put: { key: `txn/${at}`, value: DENSE_VALUE.slice(0, 6_000), ttl: 1, prevKv: true },
        })),
      },
    },
    {
      name: "duplicate key",
      failure: "duplicate_key",
      fields: {
        success: times(
          OPERATIONS,
          (at) => ({
            put: {
              key: `${at % (OPERATIONS - 1)}`.padStart(LIMITS.keyBytesMax, "k"),
              value: DENSE_VALUE.slice(0, 5_000),
            },
          }),
        ),
      },
    },
    { name: "reads", fields: { success: [{ range: { prefix: "large/", limit: 2 } }] } },
    { ...FULL_FRAME, fields: { compare: [COMPARE], timeout: "1s" } },
  ],
  leaseGrant: [{ fields: { ttl: 1 } }],
  leases: [listOf(limit, (store) => store.ask("POST /v1/leases", { ttl: 10 }), { limit })],
  leaseTimeToLive: [{ fields: fullLease }],
  leaseKeepAlive: [{ fields: fullLease }],
  leaseRevoke: [{ isOnce: true, fields: fullLease }],
  openSession: PLAIN,
  node: PLAIN,
  samples: PLAIN,
  clients: PLAIN,
  status: PLAIN,
  comparison: [{ fields: { timeout: "20s" } }],
  leader: PLAIN,
  members: PLAIN,
  // A change that takes effect is meant to cause an election, or to alter the cluster under test.
  moveLeader: [{
    fields: async (store) => ({ member: (await store.ask("GET /cluster/leader")).id }),
  }],
  changeMembers: [{ fields: { remove: ["n9"] }, failure: "member_not_found" }],
  health: PLAIN,
  livez: PLAIN,
  readyz: PLAIN,
  metrics: PLAIN,
  ping: [{ ...FULL_FRAME, fields: {} }],
  cancel: [{ ...FULL_FRAME, fields: { watch: 1 } }],
  authenticate: [{ ...FULL_FRAME, fields: ({ token }) => ({ token }) }],
  auth: PLAIN,
  configureAuth: [{ fields: { enabled: true } }],
  putRole: [{ fields: { name: "full", ...FULL_ROLE } }],
  roles: [listOf(CLIENTS, newRole)],
  tokens: [listOf(2_000, newToken)],
  createToken: [{ isOnce: true, fields: (store) => ({ name: store.newName(), roles: ["root"] }) }],
  bindCertificate: [{ isOnce: true, fields: (store) => ({ name: store.newName(), roles: [] }) }],
  revokeToken: [{ isOnce: true, fields: newToken }],
  deleteRole: [{ isOnce: true, fields: newRole }],
  auditLog: PLAIN,
  lastChange: [{ fields: { key: "large/0" } }],
  snapshot: PLAIN,
  takeSnapshot: [{ fields: { timeout: "20s" }, failure: "timeout" }],
  compact: [{
    fields: async (store) => ({ revision: (await store.ask("GET /v1/node")).revision }),
    failure: "compacted",
  }],
  raiseRevision: [{
    fields: async (store) => ({ revision: Number((await store.ask("GET /v1/node")).revision) + 1 }),
    failure: "range_too_large",
  }],
};
