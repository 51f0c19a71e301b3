// No request holds up the others, takes memory without a bound, or outlives its permission.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import { ByteBudget, SMALL_REQUEST_BYTES } from "../../server/flow/mod.ts";
import { InProcessCluster } from "../support/harness/in_process_cluster.ts";
import { until } from "../support/harness/until.ts";
import { takeAllWindows } from "./flow/take_windows.ts";
import { ManualClock } from "../support/host.ts";
import { spendBudget } from "../support/probes/spent_budget.ts";
import { appUnderTest } from "./app_under_test.ts";
import { connect, resultOf } from "./ws_client.ts";
import { systemHost } from "../../server/host/system_host.ts";
import { heavy } from "../support/heavy.ts";

const LINES = { headers: { accept: "application/x-ndjson" } };

/** Transactions that write 2,560 keys below `k`. */
const FILLING = Array.from({ length: 20 }, (_, txn) => ({
  success: Array.from({ length: 128 }, (_, at) => ({ put: { key: `k${txn}/${at}`, value: 1 } })),
}));

Deno.test(
  "a cheap write overtakes expensive writes from another WebSocket, but not those from its own",
  heavy,
  async () => {
    await using site = new InProcessCluster();
    const { url } = await site.start();
    await site.connect({ url }).put("a", 0);
    await using busy = await connect(url);
    await using other = await connect(url);
    for (const txn of FILLING) resultOf(await busy.ask({ op: "txn", ...txn }));
    const compare = [{ prefix: "k", target: "version", value: 1 }];
    const put = { op: "put", key: "a", value: 1, timeout: "60s" };
    const costly = Array.from(
      { length: 300 },
      (_, id) => ({ id, op: "txn", compare, timeout: "60s" }),
    );
    busy.send([...costly, { id: 300, ...put }, { id: 301, op: "ping" }]);
    const revisions: number[] = [];
    let overtaking = Infinity;
    for (let left = 302; left > 0; left--) {
      const answer = await busy.next();
      // The node has started the whole frame by then.
      if (answer.id === 301) overtaking = resultOf(await other.ask(put)).revision;
      else revisions[answer.id] = resultOf(answer).revision;
    }
    assert(overtaking < revisions[299]!);
    assertEquals(revisions, revisions.toSorted((a, b) => a - b));
  },
);

Deno.test("a large request without a valid token is rejected as unauthenticated before its body is validated", async () => {
  await using site = new InProcessCluster();
  const { node: { url }, token } = await site.withTenant();
  const body = "x".repeat(SMALL_REQUEST_BYTES + 1);
  for (const [given, status] of [["", 401], ["unknown", 401], [token, 400]] as const) {
    const headers = { authorization: `Bearer ${given}` };
    const response = await fetch(`${url}/v1/txn`, { method: "POST", headers, body });
    await response.bytes();
    assertEquals(response.status, status);
  }
  await using client = await connect(url);
  assertEquals((await client.ask({ op: "get", key: body })).error.code, "unauthenticated");
  client.send([{ id: 1, op: "authenticate", token }, {
    id: 2,
    op: "put",
    key: "own/a",
    value: body,
  }]);
  for (const _ of [1, 2]) resultOf(await client.next());
});

Deno.test("large reads above the memory budget wait or time out as overloaded, while small reads still succeed", async () => {
  const { service, put, request } = appUnderTest();
  const clock = new ManualClock();
  await put("/v1/kv/a", JSON.stringify({ value: "v".repeat(600_000) }));
  await put("/v1/kv/b", '{"value":1}');
  const budget = service.budget = new ByteBudget(1_100_000, clock);
  const outcomeOf = async (response: Promise<Response>) =>
    (await (await response).json()).error?.code ?? "ok";
  const untilWaiting = () => until("a request to wait", () => budget.responses.isCrowded);

  const release = await takeAllWindows(budget);
  for (const path of ["/v1/kv", "/v1/kv/a"]) {
    const refused = outcomeOf(request(`${path}?timeout=2s`));
    await untilWaiting();
    clock.advance(2_000);
    assertEquals(await refused, "overloaded");
  }
  const burst = ["/v1/kv", "/v1/kv/a", "/v1/kv"].map((path) => outcomeOf(request(path)));
  assertEquals(await outcomeOf(request("/v1/kv/b")), "ok");
  release();
  assertEquals(await Promise.all(burst), ["ok", "ok", "ok"]);
  assert(budget.maybeTake(1_100_000));
});

Deno.test("a large string response is encoded in scheduler slices if the memory budget allows, otherwise in one go", async () => {
  const { service, put, request } = appUnderTest();
  const value = "v".repeat(600_000);
  await put("/v1/kv/a", JSON.stringify({ value }));
  for (const [sizeBytes, isSliced] of [[3_000_000, true], [1_000_000, false]] as const) {
    service.budget = new ByteBudget(16_000_000, systemHost.clock);
    service.budget.take(16_000_000 - sizeBytes);
    using spent = spendBudget();
    assert((await (await request("/v1/kv/a")).json()).value === value);
    assertEquals([spent.questions > 5, service.budget.maybeTake(sizeBytes)], [isSliced, true]);
  }
});

Deno.test("a transaction with thousands of nested operations gets too_many_operations before any is validated", async () => {
  const success = Array(128).fill({ txn: { success: Array(28).fill({}) } });
  const body = JSON.stringify({ success });
  const response = await appUnderTest().request("/v1/txn", { method: "POST", body });
  assertEquals((await response.json()).error.code, "too_many_operations");
});

Deno.test("an NDJSON list at an old revision skips thousands of keys that were created later", async () => {
  const { put, request } = appUnderTest();
  await put("/v1/kv/z", '{"value":1}');
  for (const txn of FILLING) {
    await request("/v1/txn", { method: "POST", body: JSON.stringify(txn) });
  }
  const lines = (await (await request("/v1/kv?revision=2", LINES)).text()).split("\n");
  assertEquals(JSON.parse(lines[1]!), { count: 1, more: false, revision: 2 });
});

Deno.test("a streaming NDJSON list or backup is aborted when the caller loses permission", async () => {
  for (const path of ["/v1/kv", "/v1/snapshot"]) {
    const { service, put, request } = appUnderTest();
    await put("/v1/kv/a", '{"value":1}');
    const reader = (await request(path, LINES)).body!.getReader();
    await reader.read();
    service.guard.check = () => new ApiError("unauthenticated");
    await assertRejects(() => reader.read(), ApiError);
  }
});
