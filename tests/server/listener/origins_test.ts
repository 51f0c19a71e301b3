// What pages in browsers may do, by where they come from and whom the operator lets in.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { RaftKV } from "@raftkv/embed";
import { createApp } from "../../../server/http/app.ts";
import { Origins, parseOrigins } from "../../../server/config/origins.ts";
import { upgradeFailure } from "../../../server/listener/websocket_upgrade.ts";
import { assertFailure } from "../app_under_test.ts";
import { FakeService } from "../fake_service.ts";
import { withNode } from "../ws_client.ts";

const OWN = "http://node.test:8001";
const NAMES = ["node.test"];
const APP = "https://app.test";
const OTHER = "https://other.test";

function pageAt(origin: string | null, allowed: readonly string[] = []) {
  const port = new FakeService();
  const app = createApp(port, { onInternalError: () => {}, origins: new Origins(allowed, NAMES) });
  const request = async (method: string, path: string, headers: Record<string, string> = {}) => {
    const body = method === "PUT" || method === "POST" ? '{"value":1}' : null;
    return await app.fetch(
      new Request(`${OWN}${path}`, {
        method,
        body,
        headers: { host: "node.test:8001", ...(origin === null ? {} : { origin }), ...headers },
      }),
    );
  };
  return { port, request };
}

const WRITES = [
  ["PUT", "/kv/a"],
  ["PUT", "/v1/kv/a"],
  ["DELETE", "/kv/a"],
  ["DELETE", "/v1/kv?all=true"],
  ["POST", "/v1/txn"],
  ["POST", "/sessions"],
  ["POST", "/v1/leases/1/keepalive"],
  ["POST", "/cluster/members"],
  ["POST", "/nowhere"],
  ["PATCH", "/v1/kv/a"],
] as const;

Deno.test("writes from an origin that is not allowed get 403 forbidden_origin and propose nothing", async () => {
  for (
    const origin of [OTHER, "null", "http://node.test", "http://node.test:8001.evil.test", "x"]
  ) {
    for (const allowed of [[], [APP]]) {
      const { port, request } = pageAt(origin, allowed);
      for (const [method, path] of WRITES) {
        for (const type of ["text/plain", "application/json"]) {
          const answer = await request(method, path, { "content-type": type });
          assertEquals(answer.headers.get("access-control-allow-origin"), null);
          await assertFailure(answer, 403, "forbidden_origin");
        }
      }
      assertEquals(port.proposals, []);
    }
  }
});

Deno.test("an origin that is not allowed gets no CORS headers, on GET or on preflight", async () => {
  for (const allowed of [[], [APP]]) {
    const { request } = pageAt(OTHER, allowed);
    for (const path of ["/v1/kv", "/kv/none", "/health", "/openapi.json"]) {
      const { headers } = await request("GET", path);
      assertEquals([...headers.keys()].filter((name) => name.startsWith("access-control")), []);
    }
    const asked = { "access-control-request-method": "PUT" };
    const preflight = await request("OPTIONS", "/v1/kv/a", asked);
    assertEquals(preflight.status, 204);
    assertEquals(
      [...preflight.headers.keys()].filter((name) => name.startsWith("access-control")),
      [],
    );
  }
});

Deno.test("a DNS-rebinding request gets 403 with a message that names --cors-origin", async () => {
  const rebound = "http://rebound.test:8001";
  const headers = { host: "rebound.test:8001" };
  const { port, request } = pageAt(rebound);
  for (const [method, path] of [...WRITES, ["GET", "/v1/kv"], ["OPTIONS", "/v1/kv"]] as const) {
    const answer = await request(method, path, headers);
    assertEquals(answer.headers.get("access-control-allow-origin"), null);
    const { error } = await assertFailure(answer, 403, "forbidden_origin");
    assertStringIncludes(error.message, `--cors-origin ${rebound}`);
  }
  assertEquals(port.proposals, []);
  assertEquals((await pageAt(rebound, [rebound]).request("PUT", "/v1/kv/a", headers)).status, 200);
  // Programs reach a node by whatever name they have for it.
  assertEquals((await pageAt(null).request("PUT", "/v1/kv/a", headers)).status, 200);
});

Deno.test("Origins.isOwn accepts only the node's configured names, localhost and IP addresses", () => {
  const origins = new Origins([], ["::1", "db1.example:8001", "Node.Test"]);
  const own = ["db1.example", "node.test:9", "localhost:8001", "kv.localhost", "LOCALHOST.:1"];
  for (const host of [...own, "127.0.0.1:8001", "10.1.2.3", "[::1]:8001", "[fe80::1]"]) {
    assertEquals(origins.isOwn(host), true, host);
  }
  for (
    const host of [null, "", "db2.example", "localhost.test", "127.0.0.1.test", "notlocalhost"]
  ) {
    assertEquals(origins.isOwn(host), false, `${host}`);
  }
});

Deno.test("same-origin requests and requests without an Origin header can write, and get no CORS allow header", async () => {
  for (const origin of [OWN, "https://node.test:8001", null]) {
    for (const allowed of [[], [APP]]) {
      const { request } = pageAt(origin, allowed);
      const answer = await request("PUT", "/v1/kv/a");
      assertEquals(answer.status, 200);
      assertEquals(answer.headers.get("access-control-allow-origin"), null);
      assertEquals(answer.headers.get("vary"), allowed.length === 0 ? null : "Origin");
    }
  }
});

Deno.test("an allowed origin passes the preflight, can write, and gets CORS headers on errors too", async () => {
  for (const [allowed, shown] of [[[APP], APP], [["*"], "*"]] as const) {
    const { request } = pageAt(APP, allowed);
    const preflight = await request("OPTIONS", "/v1/kv/a", {
      "access-control-request-method": "PUT",
      "access-control-request-headers": "content-type,idempotency-key",
    });
    assertEquals(preflight.status, 204);
    assertEquals(preflight.headers.get("access-control-allow-origin"), shown);
    assertEquals(
      preflight.headers.get("access-control-allow-methods"),
      "DELETE, GET, HEAD, OPTIONS, PUT",
    );
    const headers = preflight.headers.get("access-control-allow-headers")?.toLowerCase() ?? "";
    for (const name of ["content-type", "idempotency-key", "if-match", "if-none-match"]) {
      assert(headers.includes(name), name);
    }
    assertEquals(preflight.headers.get("access-control-allow-credentials"), null);
    const answer = await request("PUT", "/v1/kv/a");
    assertEquals([answer.status, answer.headers.get("access-control-allow-origin")], [200, shown]);
    assertEquals(answer.headers.get("vary"), "Origin");
    const exposed = answer.headers.get("access-control-expose-headers")?.split(", ") ?? [];
    assert(["etag", "raftkv-node", "raftkv-revision"].every((name) => exposed.includes(name)));
    // A failure can be read too.
    const failed = await request("GET", "/v1/kv/none");
    assertEquals([failed.status, failed.headers.get("access-control-allow-origin")], [404, shown]);
  }
});

Deno.test("parseOrigins accepts only * or a list of exact origins", () => {
  assertEquals(parseOrigins("*"), ["*"]);
  assertEquals(parseOrigins("https://a.test, http://localhost:5173"), [
    "https://a.test",
    "http://localhost:5173",
  ]);
  for (
    const text of [
      "",
      "a.test",
      "https://a.test/",
      "https://a.test/x",
      "null",
      "*.a.test",
      "https://A.test",
    ]
  ) {
    assertEquals(parseOrigins(text), null, text);
  }
});

Deno.test("upgradeFailure permits a WebSocket only from the same origin, an allowed origin or no origin", () => {
  const upgrade = (origin: string | null, allowed: readonly string[] = []) =>
    upgradeFailure({
      path: "/v1/ws",
      headers: new Map([
        ...(origin === null ? [] : [["origin", origin] as const]),
        ["host", "node.test:8001"],
        ["sec-websocket-key", "AAAAAAAAAAAAAAAAAAAAAA=="],
        ["sec-websocket-version", "13"],
      ]),
      failure: null,
    }, new Origins(allowed, NAMES))?.code;
  for (const origin of [OTHER, "null", "http://node.test"]) {
    for (const allowed of [[], [APP]]) {
      assertEquals(upgrade(origin, allowed), "forbidden_origin");
    }
    assertEquals(upgrade(origin, ["*"]), undefined);
  }
  for (const [origin, allowed] of [[OWN, []], [null, []], [APP, [APP]]] as const) {
    assertEquals(upgrade(origin, allowed), undefined);
  }
});

Deno.test("a running node checks the Origin, subprotocol and path of a WebSocket upgrade", async () => {
  await withNode(async ({ url }) => {
    const answer = async (path: string, headers: Record<string, string>) => {
      const { hostname, port } = new URL(url);
      using connection = await Deno.connect({ hostname, port: Number(port) });
      const lines = Object.entries({
        Host: `${hostname}:${port}`,
        Upgrade: "websocket",
        Connection: "Upgrade",
        "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA==",
        "Sec-WebSocket-Version": "13",
        ...headers,
      }).map(([name, value]) => `${name}: ${value}\r\n`).join("");
      await connection.write(new TextEncoder().encode(`GET ${path} HTTP/1.1\r\n${lines}\r\n`));
      let text = "";
      // Who is let in is told so in a head without a body, and kept.
      for await (const part of connection.readable.pipeThrough(new TextDecoderStream())) {
        text += part;
        if (text.startsWith("HTTP/1.1 101") || text.endsWith("}\n")) break;
      }
      return text;
    };
    const status = async (path: string, headers: Record<string, string>) =>
      Number((await answer(path, headers)).slice(9, 12));
    assertEquals(await status("/v1/ws", {}), 101);
    assertEquals(await status("/v1/ws", { Origin: url }), 101);
    assertEquals(await status("/v1/ws", { Origin: APP }), 101);
    assertEquals(await status("/v1/ws", { Origin: OTHER }), 403);
    assertStringIncludes(await answer("/v1/ws", { Origin: OTHER }), `--cors-origin ${OTHER}`);
    assertEquals(await status("/v1/ws", { "Sec-WebSocket-Protocol": "raftkv.v9" }), 400);
    assertEquals(await status("/v1/ws", { "Sec-WebSocket-Protocol": "x, raftkv.v1" }), 101);
    assertEquals(await status("/v1/wss", {}), 404);
    assertEquals(await status("/v1/kv/a", {}), 404);
  }, { listener: { origins: new Origins([APP]) } });
});

Deno.test("node.fetch skips the Origin check, while node.app.fetch enforces it", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
  const put = () =>
    new Request(`${OWN}/kv/a`, { method: "PUT", headers: { origin: OTHER }, body: '{"value":1}' });
  assertEquals((await kv.node.fetch(put())).status, 200);
  await assertFailure(await kv.node.app.fetch(put()), 403, "forbidden_origin");
});
