// Names what a new operation still lacks in the client. These tests start no node: they find a method's
// case by its call in the source, and the system tests check that the call runs.

import { assertEquals } from "@std/assert";
import { connect, type ConnectedClient } from "@raftkv/client";
import { OPERATION_NAMES } from "@raftkv/core/api";
import { FIXTURES } from "../../support/harness/operations/fixtures.ts";
import { CASES } from "./cases.ts";
import { CLIENT_CASES, PROGRAM_CASES } from "./client_cases.ts";
import { OPERATOR_CASES } from "./operator_cases.ts";
import { membersOf } from "./usage.ts";

/** The operations that have no method of their own name. */
const WITHOUT_METHOD: readonly string[] = [
  // Other methods send these.
  ...["range", "openSession", "snapshot", "node", "comparison", "configureAuth", "webSocket"],
  ...["leaseGrant", "leaseKeepAlive", "leaseRevoke", "leaseTimeToLive"],
  // These serve probes and Deno KV.
  ...["livez", "readyz", "kvConnect", "snapshotRead", "atomicWrite", "dryRun", "watchKeys"],
];

/** The methods that the view of a namespace leaves out. */
const OUTSIDE_NAMESPACES: readonly string[] = [
  // These browse or repair the store.
  ...["listKeys", "folder", "sizes", "search", "history", "changes", "diff", "revisionAt"],
  ...["planRollback", "applyRollback", "compact", "leases"],
  ...Object.keys(FIXTURES).filter((name) => {
    const { contract } = FIXTURES[name]!;
    return contract !== undefined && !contract.isForNamespaces;
  }),
  // These operate the cluster.
  ...["members", "describeNode", "samples", "clients", "status", "leader", "health", "metrics"],
  ...["backup", "auditLog", "takeSnapshot", "changeMembers", "moveLeader"],
  // These concern the client itself.
  ...["namespace", "close"],
];

/** The names that the cases give to clients and views. */
const CLIENTS: readonly string[] = ["kv", "root", "team"];

function unusedClient(): ConnectedClient {
  return connect({ endpoints: ["http://n1.test"], fetch: () => Promise.reject(new TypeError()) });
}

function methodsOf(object: object): string[] {
  return [...membersOf(object)]
    .flatMap(([key, { value }]) =>
      typeof key === "string" && typeof value === "function" ? key : []
    );
}

/** Returns the methods of an object that no case calls on one of the receivers. */
function uncalled(
  object: object,
  { cases, receivers = CLIENTS }: {
    readonly cases: readonly { readonly run: unknown }[];
    readonly receivers?: readonly string[];
  },
): string[] {
  const source = cases.map(({ run }) => String(run)).join();
  return methodsOf(object)
    .filter((name) => !receivers.some((receiver) => source.includes(`${receiver}.${name}(`)));
}

Deno.test("the method coverage check ignores a call to a same-named method of another object", () => {
  const client = { get() {}, exists() {} };
  const run = (kv: typeof client, condition: typeof client) => [kv.get(), condition.exists()];
  assertEquals(uncalled(client, { cases: [{ run }] }), ["exists"]);
});

Deno.test("every API operation has a client method, or is listed as an exception", async () => {
  await using kv = unusedClient();
  assertEquals(
    OPERATION_NAMES.filter((name) => !(name in kv || name in kv.auth)).sort(),
    WITHOUT_METHOD.toSorted(),
    "Add the method to client/client.ts, or list it in WITHOUT_METHOD",
  );
});

Deno.test("every client method exists on a namespace view, or is listed as an exception", async () => {
  await using kv = unusedClient();
  const view = kv.namespace("shop");
  assertEquals(
    methodsOf(kv).filter((name) => !(name in view)).sort(),
    OUTSIDE_NAMESPACES.toSorted(),
    "Add the method to Namespace and client/namespace/view.ts, or give its fixture a contract",
  );
});

Deno.test("every client method is called by a case of the contract suite", async () => {
  await using kv = unusedClient();
  const cases = [...CASES, ...CLIENT_CASES, ...OPERATOR_CASES];
  assertEquals(
    [...uncalled(kv, { cases }), ...uncalled(kv.auth, { cases, receivers: ["auth"] })],
    [],
    "Call it on `kv` in the contract of its fixture, or in a case of operator_cases.ts",
  );
});

Deno.test("every method of a namespace view is called by a contract case that runs in a namespace", async () => {
  await using kv = unusedClient();
  assertEquals(
    uncalled(kv.namespace("shop"), { cases: [...CASES, ...PROGRAM_CASES] }),
    // The case that runs the others in a namespace calls it at its end.
    ["deletePrefix"],
    "Give its fixture a contract with isForNamespaces",
  );
});
