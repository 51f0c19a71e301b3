// A client whose token is a function, at a real node and in virtual time.

import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { connect, type ConnectOptions, KvError, type TokenSource } from "@raftkv/client";
import { openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { failure } from "../../support/client/fake_cluster.ts";
import { FakeNetwork } from "../../support/client/fake_network.ts";

type Options = Partial<ConnectOptions<TokenSource>>;

/** Starts a node that requires tokens, and returns the options of a client that follows a rotation. */
async function rotating(site: InProcessCluster) {
  const node = await site.start(site.closed);
  const root = site.connect(node, { token: site.root });
  let tokens = 0;
  const create = async () =>
    (await root.auth.createToken(`t${++tokens}`, { roles: ["root"] })).token;
  let present = await create();
  const token = () => Promise.resolve(`${present}\n`);
  return {
    root,
    options: { endpoints: [node.url], discover: false, timeoutMs: 60_000, token },
    async rotate() {
      present = await create();
      await root.auth.revokeToken(`t${tokens - 1}`);
    },
  };
}

for (const [name, transport] of [["HTTP", { webSocket: false }], ["WebSocket", {}]] as const) {
  Deno.test(`a watch misses no events across token rotations (${name})`, async () => {
    await using site = new InProcessCluster();
    const { root, options, rotate } = await rotating(site);
    await using kv = connect({ ...options, ...transport });
    const events = kv.watch({ key: "a", revision: (await root.put("a", 0)).revision });
    for (let value = 0; value < 5; value++) {
      const event = (await events.next()).value;
      assertEquals(event?.type === "put" && event.entry.value, value);
      await rotate();
      await root.put("a", value + 1);
    }
    await events.return();
  });

  Deno.test(`locks and registrations survive token rotations (${name})`, async () => {
    await using site = new InProcessCluster();
    const { root, options, rotate } = await rotating(site);
    await using kv = connect({ ...options, ...transport });
    const held = await kv.lock("l", { ttl: 600 });
    const waiting = kv.lock("l", { ttl: 600 });
    await kv.register("service", 1, { ttl: 600 });
    await until("a queue", async () => await root.count({ prefix: "raftkv/locks/" }) === 2);
    await rotate();
    await root.delete("service");
    await until("the key", () => root.get("service"));
    await rotate();
    await held.release({ confirm: true });
    await waiting;
    await rotate();
    await kv.close();
    assertEquals(await Array.fromAsync(root.leases()), []);
  });
}

Deno.test("a write whose response is lost during a token rotation is applied once", async () => {
  for (const isApplied of [false, true]) {
    await using site = new InProcessCluster();
    const { root, options, rotate } = await rotating(site);
    const keys: string[] = [];
    const send = async (url: string, init: RequestInit) => {
      const key = new Headers(init.headers).get("idempotency-key");
      if (key === null || keys.push(key) > 1) return await fetch(url, init);
      if (isApplied) await (await fetch(url, init)).text();
      await rotate();
      throw new TypeError("The connection broke");
    };
    await using kv = connect({ ...options, fetch: send, fetchOnce: send });
    const outcome = await kv.increment("n").then(() => "applied", (error) => error.outcome);
    // The store gives a result only to the token of the attempt that it has applied.
    assertEquals(outcome, isApplied ? "unknown" : "applied");
    assertEquals([(await root.get("n"))?.value, keys.length, new Set(keys).size], [1, 3, 1]);
    await kv.increment("n");
    assertEquals((await root.get("n"))?.value, 2);
  }
});

Deno.test("a Deno KV database and its watch survive a token rotation", async () => {
  await using site = new InProcessCluster();
  const { options, rotate } = await rotating(site);
  await using kv = await openKv(options);
  const states = kv.watch([["a"]]).getReader();
  await states.read();
  await rotate();
  await kv.set(["a"], 1);
  while ((await states.read()).value![0].value !== 1);
  await states.cancel();
});

Deno.test("RaftKV.open accepts a token function and an onError callback", async () => {
  const rootToken = "0123456789abcdef0123";
  const tokens = ["outdated", rootToken];
  const { promise: reported, resolve: onError } = Promise.withResolvers<Error>();
  await using kv = await RaftKV.open({
    directory: ":memory:",
    rootToken,
    token: () => tokens.shift()!,
    onError,
  });
  await kv.put("a", 1);
  const waiting = kv.register("a", 2).catch(() => {});
  assertStringIncludes((await reported).message, 'Cannot register "a"');
  await kv.close();
  await waiting;
});

/** Returns a client of a fake node that accepts only the token `good`. */
function guarded(options: Options) {
  const network = new FakeNetwork(1);
  const { time: timers, cluster } = network;
  const fetch = (url: string, init: RequestInit) =>
    url.endsWith("/health") || new Headers(init.headers).get("authorization") === "Bearer good"
      ? network.fetch(url, init)
      : Promise.resolve(failure("unauthenticated"));
  const way = { endpoints: cluster.urls, discover: false, timers, fetch, fetchOnce: fetch };
  return { time: timers, cluster, kv: connect({ ...way, ...options }) };
}

Deno.test("concurrent unauthenticated errors share one call of the token function, and successes cause no call", async () => {
  let calls = 0;
  const { time, kv } = guarded({ token: () => ++calls === 1 ? "old" : "good" });
  assertEquals(calls, 0);
  await time.run(Promise.all(Array.from({ length: 50 }, () => kv.get("a"))));
  await time.run(kv.put("a", 1));
  assertEquals(calls, 2);
});

Deno.test("a request fails as unauthenticated if the token function provides no valid token", async () => {
  let calls = 0;
  const sources = [
    [() => "old", 2, ""],
    [() => `fresh${calls}`, 3, ""],
    [() => Promise.reject(new Error("No such file")), 2, "No such file"],
    [() => "two words", 2, "contains spaces"],
  ] as const;
  for (const [source, expected, reason] of sources) {
    for (const call of ["put", "watch"]) {
      calls = 0;
      const { time, kv } = guarded({ token: () => (calls++, source()) });
      const work: Promise<unknown> = call === "put" ? kv.put("a", 1) : kv.watch().next();
      const { code, outcome } = await assertRejects(() => time.run(work), KvError, reason);
      assertEquals([code, outcome, calls], ["unauthenticated", "not_applied", expected]);
    }
  }
});

Deno.test("a write rejected as unauthenticated after a lost response has an unknown outcome", async () => {
  const { time, cluster, kv } = guarded({ token: () => "good" });
  const faults = ["lose_reply", failure("unauthenticated")] as const;
  let writes = 0;
  cluster.fault = ({ method }) => method === "PUT" ? faults[writes++] ?? null : null;
  const { code, outcome } = await assertRejects(() => time.run(kv.put("a", 1)), KvError);
  assertEquals([code, outcome], ["unauthenticated", "unknown"]);
});

Deno.test("persistent unauthenticated errors call the token function at most four times a second", async () => {
  let calls = 0;
  const { time, kv } = guarded({ token: () => (calls++, "old") });
  for (let request = 0; request < 20; request++) await time.run(kv.get("a").catch(() => {}));
  assert(calls <= 2 + time.nowMs() / 250, `${calls} calls`);
});

Deno.test("a request times out as not_applied if the token function never resolves", async () => {
  const { time, kv } = guarded({ token: () => new Promise(() => {}) });
  const error = await assertRejects(() => time.run(kv.put("a", 1)), KvError, "has not returned");
  assertEquals([error.code, error.outcome], ["timeout", "not_applied"]);
});

Deno.test("the client calls the token function again if one call never resolves", async () => {
  let calls = 0;
  const { time, kv } = guarded({ token: () => ++calls === 1 ? new Promise(() => {}) : "good" });
  await time.run(kv.put("a", 1, { timeoutMs: Infinity }));
  assertEquals(calls, 2);
});
