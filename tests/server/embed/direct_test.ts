// The calls of a program at its own node, beside the same calls over HTTP.

import { assert, assertEquals, assertRejects } from "@std/assert";
import { connect, type Kv, KvError } from "@raftkv/client";
import { RaftKV } from "@raftkv/embed";
import type { NodeEvent } from "@raftkv/server";
import { EMBEDDED_BUSY_MS_MAX, EventLoopYielder } from "../../../server/flow/event_loop_yielder.ts";

const PATIENT = { timeoutMs: 60_000 };

Deno.test("embedded get and put bypass HTTP and copy values, so mutating a buffer does not affect the store", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT });
  await using database = await RaftKV.openKv({ directory: ":memory:", ...PATIENT });
  const paths: string[] = [];
  for (const { node } of [kv, database]) {
    const fetch = node.fetch.bind(node);
    node.fetch = (request) => {
      paths.push(new URL(request.url).pathname);
      return fetch(request);
    };
  }
  const bytes = Uint8Array.of(1);
  const writes = [kv.put("a", bytes), database.set(["a"], bytes)];
  bytes.fill(2);
  await Promise.all(writes);
  for (let round = 0; round < 2; round++) {
    const read = [(await kv.get("a"))!.bytes, (await database.get<Uint8Array>(["a"])).value!];
    assertEquals(read, [Uint8Array.of(1), Uint8Array.of(1)]);
    for (const each of read) each.fill(3);
  }
  assertEquals(paths.filter((path) => path !== "/health"), []);
});

const CALLS: readonly ((kv: Kv) => Promise<unknown>)[] = [
  (kv) => kv.put("a", { n: 1 }, { requestId: "first" }),
  (kv) => kv.put("a", 2, { ifUnchanged: null }),
  (kv) => kv.put("a", 2, { ttl: 0.5 }),
  (kv) => kv.put("a", 2, { lease: 7n as never }),
  (kv) => kv.put("large", "\n".repeat(500_000)),
  (kv) => kv.put("larger", "x".repeat(1_100_000)),
  (kv) => kv.put("longer", "\u0001".repeat(300_000)),
  (kv) => kv.put("half", "\ud83d"),
  (kv) => kv.put("bytes", Uint8Array.of(1, 255)),
  (kv) => kv.get("large"),
  (kv) => kv.get("half"),
  (kv) => kv.get("none"),
  (kv) => kv.get("a", { revision: 999 }),
  (kv) => kv.increment("a"),
  (kv) => kv.listPage({ prefix: "" }),
  (kv) => kv.listPage({ start: 0 as never, end: "b" }),
  (kv) => kv.delete("a"),
];

Deno.test("direct embedded calls give the same results, errors and request logs as the same calls over HTTP", async () => {
  const run = async (way: "direct" | "HTTP") => {
    const seen: unknown[] = [];
    const onEvent = (event: NodeEvent) => {
      if (event.kind !== "request" || !event.route.startsWith("/v1/kv")) return;
      seen.push([
        event.method,
        event.route,
        event.status,
        event.revision,
        event.requestId === "first",
      ]);
    };
    await using own = await RaftKV.open({
      directory: ":memory:",
      ...PATIENT,
      onEvent,
      settings: { "log-level": "debug" },
    });
    const fetch = (url: string, init: RequestInit) => own.node.fetch(new Request(url, init));
    const endpoints = [own.node.url];
    await using http = connect({ ...PATIENT, endpoints, discover: false, fetch, fetchOnce: fetch });
    for (const call of CALLS) {
      const ended = call(way === "direct" ? own : http);
      seen.push(await ended.catch(({ code, outcome, message }) => [code, outcome, message]));
    }
    assert(seen.length > CALLS.length);
    return seen;
  };
  assertEquals(await run("direct"), await run("HTTP"));
});

Deno.test("an embedded client is limited to its token's permissions and fails once the token is revoked", async () => {
  const rootToken = "r".repeat(40);
  let token = "none yet";
  await using kv = await RaftKV.open({
    directory: ":memory:",
    ...PATIENT,
    rootToken,
    token: () => token,
  });
  const fetch = (url: string, init: RequestInit) => kv.node.fetch(new Request(url, init));
  await using root = connect({ ...PATIENT, endpoints: [kv.node.url], fetch, token: rootToken });
  await root.auth.putRole("reader", { read: ["a"] });
  ({ token } = await root.auth.createToken("app", { roles: ["reader"] }));
  assertEquals(await kv.get("a"), null);
  assertEquals((await assertRejects(() => kv.put("a", 1), KvError)).code, "permission_denied");
  await root.auth.revokeToken("app");
  assertEquals((await assertRejects(() => kv.get("a"), KvError)).code, "unauthenticated");
});

Deno.test("a busy loop of embedded reads does not starve requests on the node's port", async () => {
  await using kv = await RaftKV.open({ directory: ":memory:", ...PATIENT, listen: "127.0.0.1:0" });
  await using other = connect({ ...PATIENT, endpoints: [kv.node.url] });
  const writing = other.put("a", 1);
  while (await kv.get("a", { consistency: "stale" }) === null);
  assertEquals((await writing).version, 1);
});

Deno.test("EventLoopYielder pauses a caller only if it has stayed busy without yielding to the event loop", async () => {
  let nowMs = 0;
  const later: (() => void)[] = [];
  const queue = (callback: () => void) => void later.push(callback);
  const breaks = new EventLoopYielder({
    nowMs: () => nowMs,
    afterMicrotasks: queue,
    afterTurn: queue,
  });
  const waits = [true, true, false].map((hasYielded) => {
    if (hasYielded) later.splice(0).forEach((callback) => callback());
    nowMs += EMBEDDED_BUSY_MS_MAX;
    breaks.onBegin();
    breaks.onEnd();
    return breaks.pending !== null;
  });
  assertEquals(waits, [false, false, true]);
  // Other work fills the first turn, which ends the break.
  nowMs += EMBEDDED_BUSY_MS_MAX;
  later.splice(0).forEach((callback) => callback());
  await breaks.pending;
  assertEquals(breaks.pending, null);
});
