// Common slips in requests, whose refusals give the right form.

import { assertStringIncludes } from "@std/assert";
import { appUnderTest } from "../app_under_test.ts";

async function messageOf(response: Response | Promise<Response>): Promise<string> {
  return (await (await response).json()).error.message;
}

Deno.test("the error for a malformed PUT body shows the expected JSON format", async () => {
  const { put } = appUnderTest();
  for (const path of ["/kv/a", "/v1/kv/a"]) {
    for (const body of ["", "plain", "7", "{}", "{value: 1}", '{"port": 1}']) {
      assertStringIncludes(await messageOf(put(path, body)), 'Send {"value": ...}');
    }
  }
});

Deno.test("the error for an invalid parameter gives a hint about its unit, spelling or location", async () => {
  const { put, request } = appUnderTest();
  assertStringIncludes(await messageOf(put("/kv/a?ttl=2h", '{"value": 1}')), "in seconds");
  assertStringIncludes(await messageOf(put("/kv/a", '{"value": 1, "ttl": 9}')), "ttl in the query");
  assertStringIncludes(await messageOf(request("/v1/kv?countOnly=False")), "lower case");
});

Deno.test("the error for a non-browser request to / points to /reference", async () => {
  assertStringIncludes(await messageOf(appUnderTest().request("/")), "/reference");
});
