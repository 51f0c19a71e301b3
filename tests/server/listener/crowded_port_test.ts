// What gets through a port that is full, or that has more requests than it can begin.

import { assertEquals, assertGreaterOrEqual, assertLessOrEqual } from "@std/assert";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import { PEER_PATH } from "@raftkv/transport";
import { Credentials } from "../../../server/auth/credentials.ts";
import { HANDSHAKE_COST, UNQUEUED_COST_PER_POLL_MAX } from "../../../server/flow/limits.ts";
import { Admission } from "../../../server/flow/mod.ts";
import type { IncomingConnection, Resources } from "../../../server/host/host.ts";
import { systemHost } from "../../../server/host/system_host.ts";
import { WEBSOCKET_PATH } from "../../../server/listener/client_socket.ts";
import { RequestQueue } from "../../../server/listener/http2/request_queue.ts";
import type { Http2Stream } from "../../../server/listener/http2/stream.ts";
import { listen } from "../../../server/listener/listener.ts";
import { FileDescriptorGuard } from "../../../server/listener/open_files.ts";
import { LISTENER_LIMITS, type ListenerOptions } from "../../../server/listener/options.ts";
import {
  ConnectionReserve,
  RESERVE_CONNECTIONS_MAX,
} from "../../../server/listener/port_reserve.ts";
import { TlsServer } from "../../../server/listener/tls_server.ts";
import { HANDSHAKE_RECORD_TYPE } from "../../../server/listener/tls_stream.ts";
import { Scheduler } from "../../../server/scheduler.ts";
import { loadSignatureLibraries } from "../../../transport/tls/signature.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import {
  head,
  ok,
  rawConnect,
  rawExchange,
  readAnswer,
  writeAll,
} from "../../support/harness/protocols/raw_http.ts";
import { until } from "../../support/harness/until.ts";
import { ManualClock } from "../../support/host.ts";
import {
  CANCEL,
  END_HEADERS,
  END_STREAM,
  fieldsOf,
  frame,
  HEADERS,
  PREFACE,
  RST_STREAM,
} from "./raw_http2.ts";

const bytesOf = (text: string) => new TextEncoder().encode(text);

/** Opens a port whose requests for `/slow` last until it is closed. */
function serve(options: Partial<ListenerOptions> = {}) {
  const release = Promise.withResolvers<void>();
  const seen = { paths: [] as string[], peers: 0, messages: 0 };
  const listener = listen({
    host: systemHost,
    address: { host: "127.0.0.1", port: 0 },
    limits: LISTENER_LIMITS,
    handle: async ({ path }) => {
      seen.paths.push(path);
      if (path === "/slow") await release.promise;
      return ok(path);
    },
    onClientSocket: (socket) => socket.listen({ onOpen() {}, onMessage() {}, onClose() {} }),
    onPeerSocket: (socket) => {
      seen.peers++;
      socket.listen({ onOpen() {}, onMessage: () => seen.messages++, onClose: () => seen.peers-- });
    },
    ...options,
  });
  const clients = new DisposableStack();
  return {
    listener,
    seen,
    clients,
    release: release.resolve,
    async [Symbol.asyncDispose]() {
      release.resolve();
      clients.dispose();
      await listener.close();
    },
  };
}

/** Opens a port whose only connection serves a request. */
async function serveFull(options: Partial<ListenerOptions> = {}) {
  const port = serve({ ...options, limits: { ...LISTENER_LIMITS, connectionsMax: 1 } });
  const busy = port.clients.use(await rawConnect(port.listener.port));
  await writeAll(busy, bytesOf("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n"));
  await until("the request to arrive", () => port.seen.paths.length === 1);
  return port;
}

async function withCertificates() {
  await loadSignatureLibraries();
  const site = new InProcessCluster();
  const file = (name: string) => ({ path: site.path(name), source: name });
  const credentials = new Credentials({
    secret: null,
    tls: { cert: file("n1.crt"), key: file("n1.key"), ca: file("ca.crt"), mode: "optional" },
  }, { clock: systemHost.clock });
  const caCerts = [Deno.readTextFileSync(site.path("ca.crt"))];
  return {
    credentials,
    /** Returns the protocol on which a client that prefers HTTP/2 agrees with a port. */
    async shakeHands(port: number): Promise<string | null> {
      const alpnProtocols = ["h2", "http/1.1"];
      using tls = await Deno.connectTls({ hostname: "127.0.0.1", port, caCerts, alpnProtocols });
      return (await tls.handshake()).alpnProtocol;
    },
    async [Symbol.asyncDispose]() {
      credentials[Symbol.dispose]();
      await site[Symbol.asyncDispose]();
    },
  };
}

/** Returns a host whose rounds never end, and whose scheduler runs a slice when the test says so. */
function hostAtRest() {
  const slices: (() => void)[] = [];
  const defer = (slice: () => void) => void slices.push(slice);
  const scheduler = Object.assign(new Scheduler(NO_LOOP), { defer });
  return {
    host: { ...systemHost, clock: new ManualClock(), scheduler },
    /** Returns whether there was one. */
    runSlice(): boolean {
      const slice = slices.shift();
      slice?.();
      return slice !== undefined;
    },
  };
}

const NO_LOOP = { nowMs: () => 0, afterMicrotasks() {}, afterTurn() {}, afterPoll() {} };

/** Returns what a port sends after some bytes, until it closes the connection. */
async function allAfter(port: number, bytes: Uint8Array): Promise<string> {
  const client = await rawConnect(port);
  await writeAll(client, bytes);
  return await new Response(client.readable).text();
}

Deno.test("at the connection limit, health, membership, status and metrics requests are served and then disconnected", async () => {
  await using port = await serveFull();
  const ofOperators = ["/metrics", "/cluster/status", "/v1/node/clients"];
  for (const path of ["/livez", "/readyz", "/health", "/cluster/members", ...ofOperators]) {
    const request = bytesOf(`GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`);
    const response = await allAfter(port.listener.port, request);
    assertEquals([response.slice(9, 12), response.slice(-path.length)], ["200", path]);
  }
});

Deno.test("at the connection limit, ordinary HTTP, WebSocket and HTTP/2 clients are disconnected without a response", async () => {
  await using port = await serveFull();
  const upgrade = `GET ${WEBSOCKET_PATH} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\n` +
    `Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${"A".repeat(22)}==`;
  const requests = ["GET /v1/kv/a HTTP/1.1\r\nHost: x\r\n\r\n", `${upgrade}\r\n\r\n`].map(bytesOf);
  for (const request of [...requests, Uint8Array.from(PREFACE)]) {
    assertEquals(await allAfter(port.listener.port, request), "");
  }
  assertEquals(port.seen.paths, ["/slow"]);
});

Deno.test("a connection displaced at the connection limit before its first request can still send a health probe", async () => {
  await using port = serve({ limits: { ...LISTENER_LIMITS, connectionsMax: 1 } });
  const probe = port.clients.use(await rawConnect(port.listener.port));
  assertEquals((await rawExchange(port.listener.port, head("GET /"))).status, 200);
  await writeAll(probe, bytesOf(head("GET /livez")));
  assertEquals((await readAnswer(probe)).status, 200);
});

Deno.test("at the connection limit, a peer connection is kept and silent connections are closed", async () => {
  const clock = new ManualClock();
  await using port = await serveFull({ host: { ...systemHost, clock } });
  const peer = new WebSocket(`ws://127.0.0.1:${port.listener.port}${PEER_PATH}`);
  await new Promise((resolve) => peer.onopen = resolve);
  for (let count = 0; count < 2 * RESERVE_CONNECTIONS_MAX; count++) {
    port.clients.use(await rawConnect(port.listener.port));
  }
  assertEquals((await rawExchange(port.listener.port, head("GET /livez"))).status, 200);
  assertLessOrEqual(port.listener.connections, 1 + RESERVE_CONNECTIONS_MAX);
  clock.advance(5_000);
  await until("the silent ones to end", () => port.listener.connections === 2);
  peer.send(Uint8Array.of(1));
  await until("the peer's message", () => port.seen.messages === 1);
  peer.close();
  await new Promise((resolve) => peer.onclose = resolve);
});

Deno.test("at the connection limit, ALPN does not select HTTP/2, so that gRPC clients try another node", async () => {
  await using tls = await withCertificates();
  await using free = serve({ credentials: tls.credentials });
  await using full = await serveFull({ credentials: tls.credentials });
  assertEquals(await tls.shakeHands(free.listener.port), "h2");
  assertEquals(await tls.shakeHands(full.listener.port), "http/1.1");
});

/** A connection that sends the first byte of a handshake, and then nothing. */
function stalling(remoteAddress: string, events: string[]): IncomingConnection {
  const ended = Promise.withResolvers<null>();
  let isFirst = true;
  const read = (space: Uint8Array) => {
    if (!isFirst) events.push(`${remoteAddress} begins`);
    space[0] = HANDSHAKE_RECORD_TYPE;
    const result = isFirst ? Promise.resolve(1) : ended.promise;
    isFirst = false;
    return result;
  };
  const close = () => {
    events.push(`${remoteAddress} ends`);
    ended.resolve(null);
  };
  const write = (bytes: Uint8Array) => Promise.resolve(bytes.length);
  return { remoteAddress, stream: { read, write, close, closeWrite: () => Promise.resolve() } };
}

Deno.test("in a full ConnectionReserve, a host's new connections evict only that host's own connections", () => {
  const reserve = new ConnectionReserve(new ManualClock());
  const events: string[] = [];
  for (const address of ["peer", "a", "a", "a", "a"]) {
    reserve.maybeAdmit(stalling(address, events), 3);
  }
  assertEquals([events, reserve.size], [["a ends", "a ends"], 3]);
});

Deno.test("FileDescriptorGuard keeps the reserved connections within the file descriptor limit", () => {
  for (const limit of [40, 70, 256, 1_024]) {
    let open = 0;
    const freeDescriptors = (_: string, countMax: number) => Math.min(countMax, limit - open);
    const files = new FileDescriptorGuard({ freeDescriptors } as Resources, ".");
    // The descriptor of a connection is open before the port decides about it.
    while (files.allows(++open, { inReserve: 0, nowMs: 0 }));
    assertGreaterOrEqual(files.reserveMax, 8);
    assertGreaterOrEqual(limit - (open - 1) - files.reserveMax, Math.min(32, limit / 2));
  }
});

Deno.test("TLS handshakes start in limited batches per round and alternate between client addresses", async () => {
  await using tls = await withCertificates();
  const { host, runSlice } = hostAtRest();
  const server = new TlsServer(tls.credentials, host);
  const events: string[] = [];
  const connections = [...Array(100).fill("crowd"), "peer"].map((each) => stalling(each, events));
  const admission = new Admission(host);
  const accepted = connections.map(({ stream, remoteAddress: address }) => {
    const admit = (cost: number) => admission.admit({ credential: "", address }, cost);
    return server.accept(stream, { offersHttp2: true, admit });
  });
  await until("the first round", () => events.length > 0);
  assertEquals(
    events.splice(0),
    Array(Math.ceil(UNQUEUED_COST_PER_POLL_MAX / HANDSHAKE_COST)).fill("crowd begins"),
  );
  runSlice();
  await until("the second round", () => events.length > 0);
  assertEquals(events.slice(0, 2), ["crowd begins", "peer begins"]);
  for (const { stream } of connections) stream.close();
  while (runSlice());
  await Promise.allSettled(accepted);
});

Deno.test("clients that stall in their TLS handshake do not block other clients' handshakes", async () => {
  await using tls = await withCertificates();
  const limits = { ...LISTENER_LIMITS, headersMsMax: 3_600_000 };
  await using port = serve({ credentials: tls.credentials, limits });
  for (let count = 0; count < 100; count++) {
    const client = port.clients.use(await rawConnect(port.listener.port));
    await writeAll(client, Uint8Array.of(HANDSHAKE_RECORD_TYPE, 3, 1));
  }
  assertEquals(await tls.shakeHands(port.listener.port), "h2");
});

Deno.test("a plain HTTP request does not wait behind queued TLS handshakes", async () => {
  await using tls = await withCertificates();
  const { host, runSlice } = hostAtRest();
  await using port = serve({ host, credentials: tls.credentials });
  for (let count = 0; count < 2 * UNQUEUED_COST_PER_POLL_MAX / HANDSHAKE_COST; count++) {
    const client = port.clients.use(await rawConnect(port.listener.port));
    await writeAll(client, Uint8Array.of(HANDSHAKE_RECORD_TYPE));
  }
  await until("handshakes to wait", runSlice);
  await writeAll(port.clients.use(await rawConnect(port.listener.port)), bytesOf(head("GET /")));
  await until("the request to begin", () => port.seen.paths.length === 1);
  while (runSlice());
});

Deno.test("RequestQueue starts one lease renewal per socket read without waiting for admission", () => {
  const queue = new RequestQueue({ host: systemHost, admit: () => new Promise(() => {}) });
  const begun: string[] = [];
  for (const path of ["/v1/watch", "/v1/leases/1/keepalive", "/v1/leases/2/keepalive"]) {
    const respond = () => new Promise(() => begun.push(path));
    queue.add({ path, respond } as unknown as Http2Stream);
  }
  queue.dispatch();
  queue.dispatch();
  assertEquals(begun, ["/v1/leases/1/keepalive"]);
});

const URGENT_PATHS = [
  "/livez",
  "/readyz",
  "/health",
  "/v1/leases/7/keepalive",
  "/v3/lease/keepalive",
  "/etcdserverpb.Lease/LeaseKeepAlive",
];

Deno.test("health probes and lease renewals overtake queued requests on the same HTTP/2 connection", async () => {
  await using port = serve();
  const session = connect(`http://127.0.0.1:${port.listener.port}`);
  const get = (path: string) => text(session.request({ ":path": path }).end());
  const slow = Array.from({ length: 200 }, () => get("/slow"));
  await until("all handlers to be taken", () => port.seen.paths.length === 128);
  const urgent = URGENT_PATHS.flatMap((path) => Array<string>(20).fill(path));
  const responses = Promise.all(urgent.map(get));
  await until("an urgent request to begin", () => port.seen.paths.length > 128);
  assertEquals(await responses, urgent);
  assertEquals(port.seen.paths.length, 128 + urgent.length);
  port.release();
  await Promise.all(slow);
  await new Promise<void>((resolve) => session.close(resolve));
});

Deno.test("a lease renewal does not overtake a lease grant on the same HTTP/2 connection", async () => {
  await using port = serve();
  const client = port.clients.use(await rawConnect(port.listener.port));
  const paths = ["/v1/leases", "/v1/leases/7/keepalive"];
  const frames = paths.flatMap((path, at) =>
    frame(HEADERS, END_STREAM | END_HEADERS, 2 * at + 1, fieldsOf("POST", path))
  );
  await writeAll(client, Uint8Array.from([...PREFACE, ...frames]));
  await until("both requests", () => port.seen.paths.length === 2);
  assertEquals(port.seen.paths, paths);
});

Deno.test("under overload, client requests wait for admission and are dropped if cancelled, but peer messages do not wait", async () => {
  const { host, runSlice } = hostAtRest();
  await using port = serve({ host });
  const peer = new WebSocket(`ws://127.0.0.1:${port.listener.port}${PEER_PATH}`);
  await new Promise((resolve) => peer.onopen = resolve);
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => {
    peer.close();
    port.clients.dispose();
    // A connection whose read waits ends only after its slice.
    await until("the connections to end", () => {
      runSlice();
      return peer.readyState === WebSocket.CLOSED && port.listener.connections === 0;
    });
  });
  const client = port.clients.use(await rawConnect(port.listener.port));
  await writeAll(client, Uint8Array.from(PREFACE));
  await client.read(new Uint8Array(1_024));
  const get = (at: number, path: string) =>
    frame(HEADERS, END_STREAM | END_HEADERS, 2 * at + 1, fieldsOf("GET", path));
  const burst = Array.from({ length: UNQUEUED_COST_PER_POLL_MAX }, (_, at) => get(at, "/"));
  await writeAll(client, Uint8Array.from(burst.flat()));
  await until("the burst to fill the round", runSlice);
  await until("its end", () => (runSlice(), port.seen.paths.length === UNQUEUED_COST_PER_POLL_MAX));

  const reset = frame(RST_STREAM, 0, 2 * UNQUEUED_COST_PER_POLL_MAX + 1, [0, 0, 0, CANCEL]);
  const frames = [
    get(UNQUEUED_COST_PER_POLL_MAX, "/cancelled"),
    reset,
    get(UNQUEUED_COST_PER_POLL_MAX + 1, "/late"),
  ];
  await writeAll(client, Uint8Array.from(frames.flat()));
  peer.send(Uint8Array.of(1));
  await until("the peer's message", () => port.seen.messages === 1);
  await until("the read's turn", runSlice);
  assertEquals(port.seen.paths.length, UNQUEUED_COST_PER_POLL_MAX);
  await until("the request's turn", runSlice);
  await until("the request", () => port.seen.paths.length > UNQUEUED_COST_PER_POLL_MAX);
  assertEquals(port.seen.paths.slice(UNQUEUED_COST_PER_POLL_MAX), ["/late"]);
});
