// Clients that reset, half-close, stall or send what few others do.

import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { Buffer } from "node:buffer";
import { OpenConnections } from "../../../server/listener/connection.ts";
import { listen } from "../../../server/listener/listener.ts";
import { LISTENER_LIMITS, type ListenerOptions } from "../../../server/listener/options.ts";
import { leaseRevoke } from "../../../server/operations/leases.ts";
import { InProcessCluster, outcomeOf } from "../../support/harness/in_process_cluster.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { until } from "../../support/harness/until.ts";
import {
  head,
  ok,
  rawConnect,
  rawExchange,
  readAnswer,
  writeAll,
} from "../../support/harness/protocols/raw_http.ts";
import { END_HEADERS, END_STREAM, fieldsOf, frame, HEADERS, PREFACE } from "./raw_http2.ts";
import { RawSocket } from "../websocket/raw_socket.ts";
import { systemHost } from "../../../server/host/system_host.ts";

function open(options: Partial<ListenerOptions>) {
  const listener = listen({
    host: systemHost,
    address: { host: "127.0.0.1", port: 0 },
    limits: LISTENER_LIMITS,
    handle: () => ok(""),
    onPeerSocket: () => {},
    onClientSocket: () => {},
    ...options,
  });
  return Object.assign(listener, { [Symbol.asyncDispose]: () => listener.close() });
}

const portOf = ({ url }: { readonly url: string }) => Number(new URL(url).port);

Deno.test("the listener keeps accepting after accept fails with NotConnected for a reset client", async () => {
  const { listen: original } = Deno;
  using restore = new DisposableStack();
  restore.defer(() => void (Deno.listen = original));
  // No call of the runtime resets a connection.
  Deno.listen = ((options: Deno.TcpListenOptions) => {
    const port = original(options);
    const accept = port.accept.bind(port);
    let resets = 3;
    port.accept = () => resets-- > 0 ? Promise.reject(new Deno.errors.NotConnected()) : accept();
    return port;
  }) as typeof original;
  const reasons: string[] = [];
  await using listener = open({ onRefusing: (reason) => reasons.push(reason) });
  assertEquals([(await rawExchange(listener.port, head("GET /"))).status, reasons], [200, []]);
});

Deno.test("raw UTF-8 in a query is percent-encoded identically for HTTP/1.1 and HTTP/2", async () => {
  const queries: string[] = [];
  await using listener = open({ handle: ({ query }) => ok(`${queries.push(query)}`) });
  await rawExchange(listener.port, head("GET /?key=\xc3\xa9"));
  using connection = await rawConnect(listener.port);
  const fields = Buffer.from(fieldsOf("GET", "/?key=__"));
  fields.write("é", fields.indexOf("__"));
  await writeAll(
    connection,
    Uint8Array.of(...PREFACE, ...frame(HEADERS, END_HEADERS | END_STREAM, 1, [...fields])),
  );
  await until("both requests", () => queries.length === 2);
  assertEquals(queries, ["key=%c3%a9", "key=%c3%a9"]);
});

Deno.test("a client's TCP half-close ends a watch, but a list response is still sent in full", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ data: ":memory:" });
  await site.connect(node).put("a", 1);
  const ask = async (path: string) => {
    using connection = await rawConnect(portOf(node));
    await writeAll(connection, Buffer.from(head(`GET ${path}`, ["Accept: application/x-ndjson"])));
    await connection.closeWrite();
    return await readAnswer(connection);
  };
  assertStringIncludes((await ask("/v1/kv")).text, '"count":1');
  assertEquals((await ask("/v1/watch?key=a")).status, 200);
});

Deno.test("OPTIONS * gets 204, and an h2c Upgrade header is ignored", async () => {
  await using site = new InProcessCluster();
  const port = portOf(await site.start({ data: ":memory:" }));
  assertEquals((await rawExchange(port, head("OPTIONS *"))).status, 204);
  const offer = head("GET /livez", ["Connection: Upgrade", "Upgrade: h2c"]);
  assertEquals((await rawExchange(port, offer)).status, 200);
});

Deno.test("a mutual TLS node serves /livez in plaintext and explains a missing TLS or client certificate", async () => {
  await using site = new InProcessCluster();
  const node = await site.start({ ...site.tls, "tls-mode": "mutual", data: ":memory:" });
  const url = `http://127.0.0.1:${portOf(node)}`;
  using http2 = Deno.createHttpClient({ http1: false });
  const probe = await fetch(`${url}/livez`, { client: http2 });
  await probe.text();
  assertEquals(probe.status, 200);
  await assertRejects(() => openRemote(url), Error, "tls_required");
  using client = Deno.createHttpClient({ caCerts: [site.read("ca.crt")] });
  assertStringIncludes(await (await fetch(`${node.url}/kv`, { client })).text(), "version 3");
});

Deno.test("revoking a lease whose id is an object fails with lease_not_found", async () => {
  const parsed = Promise.try(() => leaseRevoke.parse({ lease: { toString: 1 } }));
  assertEquals(await outcomeOf(parsed), "lease_not_found");
});

Deno.test("a WebSocket that leaves a message unfinished is disconnected on timeout, while an idle one stays open", async () => {
  await using listener = open({
    limits: { ...LISTENER_LIMITS, requestMsMax: 3_000, closeMsMax: 1 },
  });
  const url = `http://127.0.0.1:${listener.port}`;
  using whole = await RawSocket.open(url);
  await whole.send("a".repeat(40_000));
  for (let pongs = 0; pongs < 200; pongs++) await whole.frame(0x8a, new Uint8Array(125));
  using unfinished = await RawSocket.open(url);
  await unfinished.frame(0x01, new Uint8Array(40_000));
  await until("a client to be let go", () => listener.connections < 2);
  assertEquals([await unfinished.closeCode(), listener.connections], [null, 1]);
});

Deno.test("a connection over the memory limit for request bodies is terminated on receipt, before the next tick", async () => {
  const connections = new OpenConnections(systemHost, { limitMsMin: 60_000 });
  let ended = 0;
  connections.add({
    waitingSinceMs: 0,
    heldBytes: 257 * 2 ** 20,
    deadlineMs: 1e12,
    expire: () => {},
    close: () => {},
    terminate: () => void ended++,
  });
  connections.onReceived(16 * 2 ** 20);
  const endedAtOnce = ended;
  await connections.close(0);
  assertEquals(endedAtOnce, 1);
});
