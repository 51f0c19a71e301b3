import { assert, assertEquals, assertMatch } from "@std/assert";
import { type FailureCode, FAILURES, type OperationName, specOf } from "@raftkv/core/api";
import serverPackage from "../../../server/deno.json" with { type: "json" };
import { createApp } from "../../../server/http/app.ts";
import { callLargePackage } from "../../support/harness/large_package.ts";
import {
  failuresOf,
  type OpenApiDocument,
  type OperationObject,
} from "../../../server/openapi/document.ts";
import type { Schema } from "../../../server/openapi/json_schema.ts";
import { ROUTES } from "../../../server/operations/routes.ts";
import { sampleRequest } from "../../support/harness/operations/sample_request.ts";
import { assertDeclared } from "../response_schema.ts";
import { appUnderTest } from "../app_under_test.ts";
import { isFailureCode } from "./failure_codes.ts";
import { FakeService } from "../fake_service.ts";
import { heavy } from "../../support/heavy.ts";

const { request } = appUnderTest();
const DOCUMENT: OpenApiDocument = await (await request("/openapi.json")).json();

/** Failures of no route, which no route documents. */
const OF_NO_ROUTE: readonly FailureCode[] = [
  "tls_required",
  "members_outdated",
  "route_not_found",
  "method_not_allowed",
  "headers_too_large",
  "request_timeout",
];
/** Paths that are themselves the document, or no request with an answer. */
const NOT_DOCUMENTED = ["/openapi.json", "/reference", "/*"];
/** Pages, and the single health checks, which belong to etcd's API. */
const OF_OTHERS = /^\/(ui\/|playground|(livez|readyz)\/)/;

Deno.test("/openapi.json is valid OpenAPI 3.1", heavy, () => {
  const validate = "({ Validator }, document) => new Validator().validate(document)";
  assertEquals(callLargePackage("@seriousme/openapi-schema-validator@2.12.0", validate, DOCUMENT), {
    valid: true,
  });
  assertEquals(DOCUMENT.openapi, "3.1.1");
  assertEquals(DOCUMENT.info.version, serverPackage.version);
});

Deno.test("every $ref in /openapi.json resolves, and every operationId is unique", () => {
  const text = JSON.stringify(DOCUMENT);
  for (const [, kind, name] of text.matchAll(/"#\/components\/(\w+)\/([^"]+)"/g)) {
    const components: Readonly<Record<string, object>> = DOCUMENT.components;
    assert(Object.hasOwn(components[kind ?? ""] ?? {}, name ?? ""), `${kind}/${name}`);
  }
  assert(!text.includes("$defs") && !text.includes("__schema"));
  const ids = [...text.matchAll(/"operationId":"(\w+)"/g)].map(([, id]) => id);
  assertEquals(ids.length, new Set(ids).size);
});

Deno.test("/openapi.json describes every field of every request body and response", () => {
  const undescribed = (node: unknown, path: string): string[] => {
    if (typeof node !== "object" || node === null) return [];
    // The `allOf` of a failure only narrows the codes of the schema `Failure`.
    const { allOf: _, ...parts } = node as Schema;
    const fields = Object.entries((parts.properties ?? {}) as Record<string, Schema>);
    return [
      ...fields.filter(([, field]) => !field.description).map(([name]) => `${path}: ${name}`),
      ...Object.entries(parts).flatMap(([name, part]) => undescribed(part, `${path}/${name}`)),
    ];
  };
  assertEquals(undescribed(DOCUMENT, ""), [], "See the top of core/api/operations.ts");
});

Deno.test("/openapi.json describes every path, query and header parameter", () => {
  const undescribed = Object.values(DOCUMENT.paths).flatMap(Object.values<OperationObject>)
    .flatMap(({ operationId, parameters }) =>
      parameters.filter(({ description }) => !description)
        .map(({ name }) => `${operationId}: ${name}`)
    );
  assertEquals(undescribed, []);
});

Deno.test("/openapi.json describes fields of the same name by the shape that they belong to", () => {
  const descriptionIn = (schema: Schema | undefined, field: string) =>
    String((schema?.properties as Record<string, Schema>)[field]?.description);
  const { schemas } = DOCUMENT.components;
  const revisionAt = DOCUMENT.paths["/v1/revision"]?.get?.responses[200]?.content;
  assertMatch(descriptionIn(schemas.Host, "shortOfRoom"), /^Whether the node's disk/);
  assertMatch(descriptionIn(schemas.BackupDirectory, "shortOfRoom"), /fewer than `keep` backups/);
  assertMatch(descriptionIn(schemas.Onsets, "shortOfRoom"), /^Since when/);
  assertMatch(descriptionIn(schemas.LastBackup, "revision"), /the backup contains/);
  assertMatch(
    descriptionIn(revisionAt?.["application/json"]?.schema, "revision"),
    /requested time/,
  );
  // `Page` and `Diff` both include `Revision`, and only `Diff` overrides its description.
  assertMatch(descriptionIn(schemas.Page, "revision"), /the response reflects/);
  assertMatch(descriptionIn(schemas.Diff, "revision"), /^The later of the two/);
});

Deno.test("/openapi.json lists exactly the served routes and their methods", async () => {
  const { routes } = createApp(new FakeService(), { onInternalError: () => {} });
  const paths = [...new Set(routes.map(({ path }) => path.replace(/:\w+/, ":id")))];
  const served = paths
    .filter((path) => !OF_OTHERS.test(path) && !NOT_DOCUMENTED.includes(path))
    .sort();
  const documented = new Map(
    Object.entries(DOCUMENT.paths).filter(([path]) => !/^\/(deno|v1\/ws)/.test(path)).map((
      [path, methods],
    ) => [
      path.replace("{key}", "*").replace(/\{\w+\}/, ":id"),
      Object.keys(methods),
    ]),
  );
  assertEquals([...documented.keys()].sort(), served);
  for (const [path, methods] of documented) {
    const { headers } = await request(path.replace(/[*]|:id/, "1"), { method: "OPTIONS" });
    const allowed = headers.get("allow")?.toLowerCase().split(", ") ?? [];
    assertEquals(methods.sort(), allowed.filter((method) => !/head|options/.test(method)));
  }
});

Deno.test("/openapi.json documents every error code under its status from the FAILURES table", () => {
  assertEquals<unknown>(DOCUMENT["x-failures"], FAILURES);
  const ofRoutes = new Set(ROUTES.flatMap(failuresOf));
  const all = Object.keys(FAILURES).filter(isFailureCode);
  assertEquals(all.filter((code) => !ofRoutes.has(code)), OF_NO_ROUTE);
  for (const route of ROUTES) {
    const responses = DOCUMENT.paths[route.path]?.[route.method]?.responses ?? {};
    for (const code of failuresOf(route)) {
      const { description } = responses[FAILURES[code].status] ?? {};
      assert(description?.includes(`\`${code}\`: ${FAILURES[code].meaning}`), code);
    }
  }
});

Deno.test("each operation's response matches its declared response schema", async () => {
  const { service, request } = appUnderTest();
  const seen = new Set<string>();
  const hold = async (name: OperationName, route: string, body?: unknown) => {
    const [method = "", path = ""] = route.split(" ");
    const text = body === undefined ? null : JSON.stringify(body);
    const answer = await request(path, { method, body: text });
    assertEquals(answer.status, 200, `${route}: ${await answer.clone().text()}`);
    assertDeclared(name, await answer.json());
    seen.add(name);
  };
  await hold("put", "PUT /v1/kv/a?prevKv=true", { value: [1] });
  await hold("put", "PUT /v1/kv/a?prevKv=true&ttl=9", { value: "AA==", encoding: "base64" });
  await hold("put", "PUT /kv/b", { value: "x" });
  await hold("get", "GET /v1/kv/a");
  await hold("get", "GET /kv/b");
  await hold("range", "GET /v1/kv");
  await hold("range", "GET /v1/kv?limit=1&keysOnly=true");
  await hold("range", "GET /v1/kv?countOnly=true");
  await hold("range", "GET /kv?limit=1");
  for (const name of ["folder", "changes", "node"] as const) await hold(name, `GET /v1/${name}`);
  await hold("sizes", "GET /v1/sizes");
  await hold("search", "GET /v1/search?contains=a");
  await hold("diff", "GET /v1/diff?from=1");
  await hold("samples", "GET /v1/node/samples");
  await hold("clients", "GET /v1/node/clients");
  await hold("comparison", "GET /cluster/comparison");
  await hold("increment", "POST /v1/increment", { key: "n", delta: -3 });
  const success = [
    { put: { key: "a", value: 1, prevKv: true, ttl: 3 } },
    { get: { key: "a" } },
    { get: { key: "none" } },
    { range: { prefix: "" } },
    { range: { prefix: "", keysOnly: true, countOnly: true } },
    { increment: { key: "n" } },
    { delete: { prefix: "b", prevKv: true } },
    { txn: { success: [{ delete: { key: "x" } }] } },
  ];
  await hold("txn", "POST /v1/txn", { success });
  await hold("delete", "DELETE /v1/kv/a?prevKv=true");
  await hold("delete", "DELETE /kv/none");
  await hold("deleteRange", "DELETE /v1/kv?prefix=n&prevKv=true");
  await hold("leaseGrant", "POST /v1/leases", { ttl: 9, lease: 70 });
  await hold("leases", "GET /v1/leases");
  await hold("leaseTimeToLive", "GET /v1/leases/70");
  await hold("leaseKeepAlive", "POST /v1/leases/70/keepalive");
  await hold("leaseRevoke", "DELETE /v1/leases/70");
  await hold("configureAuth", "POST /v1/auth", { audit: true });
  await hold("auth", "GET /v1/auth");
  await hold("putRole", "PUT /v1/roles/r", { read: ["a"], rights: ["audit"] });
  await hold("roles", "GET /v1/roles");
  await hold("createToken", "POST /v1/tokens", { name: "t", roles: ["r"], ttl: 9 });
  await hold("bindCertificate", "POST /v1/certificates", { name: "c", roles: ["r"] });
  await hold("tokens", "GET /v1/tokens");
  await hold("revokeToken", "DELETE /v1/tokens/t");
  await hold("deleteRole", "DELETE /v1/roles/r");
  for (const route of ROUTES.filter(({ name }) => specOf(name).response)) {
    if (seen.has(route.name)) continue;
    await hold("put", "PUT /kv/b", { value: 1 });
    const { method, path, query, body } = sampleRequest(route, "b");
    const target = `${method} ${path}?${new URLSearchParams(query)}`;
    await hold(route.name, target, body === null ? undefined : JSON.parse(body));
  }
  assertEquals(service.isStopping, false);
});

Deno.test("/reference shows every operation, schema and error code, and loads no external resources", async () => {
  const answer = await request("/reference");
  assertEquals(answer.headers.get("content-type"), "text/html; charset=utf-8");
  assert(answer.headers.get("content-security-policy")?.startsWith("default-src 'none'"));
  const html = await answer.text();
  for (const methods of Object.values(DOCUMENT.paths)) {
    for (const { operationId } of Object.values(methods)) {
      assert(html.includes(`id="${operationId}"`));
    }
  }
  for (const name of Object.keys(DOCUMENT.components.schemas)) {
    assert(html.includes(`id="${name}"`));
  }
  for (const code of Object.keys(FAILURES)) assert(html.includes(`id="${code}"`));
  for (const [, target] of html.matchAll(/href="#([^"]+)"/g)) {
    assert(html.includes(`id="${target}"`), target);
  }
  assert(!/<script|<link|<img|\bsrc=|url\(|https?:\/\//.test(html));
});
