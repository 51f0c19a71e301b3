// A client whose only endpoint is a proxy, and which can reach the members too.

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { connect, type ConnectOptions, type Fetch, KvError } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import { systemTimers } from "../../../client/time/timers.ts";
import { until } from "../../support/harness/until.ts";

const PROXY = "http://proxy.test";

/** Two clusters, and a proxy that leads to the blue one. */
async function twoClusters() {
  const stack = new AsyncDisposableStack();
  const blue = stack.use(await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" }));
  const green = stack.use(
    await RaftKV.open({ directory: ":memory:", id: "green", listen: "127.0.0.1:0" }),
  );
  const state = { target: blue.node.url, skippedMs: 0, hasListed: false };
  const send: Fetch = async (url, init) => {
    const response = await fetch(url.replace(PROXY, state.target), init);
    if (!url.includes("/cluster/members")) return response;
    const body = await response.text();
    state.hasListed = true;
    return new Response(body, response);
  };
  const timers = { ...systemTimers, nowMs: () => systemTimers.nowMs() + state.skippedMs };
  const options: ConnectOptions = {
    endpoints: [PROXY],
    timeoutMs: 60_000,
    fetch: send,
    fetchOnce: send,
    timers,
  };
  return Object.assign(stack, { blue, green, state, options });
}

Deno.test("after a proxy switches clusters, writes fail until the old cluster stops, then go to the new one", async () => {
  await using clusters = await twoClusters();
  const { blue, green, state, options } = clusters;
  await using kv = connect(options);
  await until("the members", async () => await kv.put("before", 1) && state.hasListed);
  await kv.put("before", 2);
  state.target = green.node.url;
  for (let count = 0; count < 3; count++) {
    const error = await assertRejects(() => kv.put("after", 1), KvError);
    assertEquals([error.code, error.retryable], ["different_clusters", true]);
    assertEquals(error.outcome, "not_applied");
    assertStringIncludes(error.message, blue.node.url);
  }
  assertEquals([await blue.get("after"), await green.get("after")], [null, null]);

  state.target = blue.node.url;
  await until("a write to the same store", () => kv.put("back", 1));
  assertEquals((await blue.get("back"))?.value, 1);
  await blue.close();
  state.target = green.node.url;
  await kv.put("after", 2);
  assertEquals((await green.get("after"))?.value, 2);
});

Deno.test("a client that bypasses its proxy detects within a minute that the proxy has switched clusters", async () => {
  await using clusters = await twoClusters();
  const { blue, green, state, options } = clusters;
  await using kv = connect(options);
  await until("the members", async () => await kv.put("before", 1) && state.hasListed);
  state.target = "http://127.0.0.1:1";
  await until("a way around the proxy", () => kv.put("around", 1));
  assertEquals(kv.endpoints, [PROXY, blue.node.url]);
  state.target = green.node.url;
  state.skippedMs += 60_000;
  const error = await until("a refusal", () => kv.put("x", 1).then(() => false, (error) => error));
  assertEquals(error.code, "different_clusters");
});

Deno.test("a Deno KV watch survives a proxy's switch of clusters, and moves once the old cluster stops", async () => {
  await using clusters = await twoClusters();
  const { blue, green, state, options } = clusters;
  using kv = await openKv(options);
  await until("the members", async () => await kv.set(["x"], "blue") && state.hasListed);
  const states = kv.watch([["x"]]).getReader();
  assertEquals((await states.read()).value?.[0].value, "blue");
  const next = states.read();
  state.target = green.node.url;
  await assertRejects(() => kv.set(["x"], "lost"), KvError, "different clusters");
  await blue.close();
  assertEquals((await next).value?.[0].value, null);
  await states.cancel();
});
