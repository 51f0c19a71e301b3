// etcd's JSON gateway.

import { assertEquals, assertMatch } from "@std/assert";
import { ApiError } from "@raftkv/core/api";
import type { Call, EtcdService } from "../../../../server/etcd/protocol/service.ts";
import { rawConnect } from "../../../support/harness/protocols/raw_http.ts";
import { until } from "../../../support/harness/until.ts";
import { ManualClock } from "../../../support/host.ts";
import { endOf, ScriptedNode } from "./scripted_node.ts";

const put: EtcdService["put"] = ({ key, value, lease }) =>
  key.length === 0
    ? Promise.reject(new ApiError("lease_not_found"))
    : Promise.resolve({ header: { revision: value.length }, prevKv: { key, lease } });

async function post(url: string, body: string): Promise<[number, unknown]> {
  const response = await fetch(url, { method: "POST", body });
  return [response.status, await response.json()];
}

const failure = (code: number, message: string) => ({ error: message, code, message });

Deno.test("the gateway serves methods under /v3, /v3beta and /v3alpha, and /version reports an etcd version", async () => {
  await using node = new ScriptedNode({ put });
  for (const version of ["v3", "v3beta", "v3alpha"]) {
    assertEquals(await post(`${node.url}/${version}/kv/put`, '{"key":"YQ==","lease":-5}'), [
      200,
      { header: {}, prev_kv: { key: "YQ==", lease: "-5" } },
    ]);
  }
  assertEquals([...node.service.monitor.route("POST", "/v3/kv/put").counts], [[200, 3]]);
  const get = async (path: string) => await (await fetch(node.url + path)).json();
  assertEquals(await get("/version"), { etcdserver: "3.5.33", etcdcluster: "3.5.0" });
  assertEquals((await get("/health")).health, "true");
});

Deno.test("a gateway error has the gRPC code, the text in both error and message, and the matching HTTP status", async () => {
  await using node = new ScriptedNode({ put });
  const cases = [
    ["kv/put", "", 404, failure(5, "etcdserver: requested lease not found")],
    ["kv/put", '{"key":1}', 400, failure(3, "The field key has an invalid value")],
    [
      "auth/role/add",
      "",
      501,
      failure(12, "raftkv: /v3/auth/role/add is not implemented: use raftkv role"),
    ],
  ] as const;
  for (const [path, body, ...expected] of cases) {
    assertEquals(await post(`${node.url}/v3/${path}`, body), expected);
  }
  assertMatch(JSON.stringify(await post(`${node.url}/v3/kv/put`, "{")), /^\[400,.*"code":3,/);
});

Deno.test("the gateway's request size limit counts decoded bytes, not their base64 length", async () => {
  await using node = new ScriptedNode({ put });
  const bodyOf = (sizeBytes: number) =>
    JSON.stringify({ key: "YQ==", value: new Uint8Array(sizeBytes).toBase64() });
  const url = `${node.url}/v3/kv/put`;
  assertEquals((await post(url, bodyOf(1_572_857)))[0], 200);
  assertEquals(await post(url, bodyOf(1_572_858)), [
    400,
    failure(3, "etcdserver: request is too large"),
  ]);
  assertEquals((await post(url, bodyOf(2_097_152)))[0], 429);
  const mounted = await node.app.request(url, { method: "POST", body: bodyOf(1_572_857) });
  assertEquals((await mounted.json()).header, { revision: "1572857" });
});

Deno.test("the gateway returns a range response of 3,000 keys completely", async () => {
  const kvs = Array.from({ length: 3_000 }, (_, at) => ({ key: `${at}`.padEnd(99), version: 1 }));
  await using node = new ScriptedNode({ range: () => Promise.resolve({ kvs, count: 3_000 }) });
  assertEquals(await post(`${node.url}/v3/kv/range`, ""), [200, {
    kvs: kvs.map(({ key }) => ({ key: btoa(key), version: "1" })),
    count: "3000",
  }]);
});

Deno.test("a gateway stream sends one JSON message per HTTP chunk and ends with an error message on shutdown", async () => {
  await using node = new ScriptedNode({
    leaseKeepAlive: async function* (requests, call) {
      for await (const { id } of requests) yield { id };
      await endOf(call);
    },
  });
  using socket = await rawConnect(node.listener.port);
  const body = '{"ID":1}{"ID":"2"}';
  const head = `POST /v3/lease/keepalive HTTP/1.1\r\nHost: h\r\nContent-Length: ${body.length}`;
  await socket.write(new TextEncoder().encode(`${head}\r\n\r\n${body}`));
  let text = "";
  for (const space = new Uint8Array(4_096); !text.endsWith("\r\n0\r\n\r\n");) {
    text += new TextDecoder().decode(space.subarray(0, await socket.read(space) ?? 0));
    if (text.includes('"2"')) node.dispatcher.stop();
  }
  const message = "etcdserver: server stopped";
  assertEquals(
    text.split("\r\n").filter((line) => line[0] === "{").map((line) => JSON.parse(line)),
    [
      { result: { ID: "1" } },
      { result: { ID: "2" } },
      { error: { code: 14, grpc_code: 14, http_code: 503, message } },
    ],
  );
  assertEquals((await post(`${node.url}/v3/lease/keepalive`, '{"ID":true}'))[0], 400);
});

Deno.test("a blocked gateway lock or observe call is canceled when its client disconnects", async () => {
  const calls: Call[] = [];
  await using node = new ScriptedNode({
    lock: (_, call) => new Promise(() => calls.push(call)),
    observe: async function* ({ name }, call) {
      calls.push(call);
      if (name.length > 0) yield {};
      await endOf(call);
    },
  });
  const cases = [["lock/lock", ""], ["election/observe", ""], [
    "election/observe",
    '{"name":"YQ=="}',
  ]];
  for (const [path, body = ""] of cases) {
    const leaving = new AbortController();
    const { signal } = leaving;
    const response = fetch(`${node.url}/v3/${path}`, { method: "POST", body, signal }).catch(
      () => {},
    );
    const call = await until("the call", () => calls.pop());
    if (body !== "") await response;
    leaving.abort();
    assertEquals(await endOf(call), "1 context canceled");
  }
});

Deno.test("a gateway mounted in another server reads request.signal only for calls that block, and cancels them on abort", async () => {
  const calls: Call[] = [];
  await using node = new ScriptedNode({
    lock: (_, call) => new Promise(() => calls.push(call)),
    observe: async function* ({ name }, call) {
      if (name.length > 0) return yield {};
      calls.push(call);
      await endOf(call);
    },
  });
  const clock = new ManualClock();
  node.service.host = { ...node.service.host, clock };
  let reads = 0;
  const send = async (path: string, body: string, signal: AbortSignal) => {
    const request = new Request(`${node.url}/v3/${path}`, { method: "POST", body });
    Object.defineProperty(request, "signal", { get: () => (reads++, signal) });
    return await (await node.app.fetch(request)).text();
  };
  assertMatch(
    await send("election/observe", '{"name":"YQ=="}', new AbortController().signal),
    /result/,
  );
  clock.advance(60_000);
  assertEquals(reads, 0);
  for (const [path, delayMs] of [["lock/lock", 0], ["election/observe", 5_000]] as const) {
    const leaving = new AbortController();
    const response = send(path, "", leaving.signal);
    const call = await until("the call", () => calls.pop());
    leaving.abort();
    clock.advance(delayMs);
    assertEquals(call.signal.aborted, true);
    assertMatch(await response, /context canceled/);
  }
});
