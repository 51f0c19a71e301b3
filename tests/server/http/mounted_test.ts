// The app inside a program's own Hono app, with stock middleware around it.

import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { Hono, type MiddlewareHandler } from "hono";
import { basicAuth } from "hono/basic-auth";
import { bodyLimit } from "hono/body-limit";
import { etag } from "hono/etag";
import { compress } from "hono/compress";
import { logger } from "hono/logger";
import { mount } from "hono/mount";
import { requestId } from "hono/request-id";
import { secureHeaders } from "hono/secure-headers";
import { Hono as Hono4 } from "hono-4";
import { connect, type EmbeddedKv, openKv, RaftKV } from "@raftkv/raftkv";
import { requireLargePackage } from "../../support/harness/large_package.ts";
import { listenPlain } from "@raftkv/server/listener";
import { listenerHandler } from "../../../server/http/adapter.ts";
import { BrowserPage } from "../../process/browser_page.ts";
import { raftkv } from "../../cli/fake_surroundings.ts";
import { startProxy } from "../../support/harness/processes/proxy_process.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { heavy } from "../../support/heavy.ts";
import { needs } from "../../support/needs.ts";
import { appUnderTest, assertFailure } from "../app_under_test.ts";
import {
  BUDGET_WAIT_MS_MAX,
  ByteBudget,
  READ_BEFORE_RESERVING_BYTES_MAX,
} from "../../../server/flow/mod.ts";
import { ManualClock } from "../../support/host.ts";
import { runOrThrow } from "../../../tools/run.ts";
import { until } from "../../support/harness/until.ts";

/** The apps whose `route` mounts the app. */
const OtherHono5: typeof Hono = requireLargePackage("hono@5.0.0", "dist/index.js").Hono;

const ROUTED = ["Hono 5", "another copy of Hono 5", "Hono 4"] as const;
/** The ways in which the app gets the request itself. */
const DIRECT = [...ROUTED, "node.handler"] as const;
/** The ways under `Deno.serve`. `app.mount` of Hono 4 and `mount` of Hono 5 pass on a copy. */
const SERVED = [...DIRECT, "app.mount", "mount"] as const;
/** The last one serves the outer app with the node's lazy requests and responses. */
const WAYS = [...SERVED, "the listener"] as const;
type Way = typeof WAYS[number];

function outerAppOf(way: Way): Hono {
  if (way === "Hono 4" || way === "app.mount") return new Hono4() as unknown as Hono;
  return way === "another copy of Hono 5" ? new OtherHono5() : new Hono();
}

function mountIn(app: Hono, way: Way, { node }: EmbeddedKv): void {
  if (way === "app.mount") (app as unknown as Hono4).mount("/:team/kv", node.app.fetch);
  else if (way === "mount") app.all("/:team/kv/*", mount(node.app.fetch));
  else if (way === "node.handler") {
    const handler = node.handler({ basePath: "/café/kv/" });
    app.all("*", (c) => handler(c.req.raw));
  } else app.route("/:team/kv", node.app);
}

async function mounted(way: Way, ...middleware: MiddlewareHandler[]) {
  const kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
  const log: string[] = [];
  const app = outerAppOf(way);
  app.use(logger((line) => log.push(line)), secureHeaders(), ...middleware);
  app.use(compress({ contentTypeFilter: () => true }));
  mountIn(app, way, kv);
  const server = way === "the listener"
    ? listenPlain({ host: "127.0.0.1", port: 0 }, listenerHandler(app))
    : Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, app.fetch);
  const url = `http://127.0.0.1:${"addr" in server ? server.addr.port : server.port}/caf%C3%A9/kv`;
  return {
    kv,
    log,
    url,
    put: (path: string, headers: HeadersInit = {}) =>
      fetch(url + path, { method: "PUT", body: '{"value":1}', headers }),
    async [Symbol.asyncDispose]() {
      await kv.close();
      await ("addr" in server ? server.shutdown() : server.close());
    },
  };
}

async function statusOf(pending: Response | Promise<Response>): Promise<number> {
  const response = await pending;
  await response.bytes();
  return response.status;
}

for (const way of WAYS) {
  Deno.test(`when mounted via ${way}, Hono's basicAuth, logger and header middleware apply to the API's routes`, async () => {
    const password = basicAuth({ username: "a", password: "b" });
    await using site = await mounted(way, password, bodyLimit({ maxSize: 100 }));
    const headers = { authorization: `Basic ${btoa("a:b")}` };
    assertEquals(await statusOf(site.put("/v1/kv/a")), 401);
    assertEquals(await site.kv.count({ prefix: "" }), 0);
    // Without a length, `bodyLimit` replaces the request by a copy.
    const body = new Blob(['{"value":1}']).stream();
    assertEquals(await statusOf(fetch(`${site.url}/kv/a`, { method: "PUT", headers, body })), 200);
    assertMatch(site.log.at(-1)!, /PUT .*200/);
    const list = await fetch(`${site.url}/v1/kv`, { headers });
    assertEquals(list.headers.get("x-frame-options"), "SAMEORIGIN");
    assertEquals(list.headers.get("vary"), "Accept-Encoding");
    assertEquals((await list.json()).items[0].value, 1);
    await assertFailure(await fetch(`${site.url}/kv/b`, { headers }), 404, "key_not_found");
    await assertFailure(await site.put("/v1/kv", headers), 405, "method_not_allowed");
  });

  Deno.test(`when mounted via ${way}, a key in the URL path is percent-decoded exactly once`, async () => {
    await using site = await mounted(way);
    const paths = ["a//b", "/a/", "a%2F..%2Fb", "%25", "%252F", "%2541", "kv/x", "%C3%A9%20%3F%0A"];
    for (const path of paths) {
      assertEquals(await statusOf(site.put(`/v1/kv/${path}`)), 200, path);
      assertEquals((await site.kv.get(decodeURIComponent(path)))?.version, 1, path);
    }
    assertEquals(await statusOf(site.put("/v1/key?key=..")), 200);
    for (const path of ["%", "%FF"]) {
      await assertFailure(await site.put(`/kv/${path}`), 400, "invalid_key");
    }
    assertEquals(await site.kv.count({ prefix: "" }), paths.length + 1);
  });
}

for (const way of SERVED) {
  Deno.test(`when mounted via ${way}, compression middleware neither stalls watches nor breaks ETags`, async () => {
    await using site = await mounted(way);
    const { body } = await fetch(`${site.url}/v1/watch?key=a`);
    await site.kv.put("a", "x".repeat(2_000));
    let text = "";
    for await (const part of body!.pipeThrough(new TextDecoderStream())) {
      if ((text += part).includes("event: events")) break;
    }
    assertStringIncludes(text, "event: events");
    const read = await fetch(`${site.url}/kv/a`);
    await read.bytes();
    assertEquals(await statusOf(site.put("/kv/a", { "if-match": read.headers.get("etag")! })), 200);
  });

  Deno.test(`when mounted via ${way}, the native client and the Deno KV clients work under the base path`, async () => {
    await using site = await mounted(way);
    await using client = connect({ endpoints: [site.url], discover: false });
    await client.put("a/../b", 1);
    assertEquals((await site.kv.get("a/../b"))?.value, 1);
    await using database = await openKv({ endpoints: [site.url], discover: false });
    await database.set(["a"], 2);
    const program =
      "using kv = await Deno.openKv(Deno.args[0]); console.log((await kv.get(['a'])).value)";
    const args = ["eval", "--no-config", "--unstable-kv", program, `${site.url}/deno/default`];
    const env = { DENO_KV_ACCESS_TOKEN: "none", NO_PROXY: "127.0.0.1" };
    assertEquals(await runOrThrow(Deno.execPath(), args, { env }), "2\n");
  });

  Deno.test(`when mounted via ${way}, Deno's own client is refused a write that it could repeat`, async () => {
    // The second time, a middleware holds each response back until it is complete.
    for (const middleware of [[], [etag()]]) {
      await using site = await mounted(way, ...middleware);
      using kv = await openRemote(`${site.url}/deno/default`);
      const add = () => kv.atomic().sum(["n"], 1n).commit();
      await assertRejects(add, Error, "Use @raftkv/denokv, its preload or raftkv proxy");
      assertEquals((await kv.get(["n"])).value, null);
    }
  });

  Deno.test(`when mounted via ${way}, cross-origin requests get 403 and requests without a token get 401`, async () => {
    await using site = await mounted(way);
    await assertFailure(await site.put("/kv/a", { origin: FOREIGN }), 403, "forbidden_origin");
    assertEquals(await statusOf(site.put("/kv/a", { origin: new URL(site.url).origin })), 200);
    const headers = await enableAuth(site.url);
    await assertFailure(await site.put("/kv/a"), 401, "unauthenticated");
    assertEquals(await statusOf(site.put("/kv/a", headers)), 200);
  });
}

Deno.test(
  "raftkv proxy writes once through a mounted API whose app fails after the write",
  heavy,
  async () => {
    let failures = 0;
    await using site = await mounted("Hono 5", async (c, next) => {
      await next();
      if (c.req.path.endsWith("/atomic_write") && ++failures === 1) c.res = c.text("Timeout", 504);
    });
    await using proxy = await startProxy([site.url]);
    using kv = await openRemote(proxy.url);
    await kv.atomic().sum(["n"], 1n).commit();
    assertEquals([failures, Number((await kv.get(["n"])).value)], [2, 1]);
  },
);

Deno.test("raftkv export --deno-kv writes through a mounted API", async () => {
  await using site = await mounted("Hono 5");
  await site.kv.put("deno/default/'a'", "copied");
  const line = ["export", "--deno-kv", `${site.url}/deno/copy`, "--node", site.url];
  const { code, stderr } = await raftkv(line, { env: { DENO_KV_ACCESS_TOKEN: "any" } });
  assertEquals(code, 0, stderr);
  assertEquals(await site.kv.count({ prefix: "deno/copy/" }), 1);
});

const FOREIGN = "https://other.test";

/** Returns the headers of a caller that may do everything. */
async function enableAuth(url: string): Promise<HeadersInit> {
  const body = JSON.stringify({ name: "admin", roles: ["root"] });
  const { token } = await (await fetch(`${url}/v1/tokens`, { method: "POST", body })).json();
  const headers = { authorization: `Bearer ${token}` };
  const enabling = fetch(`${url}/v1/auth`, { method: "POST", headers, body: '{"enabled":true}' });
  assertEquals(await statusOf(enabling), 200);
  return headers;
}

for (const way of DIRECT) {
  Deno.test(`when mounted via ${way}, a WebSocket watch gets events and closes with 1012 when the node stops`, async () => {
    await using site = await mounted(way);
    const { revision } = await site.kv.put("a", "watched");
    const socket = new WebSocket(`${site.url}/v1/ws`, "raftkv.v1");
    const closed = new Promise<CloseEvent>((resolve) => socket.onclose = resolve);
    socket.onopen = () => socket.send(JSON.stringify({ id: 1, op: "watch", key: "a", revision }));
    socket.onmessage = ({ data }) => data.includes('"watched"') && site.kv.close();
    assertEquals((await closed).code, 1012);
  });
}

Deno.test("a WebSocket opens when the app is served directly, but fails under Hono 4's app.mount", async () => {
  await using site = await mounted("app.mount");
  await using root = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    site.kv.node.app.fetch,
  );
  const opens = (url: string) =>
    new Promise((resolve) => {
      const socket = new WebSocket(`${url}/v1/ws`);
      socket.onclose = () => resolve(false);
      socket.onopen = () => {
        socket.onclose = () => resolve(true);
        socket.close();
      };
    });
  assertEquals(await opens(`http://127.0.0.1:${root.addr.port}`), true);
  assertEquals(await opens(site.url), false);
});

Deno.test("a WebSocket upgrade from a foreign Origin gets 403", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
  const headers = { upgrade: "websocket", origin: FOREIGN };
  await assertFailure(await kv.node.app.request("/v1/ws", { headers }), 403, "forbidden_origin");
});

Deno.test("a large request without a token gets 401 before its body has been read completely", async () => {
  await using site = await mounted("Hono 5");
  await enableAuth(site.url);
  const body = new ReadableStream({ start: (stream) => stream.enqueue(new Uint8Array(20_000)) });
  const response = await site.kv.node.app.request("/kv/a", { method: "PUT", body });
  await assertFailure(response, 401, "unauthenticated");
});

const bodyOf = (length: number) => JSON.stringify({ value: "x".repeat(length) });

for (const length of [30_000, 300_000]) {
  Deno.test(`a request body of ${length} bytes waits for the memory budget, and gets 429 if the wait times out`, async () => {
    const { service, put } = appUnderTest();
    const clock = new ManualClock();
    service.host = { ...service.host, clock };
    const budget = service.budget = new ByteBudget(16 * 2 ** 20, clock);
    budget.take(budget.sizeBytes - 25_000);
    assertEquals(await statusOf(put("/kv/a", bodyOf(20_000))), 200);
    const late = put("/kv/a", bodyOf(length));
    for (let waits = length > READ_BEFORE_RESERVING_BYTES_MAX ? 2 : 1; waits > 0; waits--) {
      await until("the body to wait", () => clock.timerCount > 0);
      clock.advance(BUDGET_WAIT_MS_MAX);
    }
    await assertFailure(await late, 429, "overloaded");
    const waiting = put("/kv/a", bodyOf(length));
    await until("the body to wait", () => clock.timerCount > 0);
    budget.release(budget.sizeBytes - 25_000);
    assertEquals(await statusOf(waiting), 200);
    assert(budget.maybeTake(budget.sizeBytes) && !budget.maybeTake(1));
  });
}

Deno.test("50 concurrent streamed uploads all succeed without deadlocking on the memory budget", async () => {
  const { service, request } = appUnderTest();
  service.budget = new ByteBudget(4 * 2 ** 20, service.host.clock);
  const bytes = new TextEncoder().encode(bodyOf(200_000));
  async function* parts() {
    for (let at = 0; at < bytes.length; at += 50_000) {
      await service.host.scheduler.pause();
      yield bytes.subarray(at, at + 50_000);
    }
  }
  const put = () => request("/kv/a", { method: "PUT", body: ReadableStream.from(parts()) });
  const statuses = await Promise.all(Array.from({ length: 50 }, () => statusOf(put())));
  assertEquals(new Set(statuses), new Set([200]));
});

for (const way of ROUTED) {
  Deno.test(`when mounted via ${way}, outer middleware can read the request body and set response headers`, async () => {
    await using site = await mounted(way, requestId(), async (c, next) => {
      assertEquals(await c.req.json(), { value: 1 });
      await next();
    });
    const response = await site.put("/kv/a");
    assertEquals([await statusOf(response), response.headers.has("x-request-id")], [200, true]);
  });
}

/** Puts raw bytes, and returns the stored ones, or the message of the refusal. */
async function putBytes(
  { kv, url }: Awaited<ReturnType<typeof mounted>>,
  bytes: Uint8Array<ArrayBuffer>,
  { isChunked = false } = {},
): Promise<Uint8Array | string> {
  await kv.delete("raw");
  const type = "application/octet-stream";
  const body = isChunked ? ReadableStream.from([bytes]) : bytes;
  const put = await fetch(`${url}/v1/kv/raw`, {
    method: "PUT",
    body,
    headers: { "content-type": type },
  });
  const text = await put.text();
  if (put.ok) return await (await fetch(`${url}/v1/kv/raw`, { headers: { accept: type } })).bytes();
  assertEquals([put.status, await kv.get("raw")], [400, null]);
  return text;
}

const NOT_UTF8 = Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0xff, 0x00);
/** A cut character, whose replacement has the same length. */
const CUT_CHARACTER = Uint8Array.of(0xf0, 0x90, 0x80);
const BYTE_ORDER_MARK = Uint8Array.of(0xef, 0xbb, 0xbf, 0x61);
const READ_FIRST = "must call c.req.arrayBuffer()";

Deno.test("under Hono 4, a body whose bytes a middleware has lost by reading text is refused", async () => {
  await using site = await mounted("Hono 4", async (c, next) => {
    await c.req.text();
    await c.req.arrayBuffer();
    await next();
  });
  for (const bytes of [NOT_UTF8, CUT_CHARACTER, BYTE_ORDER_MARK]) {
    for (const isChunked of [false, true]) {
      assertStringIncludes(`${await putBytes(site, bytes, { isChunked })}`, READ_FIRST);
    }
  }
  const text = new TextEncoder().encode("café");
  assertEquals(await putBytes(site, text), text);
});

for (const way of ROUTED) {
  Deno.test(`when mounted via ${way}, bytes stay intact if a middleware reads them before the text`, async () => {
    await using site = await mounted(way, async (c, next) => {
      await c.req.arrayBuffer();
      await c.req.text();
      await next();
    });
    for (const bytes of [NOT_UTF8, CUT_CHARACTER, BYTE_ORDER_MARK]) {
      assertEquals(await putBytes(site, bytes, { isChunked: true }), bytes);
    }
  });

  Deno.test(`when mounted via ${way}, JSON of unknown length passes a middleware that reads text`, async () => {
    await using site = await mounted(way, async (c, next) => {
      await c.req.text();
      await next();
    });
    const body = ReadableStream.from([new TextEncoder().encode('{"value":"café"}')]);
    const headers = { "content-type": "application/json" };
    assertEquals(await statusOf(fetch(`${site.url}/kv/a`, { method: "PUT", body, headers })), 200);
    assertEquals((await site.kv.get("a"))?.value, "café");
  });

  Deno.test(`when mounted via ${way}, a body that a middleware has taken from the raw request is refused`, async () => {
    await using site = await mounted(way, async (c, next) => {
      if (c.req.method === "PUT") await c.req.raw.text();
      await next();
    });
    assertStringIncludes(`${await putBytes(site, NOT_UTF8)}`, READ_FIRST);
  });
}

Deno.test("mounted at the root, the app leaves unknown paths to the outer application's routes", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
  const app = new Hono().route("/", kv.node.app).post(
    "/echo",
    async (c) => c.text(await c.req.text()),
  );
  assertEquals(await (await app.request("/echo", { method: "POST", body: "a" })).text(), "a");
  assertEquals(await statusOf(app.request("/livez")), 200);
});

Deno.test("on the node's own listener, PUT and GET use RegExpRouter and return a string body instead of a Response", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", appProtectsApi: true });
  const request = { path: "/v1/kv/a", query: "", headers: new Map(), failure: null };
  const body = new TextEncoder().encode('{"value":1}');
  for (const method of ["PUT", "GET"]) {
    const response = await listenerHandler(kv.node.app)({ ...request, method, body });
    assertEquals([response.status, typeof response.body], [200, "string"]);
  }
  assertStringIncludes(kv.node.app.router.name, "RegExpRouter");
});

for (const way of DIRECT) {
  Deno.test(`when mounted via ${way}, a browser is redirected to the dashboard URL with a trailing slash`, async () => {
    await using site = await mounted(way);
    const response = await fetch(site.url, { headers: { accept: "text/html" } });
    assertEquals([await statusOf(response), response.url], [200, `${site.url}/`]);
  });
}

for (const way of DIRECT) {
  Deno.test(`when mounted via ${way}, a KV Connect POST to the base URL opens the default Deno KV database`, async () => {
    await using site = await mounted(way);
    for (const url of [site.url, `${site.url}/`]) {
      const response = await fetch(url, { method: "POST", headers: { authorization: "Bearer a" } });
      assertEquals((await response.json()).endpoints[0].url, `${site.url}/deno/default`);
    }
  });
}

Deno.test("HEAD /v1/watch does not leave a watch open", async () => {
  const { service, request } = appUnderTest();
  assertEquals(await statusOf(request("/v1/watch?key=a", { method: "HEAD" })), 200);
  assertEquals(service.monitor.streamedWatches, 0);
});

Deno.test(
  "[system] the dashboard, playground and API pages of a mounted app request nothing outside the base path",
  needs("chromium"),
  async () => {
    await using site = await mounted("Hono 5");
    await using page = await BrowserPage.open(`${site.url}/`);
    await page.shows("main", /^Healthy/);
    await page.click("Keys");
    await site.kv.put("greeting", 1);
    await page.shows("#folder", /greeting/);
    await page.click("Playground");
    await page.shows("nav [aria-current=true]", /Lessons/);
    await page.goto(`${site.url}/`);
    await page.click("API");
    await page.click("OpenAPI document");
    await page.shows("body", /"openapi"/);
    assertEquals(site.log.filter((line) => !/ \/caf|favicon/.test(line)), []);
  },
);
