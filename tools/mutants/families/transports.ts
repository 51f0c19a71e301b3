// Bugs in the code of single transports. The conformance suite must find each.

import type { Killer, Mutant } from "../mutant.ts";

const FILE = "conformance/conformance_test.ts";
const CUT_OFF: Killer = {
  harness: "test",
  file: FILE,
  name: "a partitioned node does not serve a stale read",
};
const ONE_NODE: Killer = {
  harness: "test",
  file: FILE,
  name: "a single node passes the conformance checks at every payload",
};

/** All of them. */
export const TRANSPORTS: readonly Mutant[] = [
  {
    row: "own 484",
    bug: "a native read is stale by default",
    file: "server/operations/read.ts",
    anchor: 'const { consistency = "linearizable", maxStaleness',
    replacement: 'const { consistency = "stale", maxStaleness',
    killer: CUT_OFF,
  },
  {
    row: "own 485",
    bug: "a read of Deno KV over HTTP is stale",
    file: "server/kv_connect/call.ts",
    anchor: "freshness: LINEARIZABLE",
    replacement: 'freshness: { consistency: "stale" }',
    killer: CUT_OFF,
  },
  {
    row: "own 486",
    bug: "a read of Deno KV over a WebSocket or in process is stale",
    file: "server/kv_connect/message_operations.ts",
    anchor: "freshness: LINEARIZABLE",
    replacement: 'freshness: { consistency: "stale" }',
    killer: CUT_OFF,
  },
  {
    row: "own 487",
    bug: "every read of etcd's API is serializable",
    file: "server/etcd/store.ts",
    anchor: "serializable ? STALE : LINEARIZABLE",
    replacement: "STALE",
    killer: CUT_OFF,
  },
  {
    row: "own 488",
    bug: "any token may read any key of the native API",
    file: "server/operations/read.ts",
    anchor: 'kind: "read",\n    needs,',
    replacement: 'kind: "read",\n    needs: { kind: "token" },',
    killer: ONE_NODE,
  },
  {
    row: "own 489",
    bug: "any token may read Deno KV over HTTP",
    file: "server/kv_connect/snapshot_read.ts",
    anchor: "needs: wanted",
    replacement: 'needs: [{ kind: "token" }]',
    killer: ONE_NODE,
  },
  {
    row: "own 490",
    bug: "any token may read Deno KV over a WebSocket or in process",
    file: "server/kv_connect/message_operations.ts",
    anchor: "needs: wanted",
    replacement: 'needs: { kind: "token" }',
    killer: ONE_NODE,
  },
  {
    row: "own 491",
    bug: "any token may read any range of etcd's API",
    file: "server/etcd/kv.ts",
    anchor: '{ kind: "range", mode: "read", range } as const',
    replacement: '{ kind: "token" } as const',
    killer: ONE_NODE,
  },
];
