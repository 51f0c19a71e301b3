// `raftkv proxy` in this process, before a real node.

import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { run } from "@raftkv/cli";
import { KvConnectClient } from "@raftkv/client/kv-connect";
import { type FailureCode, FAILURES } from "@raftkv/core/api";
import { openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import { ClientPool, CLIENTS_KEPT } from "../../../../cli/commands/proxy/client_pool.ts";
import { failureResponse, Forwarder } from "../../../../cli/commands/proxy/forwarder.ts";
import { InProcessCluster } from "../../../support/harness/in_process_cluster.ts";
import { FakeSurroundings, raftkv } from "../../fake_surroundings.ts";
import { Ports } from "../../../support/harness/ports.ts";
import { until } from "../../../support/harness/until.ts";
import { openRemote } from "../../../support/harness/protocols/open_deno_kv.ts";

const WRITE = "/deno/default/atomic_write";

async function runProxy(flags: readonly string[], env = {}) {
  const context = new FakeSurroundings(["proxy", "--listen=0", ...flags], { env });
  const ended = run(context);
  const url = await until("the proxy to listen", () => context.stdout.text.split(" ")[1]);
  const post = async (path: string, init: RequestInit = {}) => {
    const response = await fetch(url + path, { method: "POST", ...init });
    return { status: response.status, text: await response.text() };
  };
  const stop = async () => {
    context.stop("terminate");
    assertEquals(await ended, 0);
  };
  return { url, context, post, stop, [Symbol.asyncDispose]: stop };
}

/** Starts a node whose responses to writes pass through a function. */
async function tamperedNode(onWrite: (response: Response) => Response | Promise<Response>) {
  const kv = await RaftKV.openKv({ directory: ":memory:", timeoutMs: 60_000 });
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const isWrite = request.url.includes(WRITE);
    const response = await kv.node.fetch(request);
    return isWrite ? await onWrite(response) : response;
  });
  const close = () => kv.close().then(() => server.shutdown());
  return { kv, flag: `--node=127.0.0.1:${server.addr.port}`, [Symbol.asyncDispose]: close };
}

Deno.test("the proxy retries a write whose response is lost, and the write is applied once", async () => {
  let writes = 0;
  await using node = await tamperedNode((real) =>
    ++writes < 3 ? new Response("", { status: 502 }) : real
  );
  await using proxy = await runProxy([node.flag]);
  using kv = await openRemote(proxy.url);
  assert((await kv.atomic().check({ key: [1], versionstamp: null }).sum([1], 1n).commit()).ok);
  assertEquals(Number((await kv.get([1])).value), 1);
});

Deno.test("a write whose outcome stays unknown fails in the Deno KV client and is applied at most once", async () => {
  await using node = await tamperedNode(() => new Response("", { status: 502 }));
  await using proxy = await runProxy([node.flag, "--timeout=3s"]);
  using kv = await openRemote(proxy.url);
  await assertRejects(() => kv.atomic().sum([1], 1n).commit(), Error, "Unspecified write error");
  assert(Number((await node.kv.get([1])).value) <= 1);
});

Deno.test("failureResponse uses a 5xx status only for retryable failures that were not applied", () => {
  for (const code of [...Object.keys(FAILURES) as FailureCode[], "unrecognized"] as const) {
    for (const retryable of [false, true]) {
      const failure = { code, retryable, message: "" };
      assertEquals(failureResponse({ ...failure, outcome: "unknown" }).status, 409);
      assertEquals(
        failureResponse({ ...failure, outcome: "not_applied" }).status >= 500,
        retryable,
      );
    }
  }
});

Deno.test("the proxy returns 503 and logs the node's address if no node is reachable", async () => {
  using ports = new Ports();
  await using proxy = await runProxy([`--node=127.0.0.1:${ports.numbers[0]}`, "--timeout=50ms"]);
  assertEquals((await proxy.post(WRITE)).status, 503);
  assertStringIncludes(proxy.context.stderr.text, `127.0.0.1:${ports.numbers[0]}`);
});

Deno.test("a stopping proxy finishes an in-flight write, rejects new writes with 503, and ends watches", async () => {
  const [arrived, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  await using node = await tamperedNode((response) => {
    arrived.resolve();
    return released.promise.then(() => response);
  });
  await using proxy = await runProxy([node.flag]);
  using kv = await openRemote(proxy.url);
  const watch = await fetch(`${proxy.url}/deno/default/watch`, { method: "POST" });
  const write = kv.set([1], 1);
  await arrived.promise;
  const stopped = proxy.stop();
  assertEquals((await proxy.post(WRITE)).status, 503);
  released.resolve();
  await Promise.all([write, stopped, watch.bytes()]);
});

Deno.test("a write still in flight when the proxy closes gets 409 (unknown outcome)", async () => {
  const hung = new KvConnectClient({
    endpoints: ["http://n1"],
    fetch: (_, { signal }) => new Promise((_, reject) => signal?.addEventListener("abort", reject)),
  });
  const forwarder = new Forwarder(new ClientPool(() => hung), () => {});
  const request = { query: "", headers: new Map(), body: new Uint8Array(), failure: null };
  const response = forwarder.handle({ ...request, method: "POST", path: WRITE });
  await forwarder.close(0);
  assertEquals((await response).status, 409);
});

Deno.test("the proxy forwards the client's token over TLS and never substitutes RAFTKV_TOKEN", async () => {
  await using site = new InProcessCluster();
  const { url } = await site.start({ ...site.closed, ...site.tls });
  const ca = site.files.write("authority.pem", site.certificates("client").ca);
  await using proxy = await runProxy(["--node", url, "--cacert", ca], { RAFTKV_TOKEN: site.root });
  const as = (token: string) => ({ headers: { authorization: `Bearer ${token}` } });
  assertEquals((await proxy.post(WRITE, as(site.root))).status, 200);
  for (const path of ["/", WRITE, "/deno/default/snapshot_read", "/deno/default/watch"]) {
    for (const init of [{}, as("wrong")]) {
      assertEquals((await proxy.post(path, init)).status, 401, path);
    }
  }
});

Deno.test("the proxy advertises its own URL as the endpoint, and rejects cross-origin requests and other routes", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
  await using proxy = await runProxy(["--node", store.node.url]);
  for (const version of [1, 3]) {
    const { text } = await proxy.post("/deno/app", { body: `{"supportedVersions":[${version}]}` });
    assertEquals(
      new URL(JSON.parse(text).endpoints[0].url, proxy.url).href,
      `${proxy.url}/deno/app`,
    );
  }
  const responses = await Promise.all([
    proxy.post(WRITE, { headers: { origin: "http://foreign.example" } }),
    proxy.post(WRITE, { body: "\x0a\x7f" }),
    proxy.post("/deno/a%2Fb"),
    proxy.post("/v1/txn"),
    proxy.post("/livez", { method: "GET" }),
  ]);
  assertEquals(responses.map(({ status }) => status), [403, 400, 400, 404, 200]);
  const taken = await raftkv(["proxy", "--listen", new URL(proxy.url).host]);
  assertStringIncludes(taken.stderr, "The port is taken");
});

Deno.test("cancelling a watch through the proxy also ends the watch on the node", async () => {
  await using store = await RaftKV.open({ directory: ":memory:", listen: "127.0.0.1:0" });
  await using proxy = await runProxy(["--node", store.node.url]);
  using kv = await openRemote(proxy.url);
  const watches = async () => {
    const metrics = await (await fetch(`${store.node.url}/metrics`)).text();
    return Math.max(
      ...metrics.matchAll(/^raftkv_mvcc_watchers\S* (\d+)/gm).map(([, count]) => Number(count)),
    );
  };
  for await (const _ of kv.watch([[1]])) {
    assert(await watches() > 0);
    break;
  }
  await until("the watch to end", async () => await watches() === 0);
});

Deno.test("ClientPool evicts the oldest idle client when full, but never a client in use", async () => {
  const pool = new ClientPool((token) => new KvConnectClient({ endpoints: ["http://n1"], token }));
  const use = (token: string) => {
    using held = pool.acquire(token);
    return held.client;
  };
  using busy = pool.acquire("busy");
  const idle = use("idle");
  for (let token = 0; token < CLIENTS_KEPT; token++) use(`${token}`);
  assert(use("busy") === busy.client && use("idle") !== idle);
  await pool.close();
});

Deno.test("the proxy exits 2 on an invalid flag before it listens", async () => {
  for (
    const flag of [
      "--listen=here",
      "--node=ftp://n1",
      "--timeout=soon",
      "--token-file=a",
      "--allow-unauthenticated=on",
    ]
  ) {
    const { code, stdout } = await raftkv(["proxy", flag]);
    assertEquals([code, stdout], [2, ""], flag);
  }
});

Deno.test("with 32 MiB of requests in flight, the proxy returns 503 for a large request but forwards a small one", async () => {
  const answer = Promise.withResolvers<Uint8Array>();
  const client = { write: () => answer.promise } as unknown as KvConnectClient;
  const forwarder = new Forwarder(new ClientPool(() => client), () => {});
  const request = { method: "POST", path: WRITE, query: "", headers: new Map(), failure: null };
  const send = async (body: Uint8Array) => (await forwarder.handle({ ...request, body })).status;
  const large = new Uint8Array(1_048_576);
  const statuses = Promise.all([...Array(33).fill(large), new Uint8Array(100)].map(send));
  answer.resolve(new Uint8Array());
  assertEquals(await statuses, [...Array(32).fill(200), 503, 200]);
  assertEquals(await send(large), 200);
});

Deno.test("a watch of a prefix through the proxy has each change once, although the node ends its stream", async () => {
  await using kv = await RaftKV.openKv({ directory: ":memory:", timeoutMs: 60_000 });
  let streams = 0;
  const cut = new AbortController();
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const response = await kv.node.fetch(request);
      if (!request.url.includes("/watch") || streams++ > 0) return response;
      const { readable, writable } = new TransformStream();
      response.body!.pipeTo(writable, { signal: cut.signal, preventAbort: true }).catch(() =>
        writable.close()
      ).catch(() => {});
      return new Response(readable, response);
    },
  );
  await using proxy = await runProxy([`--node=127.0.0.1:${server.addr.port}`]);
  await using program = await openKv({
    endpoints: [proxy.url],
    discover: false,
    timeoutMs: 60_000,
  });
  const reader = program.watchPrefix<number>(["a"], { after: await kv.set(["b"], 0) }).getReader();
  for (const at of [1, 2, 3]) {
    const { versionstamp } = await kv.set(["a", at], at);
    assertEquals((await reader.read()).value?.versionstamp, versionstamp);
    cut.abort();
  }
  assertEquals(streams, 2);
});
