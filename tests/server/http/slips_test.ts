// Common slips in requests, whose refusals give the right form.

import { assertStringIncludes } from "@std/assert";
import { appUnderTest } from "../app_under_test.ts";

async function messageOf(response: Response | Promise<Response>): Promise<string> {
  return (await (await response).json()).error.message;
}

Deno.test("each route of a put answers a wrong body with the right form", async () => {
  const { put } = appUnderTest();
  for (const path of ["/kv/a", "/v1/kv/a"]) {
    for (const body of ["", "plain", "7", "{}", "{value: 1}", '{"port": 1}']) {
      assertStringIncludes(await messageOf(put(path, body)), 'Send {"value": ...}');
    }
  }
});

Deno.test("a refused parameter is told its unit, spelling or place", async () => {
  const { put, request } = appUnderTest();
  assertStringIncludes(await messageOf(put("/kv/a?ttl=2h", '{"value": 1}')), "in seconds");
  assertStringIncludes(await messageOf(put("/kv/a", '{"value": 1, "ttl": 9}')), "ttl in the query");
  assertStringIncludes(await messageOf(request("/v1/kv?countOnly=False")), "lower case");
});

Deno.test("a program that asks for the root is told where the routes are", async () => {
  assertStringIncludes(await messageOf(appUnderTest().request("/")), "/reference");
});
