// Deno KV over the client's WebSocket, and its way back to HTTP.

/// <reference lib="deno.unstable" />

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { KvError, type SocketLike } from "@raftkv/client";
import { KvU64, openKv } from "@raftkv/denokv";
import { RaftKV } from "@raftkv/embed";
import { SocketConnection } from "../../../client/connection/subchannel.ts";
import { runOrThrow } from "../../../tools/run.ts";
import { compareDatabases } from "../../server/kv_connect/differential.ts";
import { CHECKOUT } from "../../support/harness/checkout.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";
import { until } from "../../support/harness/until.ts";
import { messagesOf } from "./intercepted_socket.ts";
import { heavy } from "../../support/heavy.ts";
import { denoSocketOpener } from "@raftkv/client/runtime";

const NODE = { directory: ":memory:", listen: "127.0.0.1:0", timeoutMs: 600_000 };

/** Opens a database. `edit` sees each frame of the node, and breaks the socket by returning null. */
async function clientOf(url: string, edit = (frame: string): string | null => frame) {
  const overHttp: string[] = [];
  const open = denoSocketOpener(undefined, () => ({}));
  const kv = await openKv({
    endpoints: [url],
    discover: false,
    timeoutMs: 600_000,
    // On a busy machine, too, no dial is slow and no attempt overdue.
    timers: {
      nowMs: () => 0,
      after(delayMs, ring) {
        const timer = delayMs < 500 ? setTimeout(ring, delayMs) : undefined;
        return () => clearTimeout(timer);
      },
    },
    fetch(url, init) {
      const name = /snapshot_read|atomic_write|watch/.exec(url)?.[0];
      if (name !== undefined) overHttp.push(name);
      return fetch(url, init);
    },
    webSocket(url, protocol): SocketLike {
      const socket = open(url, protocol);
      return {
        send: (text) => socket.send(text),
        close: (code) => socket.close(code),
        addEventListener(type: string, listener: (event: { readonly data: unknown }) => void) {
          socket.addEventListener(type as "message", ({ data }) => {
            const edited = typeof data === "string" ? edit(data) : data;
            if (edited === null) socket.close();
            else listener({ data: edited });
          });
        },
      };
    },
  });
  return Object.assign(kv, { overHttp });
}

Deno.test(
  "random operations over a WebSocket return the same results as Deno's built-in KV",
  heavy,
  async () => {
    await using store = await RaftKV.open(NODE);
    using reference = await Deno.openKv(":memory:");
    await using subject = await clientOf(store.node.url);
    await compareDatabases({ reference, subject }, { seed: 3, steps: 200 });
  },
);

Deno.test("queue calls and small values use the WebSocket, and large values fall back to HTTP", async () => {
  await using store = await RaftKV.open(NODE);
  await using kv = await clientOf(store.node.url);
  await using consumer = await clientOf(store.node.url);
  await kv.enqueue("job");
  assertEquals(await new Promise((resolve) => consumer.listenQueue(resolve)), "job");
  await kv.set(["small"], new Uint8Array(32_000));
  assertEquals((await kv.get<Uint8Array>(["small"])).value?.length, 32_000);
  assertEquals([kv.overHttp, consumer.overHttp], [[], []]);
  await kv.set(["large"], new Uint8Array(200_000));
  assertEquals((await kv.get<Uint8Array>(["large"])).value?.length, 200_000);
  await kv.get(["small"]);
  assertEquals(kv.overHttp, ["atomic_write", "snapshot_read", "snapshot_read"]);
});

Deno.test("a write whose response is lost with its WebSocket is retried and applied once", async () => {
  await using store = await RaftKV.open(NODE);
  let isLost = false;
  await using kv = await clientOf(store.node.url, (frame) => {
    if (isLost) return frame;
    isLost = frame.includes('"result":{"message"');
    return isLost ? null : frame;
  });
  await kv.atomic().sum(["n"], 1n).commit();
  assertEquals([isLost, (await kv.get(["n"])).value], [true, new KvU64(1n)]);
});

Deno.test("a watch continues on a new WebSocket, with the change that the old one has lost", async () => {
  await using store = await RaftKV.openKv(NODE);
  let breaks = false;
  await using kv = await clientOf(store.node.url, (frame) => {
    if (!breaks || !frame.includes('"type":"keys"')) return frame;
    breaks = false;
    return null;
  });
  const reader = kv.watch([["a"]]).getReader();
  await reader.read();
  breaks = true;
  await store.set(["a"], 1);
  assertEquals([(await reader.read()).value?.[0]?.value, breaks, kv.overHttp], [1, false, []]);
});

Deno.test("a watch over a WebSocket needs the permission to read, and ends when it loses that", async () => {
  await using store = await RaftKV.open({ ...NODE, rootToken: "r".repeat(40) });
  await store.auth.putRole("reader", { read: ["deno/default/'own'"] });
  const { token } = await store.auth.createToken("reader", { roles: ["reader"] });
  const webSocket = denoSocketOpener(undefined, () => ({}));
  await using kv = await openKv({
    endpoints: [store.node.url],
    timeoutMs: 60_000,
    token,
    webSocket,
  });
  const [own, other] = ["own", "other"].map((name) => kv.watch([[name]]).getReader());
  assertEquals((await assertRejects(() => other!.read(), KvError)).code, "permission_denied");
  await own!.read();
  await store.auth.putRole("reader", { read: [] });
  await store.put("deno/default/'own'", "secret");
  assertEquals((await assertRejects(() => own!.read(), KvError)).code, "permission_denied");
});

Deno.test("a watch that is still opening when its socket's token changes gets its response before its end", async () => {
  await using store = await RaftKV.open({ ...NODE, rootToken: "r".repeat(40) });
  const socket = denoSocketOpener(undefined, () => ({}))(
    `${store.node.url.replace("http", "ws")}/v1/ws`,
    "raftkv.v1",
  );
  const seen: string[] = [];
  socket.addEventListener("message", ({ data }) => {
    for (const { id, watch, type } of typeof data === "string" ? messagesOf(data) : []) {
      if (id === 2 || watch === 2) seen.push(`${type ?? "response"}`);
    }
  });
  await new Promise<void>((resolve) => socket.addEventListener("open", () => resolve()));
  socket.send(JSON.stringify([
    { id: 1, op: "authenticate", token: "r".repeat(40) },
    { id: 2, op: "watchKeys", database: "default", message: "" },
    { id: 3, op: "authenticate", token: "s".repeat(40) },
  ]));
  await until("both messages", () => seen.length === 2);
  socket.close();
  assertEquals(seen, ["response", "ended"]);
});

Deno.test("a retired socket also ends the request of a watch that is still opening", () => {
  const connection = new SocketConnection("http://node.test", {
    open: () => ({ send() {}, close() {}, addEventListener() {} }),
    timers: new VirtualTime(),
    onAnnounced() {},
    onPart() {},
    onChange() {},
  });
  const ended: string[] = [];
  const id = connection.socket.request({ op: "watchKeys" }, () => ended.push("request"))!;
  connection.socket.follow(id, () => ended.push("watch"));
  connection.retire();
  assertEquals(ended, ["request", "watch"]);
});

Deno.test("a node says in its hello that the WebSocket takes Deno KV's calls", async () => {
  await using store = await RaftKV.open(NODE);
  const frames: string[] = [];
  await using kv = await clientOf(store.node.url, (frame) => {
    frames.push(frame);
    return frame;
  });
  await kv.get(["a"]);
  assertMatch(frames[0]!, /"type":"hello".*"denoKv":true/);
});

Deno.test("reads and writes over a WebSocket are subject to the token's permissions", async () => {
  await using store = await RaftKV.open({ ...NODE, rootToken: "r".repeat(40) });
  await store.auth.putRole("reader", { read: ["deno/a/"] });
  const { token } = await store.auth.createToken("reader", { roles: ["reader"] });
  const webSocket = denoSocketOpener(undefined, () => ({}));
  const options = { endpoints: [store.node.url], timeoutMs: 60_000, token, webSocket };
  await using own = await openKv({ ...options, database: "a" });
  await using other = await openKv({ ...options, database: "b" });
  assertEquals((await own.get(["k"])).value, null);
  for (const call of [() => own.set(["k"], 1), () => other.get(["k"])]) {
    assertEquals((await assertRejects(call, KvError)).code, "permission_denied");
  }
});

Deno.test(
  "openKv uses a WebSocket by default, and switches to HTTP once fetch is mocked",
  heavy,
  async () => {
    await using store = await RaftKV.open(NODE);
    const script = `import { openKv } from "@raftkv/denokv";
    const kv = await openKv({ endpoints: ["${store.node.url}"], timeoutMs: 60_000 });
    const metrics = async () => await (await fetch("${store.node.url}/metrics")).text();
    const endMs = Date.now() + 60_000;
    do await kv.set(["a"], 1); while (!(await metrics()).includes("atomicWrite") && Date.now() < endMs);
    globalThis.fetch = async () => new Response("", { status: 400 });
    console.log(Date.now() < endMs, await kv.set(["a"], 2).catch(() => "mocked"));`;
    const args = ["eval", "--quiet", "--config", `${CHECKOUT}deno.json`, script];
    const printed = await runOrThrow(Deno.execPath(), args);
    assertEquals(printed.match(/true|mocked/g), ["true", "mocked"]);
  },
);
