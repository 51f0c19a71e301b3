import { assertEquals, assertMatch, assertNotMatch, assertRejects } from "@std/assert";
import { KvError } from "@raftkv/client";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";

Deno.test("a timeout error explains that a timeout parameter without a unit means milliseconds", async () => {
  await using site = new InProcessCluster();
  const node = await site.start();
  const failureOf = async (timeout: string) => {
    const response = await fetch(`${node.url}/v1/kv/a?minRevision=99&timeout=${timeout}`);
    assertEquals(response.status, 503);
    return await response.text();
  };
  assertMatch(await failureOf("5"), /timeout=5 means 5 ms/);
  assertNotMatch(await failureOf("5ms"), /means/);
});

Deno.test("using a fencing token as the bearer token gets an error that points to RAFTKV_ACCESS_TOKEN", async () => {
  await using site = new InProcessCluster();
  const node = await site.start(site.closed);
  const failureOf = async (token: string) => {
    const error = await assertRejects(() => site.connect(node, { token }).get("a"), KvError);
    assertEquals(error.code, "unauthenticated");
    return error.message;
  };
  assertMatch(await failureOf("12"), /RAFTKV_ACCESS_TOKEN/);
  assertMatch(await failureOf("1799415107780634"), /RAFTKV_ACCESS_TOKEN/);
  assertNotMatch(await failureOf("rkv_unknown"), /fencing/);
});
