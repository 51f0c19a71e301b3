// docs/http.md explains the API, and leaves the lists of routes, parameters and errors to /reference.

import { assert, assertEquals } from "@std/assert";
import { FAILURES } from "@raftkv/core/api";
import type { OpenApiDocument } from "../../../server/openapi/document.ts";
import { ROUTES } from "../../../server/operations/routes.ts";
import { read } from "../../support/harness/checkout.ts";
import { appUnderTest } from "../app_under_test.ts";

const DOCUMENT = read("docs/http.md");

Deno.test("every route named in docs/http.md is served", async () => {
  const { request } = appUnderTest();
  const named = [...DOCUMENT.matchAll(/`(GET|PUT|POST|DELETE) (\/[\w/:-]+)`/g)];
  assert(named.length > 5, "they were found");
  for (const [route, method = "", path = ""] of named) {
    const { headers } = await request(path.replace(/:\w+/, "1"), { method: "OPTIONS" });
    assert(headers.get("allow")?.split(", ").includes(method), route);
  }
});

Deno.test("every error code named in docs/http.md exists", () => {
  const named = [...DOCUMENT.matchAll(/(?:fails?|refused)\swith\s`(\w+)`/g)];
  assert(named.length > 10, "they were found");
  assertEquals(named.map(([, code = ""]) => code).filter((code) => !(code in FAILURES)), []);
});

Deno.test("/openapi.json describes every query parameter of every route", async () => {
  const { paths }: OpenApiDocument = await (await appUnderTest().request("/openapi.json")).json();
  for (const { method, path, schema } of ROUTES) {
    const { parameters = [] } = paths[path]?.[method.toLowerCase()] ?? {};
    const explained = parameters.filter((each) => each.in === "query" && each.description);
    const names = explained.map(({ name }) => name);
    assertEquals(names.sort(), Object.keys(schema.groups.query).sort(), `${method} ${path}`);
  }
});

Deno.test("/reference lists the status, outcome and meaning of every error code", async () => {
  const page = await (await appUnderTest().request("/reference")).text();
  const text = page.replaceAll(/<\/?code>/g, "`").replaceAll(/(?:<[^<>]+>)+/g, " ");
  for (const [code, { status, retryable, outcome, meaning }] of Object.entries(FAILURES)) {
    const row = `${code}\` ${status} ${retryable ? "yes" : "no"} \`${outcome}\` ${meaning}`;
    assert(text.includes(row), row);
  }
});
