// The plain handler of a node, for servers and frameworks other than Hono.

import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { Hono } from "hono";
import { Hono as Hono4 } from "hono-4";
import { hc } from "hono/client";
import { hc as hc4 } from "hono-4/client";
import { defineStateMachine, RaftKV } from "@raftkv/raftkv";
import { assertFailure } from "../app_under_test.ts";

const request = (path: string, init?: RequestInit) => new Request(`http://localhost${path}`, init);

Deno.test("node.handler serves routes under its basePath and returns 404 outside it", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
  const handler = kv.node.handler({ basePath: "/store" });
  assertEquals((await handler(request("/store/livez"))).status, 200);
  for (const path of ["/livez", "/storeX/livez", "/other/livez", "/store/nothing", "/store"]) {
    await assertFailure(await handler(request(path)), 404, "route_not_found");
  }
  assertEquals((await kv.node.handler()(request("/livez"))).status, 200);
});

Deno.test("node.handler throws a TypeError for a basePath that is not a plain absolute path", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
  for (const basePath of ["store", "http://localhost/store", "/store?a", "/store#a"]) {
    assertThrows(() => kv.node.handler({ basePath }), TypeError, "basePath");
  }
});

Deno.test("under Deno.serve, node.handler serves the dashboard and records the client's address in the audit", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
  const options = { hostname: "127.0.0.1", port: 0, onListen() {} };
  await using server = Deno.serve(options, kv.node.handler({ basePath: "/store" }));
  const url = `http://127.0.0.1:${server.addr.port}/store`;
  const page = await (await fetch(url, { headers: { accept: "text/html" } })).text();
  const script = await fetch(new URL(/src="([^"]+)"/.exec(page)![1]!, `${url}/`));
  assertEquals([script.status, (await script.bytes()).length > 0], [200, true]);
  await (await fetch(`${url}/v1/auth`, { method: "POST", body: '{"audit":true}' })).bytes();
  await (await fetch(`${url}/v1/kv/a`, { method: "PUT", body: '{"value":1}' })).bytes();
  assertStringIncludes(await (await fetch(`${url}/v1/audit/key?key=a`)).text(), "127.0.0.1");
});

Deno.test("a custom state machine's node can be mounted with node.handler, Hono 5 or Hono 4", async () => {
  const counter = defineStateMachine({
    initial: () => 0,
    apply: (state) => ({ state, result: state }),
    query: (state) => state,
  });
  await using machine = await RaftKV.openMachine(counter, { directory: ":memory:" });
  const { node } = machine;
  const handlers = [
    node.handler({ basePath: "/counter" }),
    new Hono().route("/counter", node.app).fetch,
    new Hono4().route("/counter", node.app).fetch,
  ];
  for (const handler of handlers) {
    assertEquals((await handler(request("/counter/livez"))).status, 200);
    const foreign = request("/counter/livez", { method: "POST", headers: { origin: "null" } });
    await assertFailure(await handler(foreign), 403, "forbidden_origin");
  }
});

Deno.test("mounting node.app preserves the Hono client types of the application's own routes", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
  const five = new Hono().get("/n", (c) => c.json({ n: 5 })).route("/store", kv.node.app);
  const four = new Hono4().get("/n", (c) => c.json({ n: 4 })).route("/store", kv.node.app);
  const ofFive = await (await hc<typeof five>("/", { fetch: five.request }).n.$get()).json();
  const ofFour = await (await hc4<typeof four>("/", { fetch: four.request }).n.$get()).json();
  // @ts-expect-error: Each `n` is a number.
  const numbers: [string, unknown] | [unknown, string] = [ofFive.n, ofFour.n];
  assertEquals<unknown>(numbers, [5, 4]);
});
