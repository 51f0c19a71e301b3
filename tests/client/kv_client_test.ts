import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import {
  connect,
  type Json,
  type KeyValueJson,
  KvError,
  type ListOptions,
  put,
  under,
  when,
} from "@raftkv/client";
import { FakeCluster } from "../support/client/fake_cluster.ts";
import { VirtualTime } from "../support/client/virtual_time.ts";

/** Runs a test with real sockets. */
async function served(work: (cluster: FakeCluster) => Promise<void>): Promise<void> {
  const cluster = new FakeCluster();
  const stop = cluster.listen();
  try {
    await work(cluster);
  } finally {
    await stop();
  }
}

Deno.test("an unknown error code is retried if the response marks it as retryable", async () => {
  const cluster = new FakeCluster();
  const error = {
    code: "of_tomorrow",
    message: "Not yet",
    retryable: true,
    outcome: "not_applied",
  };
  let failures = 0;
  cluster.fault = ({ path }) =>
    path === "/v1/kv/key" && failures++ === 0 ? Response.json({ error }, { status: 503 }) : null;
  await using kv = connect({ endpoints: cluster.urls, fetch: cluster.fetch, discover: false });
  assertEquals(await kv.get("key"), null);
  assertEquals(failures, 2);
});

Deno.test("put, get and delete work against an HTTP server", () =>
  served(async (cluster) => {
    await using kv = connect({ endpoints: cluster.urls });
    const written = await kv.put("db.host", "postgres.internal");
    assertEquals(written.version, 1);
    const read = await kv.get("db.host");
    assertEquals(read?.value, "postgres.internal");
    assertEquals(read?.modRevision, written.modRevision);
    assertEquals((await kv.delete("db.host")).deleted, 1);
    assertEquals((await kv.delete("db.host")).deleted, 0);
    assertEquals(await kv.get("db.host"), null);
  }));

Deno.test("any text can be a key and any JSON a value", () =>
  served(async (cluster) => {
    await using kv = connect({ endpoints: cluster.urls });
    const keys = ["a/b", "a%2Fb", "ü ñ ☃", "?x=1&y#z", "...", " "];
    const values = [null, 0, false, "", { deep: [1, { text: "☃" }] }, ["x"]];
    for (const [index, key] of keys.entries()) await kv.put(key, values[index] ?? null);
    assertEquals([...cluster.store.keys()], keys);
    for (const [index, key] of keys.entries()) {
      assertEquals((await kv.get(key))?.value, values[index]);
    }
  }));

Deno.test("an empty key or one with a lone surrogate is rejected before any request is sent", async () => {
  const cluster = new FakeCluster();
  await using kv = connect({ endpoints: cluster.urls, fetch: cluster.fetch });
  for (const key of ["", "\ud800"]) {
    const error = await assertRejects(() => kv.put(key, 1), KvError);
    assertEquals([error.code, error.outcome, error.retryable], [
      "invalid_key",
      "not_applied",
      false,
    ]);
    await assertRejects(() => kv.get(key), KvError);
    await assertRejects(() => kv.delete(key), KvError);
  }
  assertEquals(cluster.arrivals, []);
});

Deno.test("a value that JSON cannot express is a TypeError, and nothing is sent", async () => {
  const cluster = new FakeCluster();
  await using kv = connect({ endpoints: cluster.urls, fetch: cluster.fetch });
  const circle: { self?: unknown } = {};
  circle.self = circle;
  // @ts-expect-error: what the type forbids, JavaScript callers do.
  await assertRejects(() => kv.put("circle", circle), TypeError);
  await assertRejects(() => kv.put("a", Promise.resolve(1) as unknown as number), TypeError);
  const values = [NaN, -Infinity, new Map([[1, 2]]), new Set(), new ArrayBuffer(2), 1n];
  for (const value of [undefined, ...values, ...values.map((each) => ({ deep: [each] }))]) {
    const given = value as number;
    await assertRejects(() => kv.put("a", given), TypeError);
    await assertRejects(() => kv.update("a", () => given), TypeError);
    assertThrows(() => put("a", given), TypeError);
    assertThrows(() => when("a").value("=", given), TypeError);
  }
  assertEquals(cluster.applied, []);
});

Deno.test("put stores dates and undefined as JSON.stringify does", async () => {
  const cluster = new FakeCluster();
  await using kv = connect({ endpoints: cluster.urls, fetch: cluster.fetch });
  const value: unknown = { at: new Date(0), left: undefined, list: [undefined, null], none: {} };
  await kv.put("a", value as Json);
  const stored = { at: "1970-01-01T00:00:00.000Z", list: [null, null], none: {} };
  assertEquals(cluster.store.get("a")?.value, stored);
});

interface User {
  readonly name: string;
  readonly friends?: readonly User[];
}

Deno.test("put, update and conditions accept a value whose TypeScript type is an interface", async () => {
  const cluster = new FakeCluster();
  await using kv = connect({ endpoints: cluster.urls, fetch: cluster.fetch });
  const user: User = { name: "Ada", friends: [{ name: "Bob" }] };
  await kv.put("a", user);
  await kv.update("a", () => [user]);
  assertEquals((await kv.get<readonly User[]>("a"))?.value, [user]);
  assertEquals(put("a", user).json, { put: { key: "a", value: user, prevKv: undefined } });
  assertEquals(when("a").value("=", user).json["value"], user);
});

Deno.test("an undefined or malformed condition, prefix or lease is a TypeError, and nothing is sent", async () => {
  const cluster = new FakeCluster();
  await using kv = connect({ endpoints: cluster.urls, fetch: cluster.fetch });
  const entries = new Map<string, KeyValueJson>();
  const forgotten = [entries.get("a"), {}, 7, "7"] as unknown as null[];
  for (const ifUnchanged of forgotten) {
    await assertRejects(() => kv.put("a", 1, { ifUnchanged }), TypeError);
    await assertRejects(() => kv.delete("a", { ifUnchanged }), TypeError);
    assertThrows(() => when("a").isUnchanged(ifUnchanged), TypeError);
  }
  const unset = [undefined, null, ""] as unknown as string[];
  for (const prefix of unset) assertThrows(() => under(prefix), TypeError);
  assertEquals(under("a/"), { prefix: "a/" });
  const lease = {} as { id: string };
  await assertRejects(() => kv.put("a", 1, { lease }), TypeError, "no id");
  assertEquals(cluster.arrivals, []);
});

Deno.test("put stores the value as of the call, even if the object is mutated afterwards", async () => {
  const cluster = new FakeCluster();
  await using kv = connect({ endpoints: cluster.urls, fetch: cluster.fetch });
  const value = { count: 1 };
  const writing = kv.put("a", value);
  value.count = 2;
  await writing;
  assertEquals(cluster.store.get("a")?.value, { count: 1 });
});

Deno.test("list iterates over all pages, and listPage fetches one page by cursor", () =>
  served(async (cluster) => {
    await using kv = connect({ endpoints: cluster.urls });
    const keys = ["a/1", "a/2", "a/3", "a/4", "a/5", "b/1"];
    for (const key of keys) await kv.put(key, key);
    const found: KeyValueJson[] = await Array.fromAsync(kv.list({ prefix: "a/" }));
    assertEquals(found.map((each) => each.key), keys.slice(0, 5));
    const page = await kv.listPage({ limit: 4 });
    assertEquals(page.items.length, 4);
    const rest = await kv.listPage({ limit: 4, cursor: page.cursor ?? "" });
    assertEquals([rest.items.map((each) => each.key), rest.cursor], [["a/5", "b/1"], null]);
  }));

Deno.test("list stops after maxItems entries, whatever the page size", async () => {
  const cluster = new FakeCluster();
  await using kv = connect({ endpoints: cluster.urls, fetch: cluster.fetch, discover: false });
  for (const key of ["a", "b", "c", "d", "e"]) await kv.put(key, key);
  const listed = async (options: ListOptions) =>
    (await Array.fromAsync(kv.list(options))).map(({ key }) => key).join("");
  cluster.arrivals.length = 0;
  assertEquals(await listed({ maxItems: 3 }), "abc");
  assertEquals(cluster.arrivals.length, 1, "no more is fetched than is wanted");
  assertEquals(await listed({ maxItems: 3, pageSize: 2 }), "abc");
  assertEquals(await listed({ maxItems: 0 }), "");
  assertEquals(await listed({ maxItems: 9 }), "abcde");
  await assertRejects(() => listed({ maxItems: NaN }), RangeError);
  assertEquals((await kv.listPage({ pageSize: 4 })).items.length, 4);
});

Deno.test("a timeoutMs of NaN is a RangeError, and nothing is sent", async () => {
  const cluster = new FakeCluster();
  const options = { endpoints: cluster.urls, fetch: cluster.fetch };
  assertThrows(() => connect({ ...options, timeoutMs: NaN }), RangeError, "timeoutMs is NaN");
  await using kv = connect(options);
  await assertRejects(() => kv.get("a", { timeoutMs: NaN }), RangeError);
  await assertRejects(() => kv.update("a", () => 1, { timeoutMs: NaN }), RangeError);
  await assertRejects(() => kv.lock("a", { timeoutMs: NaN }), RangeError);
  assertEquals(cluster.arrivals, []);
});

Deno.test("breaking out of a list loop fetches no further page", async () => {
  const cluster = new FakeCluster();
  await using kv = connect({ endpoints: cluster.urls, fetch: cluster.fetch, discover: false });
  for (const key of ["a", "b", "c", "d"]) await kv.put(key, key);
  cluster.arrivals.length = 0;
  for await (const _ of kv.list()) break;
  assertEquals(cluster.arrivals.length, 1);
});

Deno.test("status, leader and health return what the node reports", () =>
  served(async (cluster) => {
    await using kv = connect({ endpoints: cluster.urls, random: () => 0 });
    const status = await kv.status();
    assertEquals([status.nodeId, status.leaderId, status.nodes.length], ["n1", "n1", 3]);
    assertEquals(await kv.leader(), { id: "n1", url: cluster.urls[0] ?? "", term: 3 });
    assertEquals((await kv.health()).status, "ok");
    cluster.unreachable.add("n1");
    const health = await kv.health();
    assertEquals([health.status, health.reason], ["unavailable", "No leader for 5 s"]);
  }));

Deno.test("get sends its consistency and a server timeout as query parameters", async () => {
  const cluster = new FakeCluster();
  const time = new VirtualTime();
  const { fetch, urls: [endpoint = ""] } = cluster;
  await using kv = connect({ endpoints: [endpoint], fetch, timers: time, discover: false });
  await kv.get("x", { consistency: "stale", timeoutMs: 6_000 });
  const query = cluster.arrivals.at(-1)?.query;
  assertEquals([query?.get("consistency"), query?.get("timeout")], ["stale", "5400ms"]);
  await kv.get("x", { timeoutMs: 3_600_000 });
  assertEquals(cluster.arrivals.at(-1)?.query.get("timeout"), "60000ms", "the server's own limit");
});

Deno.test("a malformed response to put fails as unrecognized: outcome unknown for 200, not_applied for 403", async () => {
  const cluster = new FakeCluster();
  const { fetch, urls: endpoints } = cluster;
  await using kv = connect({ endpoints, fetch, fetchOnce: fetch, discover: false });
  cluster.fault = ({ method }) => method === "PUT" ? Response.json({ hello: "world" }) : null;
  const error = await assertRejects(() => kv.put("x", 1), KvError);
  assertEquals([error.code, error.outcome], ["unrecognized", "unknown"]);
  cluster.fault = () => new Response("<h1>Forbidden</h1>", { status: 403 });
  const forbidden = await assertRejects(() => kv.put("x", 1), KvError);
  assertEquals([forbidden.code, forbidden.outcome], ["unrecognized", "not_applied"]);
});

Deno.test("connect refuses true for webSocket, which takes a function or false", () => {
  const options = { endpoints: ["http://127.0.0.1:1"], webSocket: true as never };
  assertThrows(() => connect(options), TypeError, "Cannot use webSocket");
});
