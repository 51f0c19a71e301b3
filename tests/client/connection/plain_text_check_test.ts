// Over `http` beyond loopback, a token is sent only to a node that has just served plain text.

import { assertEquals, assertRejects } from "@std/assert";
import { connect, type ConnectOptions } from "@raftkv/client";
import { NodeConnection } from "@raftkv/client/node-connection";
import { openKv } from "@raftkv/denokv";
import { withPlainTextCheck } from "../../../client/connection/plain_text_check.ts";
import { systemTimers } from "../../../client/time/timers.ts";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { Wiretap } from "../../support/harness/protocols/wiretap.ts";
import { heavy } from "../../support/heavy.ts";

const BASE = "http://kv.test/store";

/** Returns a checked `fetch` whose server responds with `state.status`, or breaks the connection at 0. */
function stage() {
  const state = { nowMs: 0, status: 200, paths: [] as string[] };
  const server = (url: string) => {
    state.paths.push(new URL(url).pathname);
    if (state.status === 0) return Promise.reject(new TypeError("The connection broke"));
    return Promise.resolve(new Response("{}", { status: state.status }));
  };
  const options = { endpoints: [BASE], proofs: new Map(), nowMs: () => state.nowMs };
  const fetch = withPlainTextCheck(server, options);
  /** Returns the paths that one call requests. */
  const call = async (base = BASE) => {
    await fetch(`${base}/kv`, {}).catch(() => {});
    return state.paths.splice(0);
  };
  return { state, call };
}

const CHECKED = ["/store/version", "/store/kv"];

Deno.test("a client asks each node once, and again after a broken connection or a silence", async () => {
  const { state, call } = stage();
  assertEquals(await call(), CHECKED);
  assertEquals(await call("http://member.test:8001"), ["/version", "/kv"]);
  for (let count = 0; count < 3; count++) {
    state.nowMs += 900;
    assertEquals(await call(), ["/store/kv"]);
  }
  for (const status of [0, 400, 502]) {
    state.status = status;
    await call();
    state.status = 200;
    assertEquals(await call(), CHECKED, `${status}`);
  }
  state.nowMs += 1_000;
  assertEquals(await call(), CHECKED);
});

Deno.test("only a response that shows plain text lets the token follow", async () => {
  for (const status of [0, 301, 308, 400, 407, 429, 502, 503, 200, 401, 403, 404]) {
    const { state, call } = stage();
    state.status = status;
    const isProof = [200, 401, 403, 404].includes(status);
    assertEquals(await call(), isProof ? CHECKED : ["/store/version"], `${status}`);
  }
});

Deno.test("loopback and https need no further request", async () => {
  const { call } = stage();
  for (
    const base of ["http://localhost:1", "http://127.0.0.2", "http://[::1]", "https://kv.test"]
  ) {
    assertEquals(await call(base), ["/kv"]);
  }
});

Deno.test("a first call does not wait for the check of another", async () => {
  const responses = [new Promise<Response>(() => {}), Response.json({}), Response.json("second")];
  const options = { endpoints: [], proofs: new Map(), nowMs: () => 0 };
  const fetch = withPlainTextCheck(() => Promise.resolve(responses.shift()!), options);
  void fetch(`${BASE}/kv`, {});
  assertEquals(await (await fetch(`${BASE}/kv`, {})).json(), "second");
});

Deno.test("no client sends its token to a node that requires TLS", heavy, async () => {
  await using site = new InProcessCluster();
  using tap = new Wiretap(await site.start({ ...site.tls, ...site.closed, data: ":memory:" }));
  const token = site.root;
  for (const transport of [{}, { webSocket: false }] as const) {
    const options = { endpoints: [tap.url], token, timeoutMs: 60_000, ...transport };
    await using kv = connect(options);
    assertEquals(await outcomeOf(kv.put("a", 1)), "tls_required");
    assertEquals(await outcomeOf(kv.watch({ key: "a" }).next()), "tls_required");
    await using database = await openKv(options);
    assertEquals(await outcomeOf(database.get(["a"])), "tls_required");
    await assertRejects(() => database.watch([["a"]]).getReader().read());
  }
  const single = new NodeConnection(tap.url, { token, timeoutMs: 60_000 });
  assertEquals(await outcomeOf(single.send("get", { key: "a" })), "tls_required");
  assertEquals([tap.text.includes("/version"), tap.text.includes(token)], [true, false]);
});

Deno.test(
  "an idle client keeps its token from a node that has restarted with TLS",
  heavy,
  async () => {
    await using site = new InProcessCluster({ flags: { data: ":memory:" } });
    using tap = new Wiretap(await site.startAt("n1", site.closed));
    let skippedMs = 0;
    const timers = { ...systemTimers, nowMs: () => systemTimers.nowMs() + skippedMs };
    const transports: Partial<ConnectOptions>[] = [{}, { webSocket: false }];
    const clients = transports.map((each) =>
      site.connect(tap, { token: site.root, timers, ...each })
    );
    for (const kv of clients) await kv.put("a", 1);
    await site.stop("n1");
    await site.startAt("n1", { ...site.tls, ...site.closed });
    skippedMs = 1_000;
    tap.text = "";
    for (const kv of clients) assertEquals(await outcomeOf(kv.get("a")), "tls_required");
    assertEquals(tap.text.includes(site.root), false);
  },
);
