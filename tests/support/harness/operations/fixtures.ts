// One fixture for each operation of HTTP and WebSocket.

import { assertEquals } from "@std/assert";
import type { ConnectedClient } from "@raftkv/client";
import { LIMITS } from "@raftkv/core";
import type { Case } from "../../../../bench/isolation/case.ts";
import type { Fields } from "../../../../bench/isolation/senders.ts";
import {
  CLIENTS,
  DENSE_VALUE,
  ESCAPED_VALUE,
  smallKey,
  type Store,
  times,
} from "../../../../bench/isolation/store.ts";
import { type Case as ContractCase, fails, type Ground } from "../../../client/contract/case.ts";
import {
  type Bad,
  INT64,
  invalid,
  jsonIntegersBut,
  KEYS,
  LIST_TYPES,
  long,
  nested,
  TEXT_TYPES,
} from "./bad_values.ts";

/** What the tests and the benchmark that go through all operations know about one. */
interface Fixture {
  /** The fields of a valid request about a key, other than `key`, `prefix`, `lease` and `name`. */
  readonly sample?: (key: string) => Fields;
  /**
   * For a write with an `Idempotency-Key`: changes to the sample that make a write, followed by those
   * that make it another one.
   */
  readonly variants?: readonly Fields[];
  /** Invalid values for each field of the body, and for query parameters that no other operation has. */
  readonly invalid?: Readonly<Record<string, Bad>>;
  /** The test of the client method of the same name, unless a case of tests/client/contract calls it. */
  readonly contract?: ContractCase<Ground<ConnectedClient>> & { readonly isForNamespaces?: true };
  /** The most expensive requests: legal ones, and those that fail their last check. */
  readonly expensive: readonly Case[];
}

const { commitOperationsMax: OPERATIONS, listItemsMax: limit, valueBytesMax } = LIMITS;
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

/** The fixtures by the name of the operation, in the order in which the benchmark runs them. */
export const FIXTURES: Readonly<Record<string, Fixture>> = {
  get: {
    expensive: [{ fields: { key: "large/0" } }, {
      ...FULL_FRAME,
      fields: { key: "large/0", timeout: "1s" },
    }],
  },
  range: {
    expensive: [
      { name: "large values", fields: { prefix: "large/" } },
      { ...FULL_FRAME, fields: { ...SCAN, prefix: "k/", order: "desc" } },
      { name: "past count", isOnce: true, ...scanFrom("revision", { countOnly: true }) },
      { name: "lines", fields: {}, accept: "application/x-ndjson" },
    ],
  },
  folder: {
    expensive: [
      scanFrom("revision", { prefix: "k/" }),
      {
        name: "sizes",
        fields: { ...SCAN, prefix: "k/", endBefore: "l", collapse: true, sizes: true },
        failure: "timeout|overloaded",
      },
      { name: "details", fields: { limit, prefix: "k/00000/", details: true } },
    ],
  },
  sizes: {
    expensive: [
      { fields: { ...SCAN, collapse: true }, failure: "timeout|overloaded" },
      { name: "no folders", fields: { ...SCAN, delimiter: "none" }, failure: "timeout|overloaded" },
    ],
  },
  search: {
    sample: () => ({ contains: "a" }),
    expensive: [{
      fields: { ...SCAN, contains: "vvvvx", values: true },
      failure: "timeout|overloaded",
    }],
  },
  changes: { expensive: [{ fields: SCAN, failure: "timeout|overloaded" }] },
  diff: {
    sample: () => ({ from: 2 }),
    expensive: [scanFrom("from", {})],
  },
  history: { expensive: [{ fields: { key: "large/0", limit } }] },
  revisionAt: { expensive: [{ fields: { agoMs: 1_000 }, failure: "compacted" }] },
  watch: {
    sample: (key) => ({ key }),
    expensive: [
      { fields: async (store) => ({ revision: await store.earlyRevision(), prevKv: true }) },
      { ...FULL_FRAME, fields: { prefix: "", bookmark: 1 } },
    ],
  },
  put: {
    sample: () => ({ value: 1 }),
    variants: [{}, { value: 2 }, { ttl: 9 }],
    invalid: {
      value: [
        ...invalid([nested(101), nested(199)]),
        [JSON.stringify(long(valueBytesMax + 1)), "value_too_large"],
        [JSON.stringify(long(valueBytesMax * 2)), "body_too_large"],
      ],
      encoding: invalid([...TEXT_TYPES, '"utf8"', '""', '"BASE64"', '"base64"']),
    },
    expensive: [
      { name: "dense", fields: { key: "put", value: DENSE_VALUE, prevKv: true } },
      {
        name: "too large",
        fields: { key: "put", value: [DENSE_VALUE, " "] },
        failure: "value_too_large",
      },
      { name: "escaped", fields: { key: "put", value: ESCAPED_VALUE, prevKv: true } },
      { ...FULL_FRAME, fields: { key: "put", value: "v".repeat(1_400), timeout: "2s" } },
    ],
  },
  delete: {
    variants: [{}, { key: "b" }, { prevKv: true }],
    expensive: [{
      isOnce: true,
      fields: async (store) => {
        const { key } = await store.ask(`PUT /v1/kv/${store.newName()}`, { value: ESCAPED_VALUE });
        return { key, prevKv: true };
      },
    }],
  },
  deleteRange: {
    sample: (key) => ({ prefix: key }),
    variants: [{}, { prefix: "b" }],
    expensive: [{ isOnce: true, fields: async (store) => ({ prefix: await store.fullRange() }) }],
  },
  increment: {
    variants: [{}, { delta: 2 }],
    invalid: {
      key: KEYS,
      delta: invalid(INT64),
      min: invalid([...INT64, '1,"max":0']),
      max: invalid(INT64),
    },
    contract: {
      name: "an increment that would pass its maximum changes nothing",
      isForNamespaces: true,
      async run({ kv, prefix }) {
        await kv.increment(`${prefix}n`, { max: 1 });
        await fails("out_of_range", () => kv.increment(`${prefix}n`, { max: 1 }));
        assertEquals((await kv.get(`${prefix}n`))?.value, 1);
      },
    },
    expensive: [{ fields: { key: "i".repeat(LIMITS.keyBytesMax) } }],
  },
  txn: {
    sample: (key) => ({ failure: [{ txn: { success: [{ get: { key } }] } }] }),
    variants: [{ success: [{ increment: { key: "a2" } }], failure: [] }, {
      success: [],
      failure: [{ increment: { key: "a2" } }],
    }],
    invalid: {
      compare: invalid(LIST_TYPES),
      success: invalid(LIST_TYPES),
      failure: invalid(LIST_TYPES),
    },
    expensive: [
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
  },
  leaseGrant: {
    sample: () => ({ ttl: 60 }),
    variants: [{}, { ttl: 61 }],
    invalid: {
      ttl: invalid(jsonIntegersBut(1, 1_000_000_000)),
      lease: invalid(jsonIntegersBut(1)),
    },
    expensive: [{ fields: { ttl: 1 } }],
  },
  leases: {
    expensive: [listOf(limit, (store) => store.ask("POST /v1/leases", { ttl: 10 }), { limit })],
  },
  leaseTimeToLive: { expensive: [{ fields: fullLease }] },
  leaseKeepAlive: {
    variants: [{}, { lease: "2" }],
    expensive: [{ fields: fullLease }],
  },
  leaseRevoke: {
    variants: [{}, { lease: "2" }],
    expensive: [{ isOnce: true, fields: fullLease }],
  },
  openSession: { expensive: PLAIN },
  node: { expensive: PLAIN },
  samples: { expensive: PLAIN },
  clients: { expensive: PLAIN },
  status: { expensive: PLAIN },
  comparison: { expensive: [{ fields: { timeout: "20s" } }] },
  leader: { expensive: PLAIN },
  members: { expensive: PLAIN },
  moveLeader: {
    invalid: {
      member: invalid(TEXT_TYPES),
    },
    // A change that takes effect is meant to cause an election, or to alter the cluster under test.
    expensive: [{
      fields: async (store) => ({ member: (await store.ask("GET /cluster/leader")).id }),
    }],
  },
  changeMembers: {
    sample: () => ({ remove: ["n3"] }),
    invalid: {
      add: invalid(LIST_TYPES),
      replace: invalid(LIST_TYPES),
      remove: invalid(LIST_TYPES),
      promote: invalid(LIST_TYPES),
      move: invalid(LIST_TYPES),
      heal: invalid(["1", "[]", "{}", '{"url":"http://a:1","name":""}']),
      expectedIndex: invalid(jsonIntegersBut(0)),
    },
    expensive: [{ fields: { remove: ["n9"] }, failure: "member_not_found" }],
  },
  health: { expensive: PLAIN },
  livez: { expensive: PLAIN },
  readyz: { expensive: PLAIN },
  metrics: { expensive: PLAIN },
  ping: { expensive: [{ ...FULL_FRAME, fields: {} }] },
  cancel: { expensive: [{ ...FULL_FRAME, fields: { watch: 1 } }] },
  authenticate: { expensive: [{ ...FULL_FRAME, fields: ({ token }) => ({ token }) }] },
  auth: { expensive: PLAIN },
  configureAuth: { expensive: [{ fields: { enabled: true } }] },
  putRole: { expensive: [{ fields: { name: "full", ...FULL_ROLE } }] },
  roles: { expensive: [listOf(CLIENTS, newRole)] },
  tokens: { expensive: [listOf(2_000, newToken)] },
  createToken: {
    sample: () => ({ roles: [] }),
    expensive: [{ isOnce: true, fields: (store) => ({ name: store.newName(), roles: ["root"] }) }],
  },
  bindCertificate: {
    sample: () => ({ roles: [] }),
    expensive: [{ isOnce: true, fields: (store) => ({ name: store.newName(), roles: [] }) }],
  },
  revokeToken: { expensive: [{ isOnce: true, fields: newToken }] },
  deleteRole: { expensive: [{ isOnce: true, fields: newRole }] },
  auditLog: { expensive: PLAIN },
  lastChange: { expensive: [{ fields: { key: "large/0" } }] },
  snapshot: { expensive: PLAIN },
  takeSnapshot: { expensive: [{ fields: { timeout: "20s" }, failure: "timeout" }] },
  compact: {
    sample: () => ({ revision: 2 }),
    variants: [{}, { revision: 3 }],
    invalid: {
      revision: invalid(jsonIntegersBut(1)),
    },
    expensive: [{
      fields: async (store) => ({ revision: (await store.ask("GET /v1/node")).revision }),
      failure: "compacted",
    }],
  },
  raiseRevision: {
    sample: () => ({ revision: 1 }),
    invalid: {
      revision: invalid(jsonIntegersBut(1, 2 ** 52)),
    },
    contract: {
      name: "after raiseRevision, reading an earlier revision fails as compacted",
      async run({ kv, prefix }) {
        const { revision } = await kv.put(`${prefix}key`, 1);
        assertEquals((await kv.raiseRevision(revision + 100)).revision, revision + 100);
        await fails("compacted", () => kv.get(`${prefix}key`, { revision }));
      },
    },
    expensive: [{
      fields: async (store) => ({
        revision: Number((await store.ask("GET /v1/node")).revision) + 1,
      }),
      failure: "range_too_large",
    }],
  },
};

/** Returns the fixture of an operation. Those of Deno KV and the upgrade to a WebSocket have none. */
export function fixtureOf(operation: string): Partial<Fixture> {
  return FIXTURES[operation] ?? {};
}
