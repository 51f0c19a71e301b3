import { assert, assertEquals } from "@std/assert";
import { FRAME_BYTES_MAX, PEER_PATH, type PeerSocket } from "@raftkv/transport";
import { listen } from "../../../server/listener/listener.ts";
import {
  type Listener,
  LISTENER_LIMITS,
  type ListenerLimits,
  type ListenerOptions,
} from "../../../server/listener/options.ts";
import { failureResponse } from "../../../server/listener/message.ts";
import { until } from "../../support/harness/until.ts";
import {
  head,
  ok,
  rawConnect,
  rawExchange,
  readAnswer,
  writeAll,
} from "../../support/harness/protocols/raw_http.ts";
import { systemHost } from "../../../server/host/system_host.ts";

function open(
  limits: Partial<ListenerLimits>,
  onPeerSocket: (socket: PeerSocket) => void = () => {},
): Listener {
  return listen({
    ...OPTIONS,
    onPeerSocket,
    limits: { ...LISTENER_LIMITS, ...limits },
  });
}

const OPTIONS: ListenerOptions = {
  host: systemHost,
  address: { host: "127.0.0.1", port: 0 },
  handle: ({ body, failure }) => failure === null ? ok(body.slice()) : failureResponse(failure),
  onPeerSocket: () => {},
  onClientSocket: () => {},
  limits: LISTENER_LIMITS,
};

const bytesOf = (text: string) => new TextEncoder().encode(text);

Deno.test("a connection is closed when its request headers do not complete within the timeout", async () => {
  const listener = open({ headersMsMax: 50 });
  using connection = await rawConnect(listener.port);
  await writeAll(connection, bytesOf("GET / HTTP/1.1\r\nHost: x\r\nX-Slow:"));
  const { status } = await readAnswer(connection);
  assert(status === 408 || status === 0, `${status}`);
  await listener.close();
});

Deno.test("a connection is closed when its request body does not complete within the timeout", async () => {
  const listener = open({ headersMsMax: 50, requestMsMax: 100 });
  using connection = await rawConnect(listener.port);
  await writeAll(connection, bytesOf("PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nabc"));
  const { status } = await readAnswer(connection);
  assert(status === 408 || status === 0, `${status}`);
  await listener.close();
});

for (const kind of ["whole", "streamed"] as const) {
  Deno.test(`a client that never reads a large ${kind} response body is disconnected after the timeout`, async () => {
    const body = new Uint8Array(64 * 1_048_576);
    const asked = Promise.withResolvers<void>();
    const listener = listen({
      ...OPTIONS,
      limits: { ...LISTENER_LIMITS, answerMsMax: 100, closeMsMax: 600_000 },
      handle: () => {
        asked.resolve();
        return ok(kind === "whole" ? body : ReadableStream.from([body, body]));
      },
    });
    using connection = await rawConnect(listener.port);
    await writeAll(connection, bytesOf("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
    await asked.promise;
    let isClosed = false;
    void listener.close().then(() => isClosed = true);
    await until("the listener to be rid of its client", () => isClosed);
  });
}

Deno.test("a streamed response is cancelled when its client disconnects", async () => {
  const cancelled = Promise.withResolvers<void>();
  const body = new ReadableStream<Uint8Array>({
    start: (controller) => controller.enqueue(new Uint8Array(10)),
    cancel: () => cancelled.resolve(),
  });
  const listener = listen({ ...OPTIONS, handle: () => ok(body) });
  const connection = await rawConnect(listener.port);
  await writeAll(connection, bytesOf("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
  await connection.read(new Uint8Array(1_024));
  connection.close();
  await cancelled.promise;
  await listener.close();
});

Deno.test("a keep-alive connection is closed after the idle timeout", async () => {
  const listener = open({ idleMsMax: 50 });
  using connection = await rawConnect(listener.port);
  await writeAll(connection, bytesOf("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
  assertEquals((await readAnswer(connection)).status, 200);
  await listener.close();
});

Deno.test("request headers over the size limit get 431", async () => {
  const listener = open({ headerBytesMax: 16_384 });
  const request = (size: number) => head("GET /", [`X-Padding: ${"x".repeat(size)}`]);
  assertEquals((await rawExchange(listener.port, request(15_000))).status, 200);
  assertEquals((await rawExchange(listener.port, request(17_000))).status, 431);
  await listener.close();
});

Deno.test("at the connection limit, a new connection evicts an idle one, or is dropped if all are busy", async () => {
  let slow = 0;
  const release = Promise.withResolvers<void>();
  const listener = listen({
    ...OPTIONS,
    limits: { ...LISTENER_LIMITS, connectionsMax: 2 },
    handle: async ({ path }) => {
      if (path === "/") return ok("");
      slow++;
      await release.promise;
      return ok("");
    },
  });
  using busy = await rawConnect(listener.port);
  await writeAll(busy, bytesOf("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n"));
  await until("the request to arrive", () => slow === 1);
  using idle = await rawConnect(listener.port);
  await writeAll(idle, bytesOf("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
  assert((await idle.read(new Uint8Array(1_024)) ?? 0) > 0);
  assertEquals((await rawExchange(listener.port, head("GET /"))).status, 200);
  assertEquals(await idle.read(new Uint8Array(1)), null);
  using other = await rawConnect(listener.port);
  await writeAll(other, bytesOf("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n"));
  await until("the other request to arrive", () => slow === 2);
  assertEquals((await rawExchange(listener.port, head("GET /"))).status, 0);
  release.resolve();
  assert((await busy.read(new Uint8Array(1_024)) ?? 0) > 0);
  await listener.close();
});

Deno.test("a peer's WebSocket frame over the size limit closes the socket and is not delivered", async () => {
  const received: number[] = [];
  const gone = Promise.withResolvers<string>();
  const listener = open({}, (peer) =>
    peer.listen({
      onOpen: () => {},
      onMessage: (bytes) => received.push(bytes.length),
      onClose: gone.resolve,
    }));
  const socket = new WebSocket(`ws://127.0.0.1:${listener.port}${PEER_PATH}`);
  await new Promise((resolve) => socket.onopen = resolve);
  const closed = new Promise((resolve) => socket.onclose = resolve);
  socket.send(new Uint8Array(FRAME_BYTES_MAX));
  socket.send(new Uint8Array(FRAME_BYTES_MAX + 1));
  await gone.promise;
  await closed;
  assertEquals(received, [FRAME_BYTES_MAX]);
  await listener.close();
});

Deno.test("the listener keeps serving after clients disconnect during a WebSocket upgrade", async () => {
  const listener = open({});
  for (let i = 0; i < 5; i++) {
    const connection = await rawConnect(listener.port);
    await writeAll(
      connection,
      bytesOf(
        "GET /nowhere HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n",
      ),
    );
    connection.close();
  }
  assertEquals((await rawExchange(listener.port, head("GET /"))).status, 200);
  await listener.close();
});
