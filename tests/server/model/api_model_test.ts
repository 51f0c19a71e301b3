// The whole interface against a model of maps and arrays: whatever is asked, in whatever order, both
// answer the same, and what is wrong is refused by its documented code with nothing changed.

import { assert, assertEquals } from "@std/assert";
import * as fc from "fast-check";
import { LIMITS } from "@raftkv/core";
import type { FailureCode } from "@raftkv/core/api";
import { ETCD_LIMITS } from "@raftkv/core/kv";
import { type Route, ROUTES as ALL_ROUTES } from "../../../server/operations/routes.ts";
import type { Call } from "./actions.ts";
import { type Fault, faultsOf } from "./faults.ts";
import { callOf } from "./http.ts";
import { FIRST, someActions } from "./random_action.ts";
import { Subject } from "./subject.ts";
import { slow } from "../../support/needs.ts";
import { sampleRequest } from "../../support/harness/operations/sample_request.ts";
import { heavy } from "../../support/heavy.ts";

/** The model has no tokens and roles; tests/server/auth has the wrong requests of their routes. */
const ROUTES = ALL_ROUTES.filter(({ subject }) => subject !== "Access");

/** A right request of a route. */
function rightCall(route: Route): Call {
  return { ...sampleRequest(route, route.name === "increment" ? "counter" : "a"), headers: {} };
}

/** A subject with a little in it, and the cursor of its list. */
async function begun(): Promise<{ readonly subject: Subject; readonly cursor: string }> {
  const subject = new Subject();
  for (const action of FIRST) await subject.perform(action);
  const query = [["limit", "1"]] as const;
  const list = { method: "GET", path: "/v1/kv", query, headers: {}, body: null } as const;
  return { subject, cursor: (await (await subject.send(list)).json()).cursor };
}

for (const route of ROUTES) {
  Deno.test(
    `${nameOf(route)}: each invalid request gets its documented error code and changes nothing`,
    heavy,
    async () => {
      const { subject, cursor } = await begun();
      const right = rightCall(route);
      for (const { name, code, put } of faultsOf(route, cursor)) {
        await subject.refuse(put(right), { code, name });
      }
      await subject.compare();
      // Each was wrong for what was put into it, and for nothing else.
      const answer = await subject.send(right);
      assertEquals(answer.status, 200);
      await answer.body?.cancel();
    },
  );
}

Deno.test(
  "[system] random valid and invalid requests get the responses that the reference model predicts",
  slow,
  async () => {
    const { cursor } = await begun();
    // Those of megabytes were seen above.
    const faults = new Map(ROUTES.map((route) => {
      const isSmall = ({ put }: Fault) => sizeOf(put(rightCall(route))) < 20_000;
      return [route, faultsOf(route, cursor).filter(isSmall)];
    }));
    /** Something that can be wrong with a request; null if its failure would have no body to read. */
    const faultFor = ({ method, path }: Call, at: number): Fault | null => {
      const ofRoute = faults.get(routeOf(method, path)) ?? [];
      return ofRoute[at % ofRoute.length] ?? null;
    };
    const step = fc.tuple(someActions, fc.array(fc.nat(5_000), { minLength: 20, maxLength: 20 }));
    await fc.assert(
      fc.property(step, async ([actions, chances]) => {
        const subject = new Subject();
        for (const [at, action] of actions.entries()) {
          await subject.perform(action);
          if (action.do === "wait" || (action.do === "get" && action.head)) continue;
          // A stream of lines may be longer than a page.
          const isLines = action.do === "list" && action.route === "lines";
          const call = callOf(isLines ? { ...action, route: "v1" } : action, subject.model);
          const fault = faultFor(call, chances[at % chances.length]!);
          if (fault !== null) await subject.refuse(fault.put(call), fault);
        }
        await subject.compare();
      }),
      { numRuns: 300 },
    );
  },
);

/** Fills a store, a lease and the history to where they are full. */
async function overfill(subject: Subject): Promise<void> {
  const write = async (method: string, target: string, body: string | null = null) => {
    const [path = "", raw] = target.split("?");
    const call = { method, path, query: [], headers: {}, body, ...(raw && { raw }) };
    await (await subject.send(call)).body?.cancel();
  };
  const puts = (from: number, lease: string) => {
    const each = (_: unknown, at: number) => `{"put":{"key":"f${from + at}","value":1${lease}}}`;
    return `{"success":[${Array.from({ length: 128 }, each)}]}`;
  };
  await write("POST", "/v1/leases", '{"ttl":60,"lease":7}');
  for (let from = 0; from <= LIMITS.leaseKeysMax; from += 128) {
    await write("POST", "/v1/txn", puts(from, ',"lease":7'));
  }
  await write("POST", "/v1/txn", puts(10_000, ""));
  await write("PUT", "/v1/kv/more?lease=7", '{"value":1}');
  await write("PUT", "/v1/key?key=more&lease=7", '{"value":1}');
  await write("DELETE", "/v1/kv?prefix=f");
  await write("POST", "/v1/txn", '{"success":[{"delete":{"prefix":"f"}}]}');
  for (let keys = 0; keys <= ETCD_LIMITS.workMax; keys += 128) {
    await write("POST", "/v1/txn", puts(10_000, ""));
  }
  await write("POST", "/v1/raise-revision", '{"revision":9999}');
}

/** Asks for missing keys and sessions, reused idempotency keys, and revisions beyond the history. */
async function askBeyondStore(subject: Subject): Promise<void> {
  const put = sampleRequest(routeOf("PUT", "/v1/key"), "first");
  const calls: Call[] = [
    { ...put, headers: { "idempotency-key": "reused" } },
    rightCall(routeOf("PUT", "/v1/key")),
    rightCall(routeOf("POST", "/v1/compact")),
    { ...rightCall(routeOf("GET", "/v1/revision")), query: [["timeMs", "1"]] },
  ];
  for (const route of ROUTES) {
    if (route.schema.failures.includes("key_not_found")) {
      calls.push({ ...sampleRequest(route, "missing"), headers: {} });
    }
    if (route.schema.locations.has("idempotencyKey")) {
      for (const key of ["reused", "999/1"]) {
        calls.push({ ...rightCall(route), headers: { "idempotency-key": key } });
      }
    }
    if (route.schema.locations.get("revision") !== "query") continue;
    const right = rightCall(route);
    for (const at of ["1", "99"]) {
      calls.push({ ...right, query: [...right.query, ["revision", at]] });
    }
  }
  for (const call of calls) await (await subject.send(call)).body?.cancel();
  // The store drops a response only under a quota, which this one lacks.
  subject.app.service.result = { kind: "refused", reason: "response_dropped" };
  for (const call of calls) await (await subject.send(call)).body?.cancel();
}

Deno.test(
  "[system] each route can be made to return every route-specific error code that it documents",
  slow,
  async () => {
    const seen = new Set<string>();
    const onFailure = ({ method, path }: Call, code: string) => {
      seen.add(`${nameOf(routeOf(method, path))} ${code}`);
    };
    const { cursor } = await begun();
    for (const route of ROUTES) {
      const subject = new Subject(onFailure);
      const right = rightCall(route);
      for (const { put, code, name } of faultsOf(route, cursor)) {
        if (code !== "method_not_allowed") await subject.refuse(put(right), { code, name });
      }
    }
    for (const actions of await fc.sample(someActions, { numRuns: 300, seed: 1 })) {
      const subject = new Subject(onFailure);
      for (const action of actions) await subject.perform(action);
    }
    await overfill(new Subject(onFailure));
    await askBeyondStore(new Subject(onFailure));
    // Short paths ask for the same operations.
    const own = ROUTES.filter(({ subject, isShort }) => subject !== "Cluster" && !isShort);
    const named = own.flatMap((route) =>
      route.schema.failures.filter((code) => !OF_OTHER_TESTS.includes(code))
        .map((code) => `${nameOf(route)} ${code}`)
    );
    assertEquals(named.filter((each) => !seen.has(each)), []);
  },
);

/**
 * Errors that this test's service never returns. tests/server/service/consistent_reads_test.ts and
 * tests/server/node/session_writes_test.ts cover them.
 */
const OF_OTHER_TESTS: readonly FailureCode[] = [
  "too_stale",
  "revision_not_reached",
  "earlier_write_missing",
];

function nameOf({ method, path }: Route): string {
  return `${method.toUpperCase()} ${path}`;
}

function sizeOf({ path, query, headers, body }: Call): number {
  return path.length + JSON.stringify([query, headers]).length + (body?.length ?? 0);
}

function routeOf(method: string, path: string): Route {
  const pattern = (route: Route) => route.path.replace("{key}", "[^]*").replace("{lease}", "[^/]*");
  const route = ROUTES.find((each) =>
    each.method === method.toLowerCase() && new RegExp(`^${pattern(each)}$`).test(path)
  );
  assert(route !== undefined, `${method} ${path}`);
  return route;
}
