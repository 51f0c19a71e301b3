import { assert, assertEquals, assertRejects } from "@std/assert";
import { connect, KvError, type SocketLike, type WatchEvent } from "@raftkv/client";
import { FakeCluster } from "../../support/client/fake_cluster.ts";
import { VirtualTime } from "../../support/client/virtual_time.ts";
import { heavy } from "../../support/heavy.ts";

type Message = Record<string, unknown>;

/** A fake WebSocket: the test decides what the node sends. */
class FakeSocket implements SocketLike {
  readonly frames: string[] = [];
  readonly #listeners = new Map<string, ((event: { data: unknown }) => void)[]>();
  readonly #onFrame: (socket: FakeSocket, messages: readonly Message[]) => void;

  constructor(onFrame: (socket: FakeSocket, messages: readonly Message[]) => void) {
    this.#onFrame = onFrame;
    queueMicrotask(() => this.say({ type: "hello", nodeId: "n1", leaderId: "n1" }));
  }

  send(text: string): void {
    this.frames.push(text);
    const parsed = JSON.parse(text);
    this.#onFrame(this, Array.isArray(parsed) ? parsed : [parsed]);
  }

  say(message: unknown): void {
    this.#emit("message", { data: JSON.stringify(message) });
  }

  close(): void {
    queueMicrotask(() => this.#emit("close", { data: null }));
  }

  addEventListener(type: string, listener: (event: { data: unknown }) => void): void {
    this.#listeners.set(type, [...this.#listeners.get(type) ?? [], listener]);
  }

  #emit(type: string, event: { data: unknown }): void {
    for (const listener of this.#listeners.get(type) ?? []) listener(event);
  }
}

/** Returns a client with fake sockets. */
function clientOf(onFrame: (socket: FakeSocket, messages: readonly Message[]) => void) {
  const sockets: FakeSocket[] = [];
  const kv = connect({
    endpoints: ["http://n1.test"],
    discover: false,
    timeoutMs: 200,
    fetch: healthy,
    webSocket: () => {
      const socket = new FakeSocket(onFrame);
      sockets.push(socket);
      return socket;
    },
  });
  return { kv, sockets };
}

const ANSWER = { createRevision: 2, modRevision: 2, version: 1, revision: 2 };

Deno.test("requests made in the same tick share one frame, and responses may arrive in any order", async () => {
  const { kv, sockets } = clientOf((socket, messages) => {
    for (const { id, op, key } of messages.toReversed()) {
      socket.say({ id, result: op === "get" ? { ...ANSWER, key, value: key } : { session: "1" } });
    }
  });
  await kv.get("first");
  const found = await Promise.all(["a", "b", "c"].map((key) => kv.get(key)));
  assertEquals(found.map((each) => each?.value), ["a", "b", "c"]);
  assertEquals(sockets.length, 1);
  assertEquals(sockets[0]?.frames.length, 2);
  await kv.close();
});

Deno.test("a write whose connection breaks is resent with the same idempotency key", async () => {
  const names: unknown[] = [];
  const { kv, sockets } = clientOf((socket, messages) => {
    for (const { id, op, key, idempotencyKey } of messages) {
      if (op === "openSession") socket.say({ id, result: { session: "7", revision: 1 } });
      else if (names.push(idempotencyKey) === 1) socket.close();
      else socket.say({ id, result: { ...ANSWER, key } });
    }
  });
  await kv.put("key", 1);
  assertEquals(names, ["7/1", "7/1"]);
  assertEquals(sockets.length, 2);
  await kv.close();
});

Deno.test("a write that times out without a response has an unknown outcome", async () => {
  const { kv } = clientOf((socket, messages) => {
    for (const { id, op } of messages) {
      if (op === "openSession") socket.say({ id, result: { session: "7", revision: 1 } });
    }
  });
  const error = await assertRejects(() => kv.put("key", 1), KvError);
  assertEquals([error.code, error.outcome], ["timeout", "unknown"]);
  await kv.close();
});

Deno.test("the client falls back to HTTP if no WebSocket can be opened", async () => {
  const cluster = new FakeCluster();
  const kv = connect({
    endpoints: cluster.urls,
    fetch: cluster.fetch,
    webSocket: () => {
      const socket = new FakeSocket(() => {});
      socket.say = () => {};
      socket.close();
      return socket;
    },
  });
  await kv.put("key", 1);
  assertEquals((await kv.get("key"))?.value, 1);
  await kv.close();
});

Deno.test(
  "a slow watch consumer misses no events: the watch is cancelled and reopened to bound its queue",
  heavy,
  async () => {
    const COUNT = 5_000;
    let opened = 0;
    let canceled = 0;
    const { kv } = clientOf((socket, messages) => {
      for (const { id, op, revision } of messages) {
        if (op === "cancel") canceled += 1;
        if (op !== "watch") continue;
        opened += 1;
        const first = Number(revision);
        socket.say({ id, result: { watch: id, revision: first } });
        for (let each = first; each < first + COUNT; each++) {
          const kv = { key: "k", value: each, createRevision: 2, modRevision: each, version: 1 };
          socket.say({ watch: id, type: "events", revision: each, events: [{ type: "put", kv }] });
        }
      }
    });
    const seen: number[] = [];
    for await (const event of kv.watch({ prefix: "", revision: 10 }) as AsyncIterable<WatchEvent>) {
      seen.push(event.revision);
      if (seen.length === COUNT) break;
    }
    assertEquals(seen, Array.from({ length: COUNT }, (_, at) => 10 + at));
    assert(opened > 1 && canceled >= opened - 1, `${opened} opened, ${canceled} canceled`);
    await kv.close();
  },
);

Deno.test("a watch moves to another node when its node loses its leader", async () => {
  const opened: string[] = [];
  const kv = connect({
    endpoints: ["http://n1.test", "http://n2.test"],
    discover: false,
    random: () => 0,
    fetch: healthy,
    webSocket: (url) => {
      const isFirst = opened.push(new URL(url).hostname) === 1;
      return new FakeSocket((socket, [message]) => {
        if (message?.["op"] !== "watch") return;
        const { id: watch } = message;
        socket.say({ id: watch, result: { watch, revision: 6 } });
        if (isFirst) {
          socket.say({ type: "leader", leaderId: null });
          socket.say({ watch, type: "bookmark", revision: 5 });
        }
        // A watch that stayed would get this from the first node.
        socket.say({ watch, type: "events", revision: 6, events: [{ type: "delete", key: "a" }] });
      });
    },
  });
  const events = kv.watch({ revision: 6 });
  assertEquals((await events.next()).value?.type, "delete");
  assertEquals(opened, ["n1.test", "n2.test"]);
  await events.return();
  await kv.close();
});

/** Responds to every request over the socket. */
function servingAll(socket: FakeSocket, messages: readonly Message[]): void {
  for (const { id, op, key } of messages) {
    socket.say({
      id,
      result: op === "openSession" ? { session: "7", revision: 1 } : { ...ANSWER, key },
    });
  }
}

Deno.test("a request too large for a WebSocket frame is sent over HTTP, and the socket stays open", async () => {
  const paths: string[] = [];
  const sockets: FakeSocket[] = [];
  const kv = connect({
    endpoints: ["http://n1.test"],
    discover: false,
    fetch: (url) => {
      paths.push(new URL(url).pathname);
      return Promise.resolve(Response.json({ ...ANSWER, key: "key" }));
    },
    webSocket: () => sockets[sockets.push(new FakeSocket(servingAll)) - 1]!,
  });
  await kv.put("small", 1);
  await kv.put("key", "x".repeat(1_600_000));
  assertEquals(paths, ["/v1/kv/key"]);
  await kv.put("key", "\u20ac".repeat(530_000));
  assertEquals(paths.length, 2, "bytes count, not characters");
  assertEquals(sockets.length, 1);
  await kv.close();
});

Deno.test("requests made in the same tick are split across frames to stay within the frame size limit", async () => {
  const { kv, sockets } = clientOf(servingAll);
  await kv.put("first", 1);
  await Promise.all([1, 2, 3, 4, 5, 6].map((each) => kv.put(`${each}`, "x".repeat(300_000))));
  const frames = sockets[0]!.frames.slice(2);
  assertEquals(sockets.length, 1);
  for (const frame of frames) assert(frame.length <= 1_572_864, `${frame.length} bytes`);
  await kv.close();
});

/** A socket without events. */
const SILENT: SocketLike = { send: () => {}, close: () => {}, addEventListener: () => {} };

Deno.test("a watch falls back to HTTP if its WebSocket never opens, and its signal aborts it", async () => {
  const time = new VirtualTime();
  const asked: string[] = [];
  const giveUp = new AbortController();
  const kv = connect({
    endpoints: ["http://n1.test"],
    discover: false,
    timers: time,
    webSocket: () => SILENT,
    fetch: (url) => {
      asked.push(new URL(url).pathname);
      giveUp.abort(new DOMException("Enough", "AbortError"));
      return new Promise((_, reject) => reject(giveUp.signal.reason));
    },
  });
  const { signal } = giveUp;
  await time.run(assertRejects(() => kv.watch({ signal }).next(), DOMException, "Enough"));
  assertEquals(asked, ["/v1/watch"]);
  const early = new AbortController();
  const next = kv.watch({ signal: early.signal }).next();
  early.abort(new DOMException("Early", "AbortError"));
  await assertRejects(() => next, DOMException, "Early");
  await time.run(kv.close());
});

Deno.test("an already aborted signal rejects a request before a socket is opened", async () => {
  const time = new VirtualTime();
  let opened = 0;
  const kv = connect({
    endpoints: ["http://n1.test"],
    discover: false,
    timers: time,
    fetch: healthy,
    webSocket: () => {
      opened += 1;
      return SILENT;
    },
  });
  const signal = AbortSignal.abort(new RangeError("Enough"));
  for (const ask of [() => kv.get("a", { signal }), () => kv.put("a", 1, { signal })]) {
    await assertRejects(() => time.run<unknown>(ask()), RangeError);
  }
  await assertRejects(() => time.run(kv.lock("a", { signal })), RangeError);
  await assertRejects(() => time.run(kv.watch({ signal }).next()), RangeError);
  assertEquals([opened, time.nowMs()], [0, 0]);
  await kv.close();
});

Deno.test("close() resolves even if the WebSocket never emits a close event", async () => {
  const time = new VirtualTime();
  const kv = connect({
    endpoints: ["http://n1.test"],
    discover: false,
    timers: time,
    webSocket: () => SILENT,
    fetch: () => Promise.resolve(Response.json({ ...ANSWER, key: "k", value: 1 })),
  });
  await time.run(kv.get("k"));
  await time.run(kv.close());
  assertEquals(time.pending, 0);
});

/** Stands for `fetch`, by which a client checks its endpoints beside the sockets. */
function healthy(): Promise<Response> {
  return Promise.resolve(Response.json({ status: "ok" }));
}

Deno.test("a watch opens a new socket if nothing arrives on its current socket", async () => {
  const time = new VirtualTime();
  const sockets: FakeSocket[] = [];
  const webSocket = () => sockets[sockets.push(new FakeSocket(() => {})) - 1]!;
  const options = { endpoints: ["http://n1.test"], discover: false, fetch: healthy, webSocket };
  await using kv = connect({ ...options, timers: time });
  // Their pauses never coincide, so the socket is never idle.
  for (const key of ["a", "b"]) {
    kv.watch({ key });
    await time.pass(7_000);
  }
  await time.pass(30_000);
  assert(sockets.length > 1, `${sockets[0]?.frames}`);
});

Deno.test("a WebSocket that never opens is closed even while new requests keep arriving", async () => {
  const time = new VirtualTime();
  const cluster = new FakeCluster(1);
  const closings: number[] = [];
  const webSocket = (): SocketLike => {
    const events = new EventTarget();
    return {
      send() {},
      close() {
        closings.push(time.nowMs());
        events.dispatchEvent(new Event("close"));
      },
      addEventListener: (type: string, listener: (event: never) => void) =>
        events.addEventListener(type, listener as EventListener),
    };
  };
  const { urls: endpoints, fetch } = cluster;
  await using kv = connect({ endpoints, discover: false, timers: time, fetch, webSocket });
  const readAll = async () => {
    while (time.nowMs() < 11_000) {
      void kv.get("a").catch(() => {});
      await new Promise<void>((resolve) => time.after(200, resolve));
    }
  };
  await time.run(readAll());
  assertEquals(closings.length, 1);
});
