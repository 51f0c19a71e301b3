// A client that stops reading delays only itself, on each interface of a real node. The budget's clock stands
// still, so no eviction can let a response in.

import { assert, assertEquals } from "@std/assert";
import { SNAPSHOT_READ } from "@raftkv/core/kv-connect";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { connect } from "node:net";
import { buffer } from "node:stream/consumers";
import { ByteBudget } from "../../../server/flow/byte_budget.ts";
import type { StoreNode } from "../../../server/node/start_node.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { framed, GrpcClient } from "../../support/harness/protocols/grpc_client.ts";
import { openRemote } from "../../support/harness/protocols/open_deno_kv.ts";
import { until } from "../../support/harness/until.ts";
import { ManualClock } from "../../support/host.ts";
import {
  DATA,
  END_HEADERS,
  END_STREAM,
  fieldsOf,
  frame,
  HEADERS,
  PREFACE,
} from "../listener/raw_http2.ts";
import { hasNoWindows, takeAllWindows } from "./take_windows.ts";
import { heavy } from "../../support/heavy.ts";

const MIB = 2 ** 20;
const TEXT = 'é"\n😀 plain'.repeat(24_000);
const BYTES = new Uint8Array(300_001).map((_, at) => at % 251);
const RANGE = { key: "k/", rangeEnd: "k0" };

/** Starts a node with a large value of each encoding, and a database of Deno KV. */
async function startSubject() {
  const owned = new AsyncDisposableStack();
  const site = owned.use(new InProcessCluster({ security: "none" }));
  const node = await site.start() as StoreNode;
  const grpc = () => owned.use(new GrpcClient(node.url));
  using kv = await openRemote(node.url);
  const write = kv.atomic().set(["expiring"], 1, { expireIn: 3_600_000 });
  for (let at = 0; at < 300; at++) write.set([at], { text: "v".repeat(2_000) });
  await write.commit();
  for (const [key, value] of Object.entries({ text: TEXT, json: [TEXT], small: 1 })) {
    const body = JSON.stringify({ value });
    await (await fetch(`${node.url}/v1/kv/k/${key}`, { method: "PUT", body })).bytes();
  }
  await grpc().call("put", { key: "k/bytes", value: BYTES });
  const clock = new ManualClock();
  const setBudget = (sizeBytes: number) =>
    Object.assign(node.service, { budget: new ByteBudget(sizeBytes, clock) }).budget;
  return { node, clock, owned, grpc, setBudget, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}

type Subject = Awaited<ReturnType<typeof startSubject>>;

/** Waits for the start of a response. Its result reads the rest, and fails if that is cut off. */
type Reader = (subject: Subject) => Promise<() => Promise<Buffer>>;

function overHttp2(
  path: string,
  { body, accept = "*/*" }: { body?: Uint8Array | string; accept?: string } = {},
): Reader {
  return async ({ grpc }) => {
    const method = body === undefined ? "GET" : "POST";
    const stream = grpc().session.request({ ":method": method, ":path": path, accept });
    const [headers] = await once(stream.end(body).on("error", () => {}), "response");
    if (headers[":status"] !== 200) throw new Error(`${await buffer(stream)}`);
    return () => buffer(stream);
  };
}

function overGrpc(method: "range" | "put" | "snapshot", request: object): Reader {
  return async ({ grpc }) => {
    const call = grpc().open(method).send(request).end();
    await once(call.stream, "response");
    return async () => {
      const bytes = await buffer(call.stream);
      assertEquals(await call.status(), "0");
      return bytes;
    };
  };
}

function mounted(path: string, init: RequestInit = {}): Reader {
  return async ({ node }) => {
    const response = await node.fetch(new Request(node.url + path, init));
    return async () => Buffer.from(await response.bytes());
  };
}

const GATEWAY_RANGE = JSON.stringify({ key: btoa(RANGE.key), range_end: btoa(RANGE.rangeEnd) });
const ALL = { start: "", end: "\xff" };
const DENO_KV_RANGES = [
  { ...ALL, limit: 500 },
  { ...ALL, countOnly: true },
  { start: "\x02a\x00", end: "\x02b\x00", limit: 1 },
  { ...ALL, limit: 3, reverse: true, keysOnly: true },
];

const READS = {
  "a string": overHttp2("/v1/kv/k/text"),
  "a JSON value": overHttp2("/v1/kv/k/json"),
  "a value in base64": overHttp2("/v1/kv/k/bytes"),
  "a raw value": overHttp2("/v1/kv/k/bytes", { accept: "application/octet-stream" }),
  "a page of keys": overHttp2("/v1/kv?prefix=k/&limit=3&order=desc"),
  "an NDJSON list": overHttp2("/v1/kv?prefix=k/", { accept: "application/x-ndjson" }),
  "a Deno KV read": overHttp2("/deno/default/snapshot_read", {
    body: SNAPSHOT_READ.encode({ ranges: DENO_KV_RANGES }),
  }),
  "gRPC": overGrpc("range", RANGE),
  "an etcd gateway range": overHttp2("/v3/kv/range", { body: GATEWAY_RANGE }),
  "a range from a mounted app": mounted("/v3/kv/range", { method: "POST", body: GATEWAY_RANGE }),
};
const BACKUPS = {
  "a backup": overHttp2("/v1/snapshot"),
  "a backup over gRPC": overGrpc("snapshot", {}),
};
const WRITE = overGrpc("put", { key: "k/bytes", value: BYTES, prevKv: true });

/** Resolves as a request does, but fails as soon as a response waits for memory. */
async function withoutWaiting<Result>(
  budget: ByteBudget,
  request: Promise<Result>,
): Promise<Result> {
  let isSettled = false;
  request.catch(() => {}).then(() => isSettled = true);
  await until("a response", () => isSettled || budget.responses.isCrowded);
  assert(isSettled, "A response waits for other clients");
  return request;
}

for (const [name, read] of Object.entries(READS)) {
  Deno.test(
    `clients that stop reading ${name} delay no other client, and still get the data as of their request`,
    heavy,
    async () => {
      await using subject = await startSubject();
      const expected = await (await read(subject))();
      const budget = subject.setBudget(2 * MIB);
      const frozen: (() => Promise<Buffer>)[] = [];
      while (frozen.length < 6) frozen.push(await withoutWaiting(budget, read(subject)));
      const other = subject.grpc();
      await withoutWaiting(budget, other.call("range", RANGE));
      const { header } = await other.call("deleteRange", { key: "\0", rangeEnd: "\0" });
      await other.call("compact", { revision: header!.revision });
      subject.clock.advance(60_000);
      for (const finish of frozen) assert(expected.equals(await finish()));
      await until("all windows to be free", () => hasNoWindows(budget));
    },
  );
}

for (const [name, read] of Object.entries({ ...READS, ...BACKUPS, "a write's response": WRITE })) {
  Deno.test(
    `a client that stops reading ${name} is evicted when another response needs its buffer memory`,
    heavy,
    async () => {
      await using subject = await startSubject();
      // It has space for two windows.
      const budget = subject.setBudget(MIB / 4);
      const stalled = [await read(subject), await read(subject)];
      await evictOne(subject, budget);
      const ends = await Promise.allSettled(stalled.map((finish) => finish()));
      assertEquals(ends.map(({ status }) => status).sort(), ["fulfilled", "rejected"]);
      await until("all windows to be free", () => hasNoWindows(budget));
    },
  );
}

/** Lets a further call wait, until the node has evicted a response in its favour. */
async function evictOne(subject: Subject, budget: ByteBudget): Promise<void> {
  const waiting = subject.grpc().call("range", RANGE);
  await until("a response to wait", () => budget.responses.isCrowded);
  await until("an eviction", () => {
    subject.clock.advance(2_000);
    return !budget.responses.isCrowded;
  });
  await waiting;
}

Deno.test("evicting a gRPC call closes its connection if the client's HTTP/2 connection window is exhausted", async () => {
  await using subject = await startSubject();
  const budget = subject.setBudget(MIB / 4);
  const type = ["content-type", "application/grpc"].flatMap((
    text,
  ) => [text.length, ...Buffer.from(text)]);
  const fields = [...fieldsOf("POST", "/etcdserverpb.KV/Range"), 0, ...type];
  const request = Buffer.from([
    ...PREFACE,
    ...frame(HEADERS, END_HEADERS, 1, fields),
    ...frame(DATA, END_STREAM, 1, [...framed("RangeRequest", RANGE)]),
  ]);
  // Like a paused process, these clients never widen a window.
  const sockets = [0, 1].map(() => connect(Number(new URL(subject.node.url).port), "127.0.0.1"));
  for (const socket of sockets) {
    subject.owned.defer(() => void socket.destroy());
    socket.on("error", () => {}).resume().write(request);
    await until("a full window", () => socket.bytesRead > 65_535);
  }
  await evictOne(subject, budget);
  await until("a closed connection", () => sockets.some(({ closed }) => closed));
});

Deno.test("evicting a gRPC call fails only that call if the client still reads the connection", async () => {
  await using subject = await startSubject();
  const budget = subject.setBudget(MIB / 4);
  const clients = [subject.grpc(), subject.grpc()];
  const calls = clients.map((client) => client.open("range").send(RANGE).end());
  await Promise.all(calls.map(({ stream }) => once(stream, "response")));
  // The response to a later call shows that the connection has room.
  for (const client of clients) await client.call("range", { key: "k/small" });
  await evictOne(subject, budget);
  const statuses = await Promise.all(calls.map((call) => call.status()));
  assertEquals(statuses.map((status) => parseInt(status)).sort(), [0, 14]);
  for (const client of clients) await client.call("range", { key: "k/small" });
});

Deno.test("a streamed raw value has a Content-Length, so an HTTP/1.0 client can tell that it is complete", async () => {
  await using subject = await startSubject();
  subject.setBudget(2 * MIB);
  const headers = { accept: "application/octet-stream" };
  for (const method of ["HEAD", "GET"]) {
    const response = await fetch(`${subject.node.url}/v1/kv/k/bytes`, { method, headers });
    assertEquals((await response.bytes()).length, method === "GET" ? BYTES.length : 0);
    assertEquals(response.headers.get("content-length"), `${BYTES.length}`);
    assertEquals(response.headers.get("transfer-encoding"), null);
  }
  const socket = connect(Number(new URL(subject.node.url).port), "127.0.0.1");
  socket.write(`GET /v1/kv/k/bytes HTTP/1.0\r\naccept: ${headers.accept}\r\n\r\n`);
  const bytes = await buffer(socket);
  assert(bytes.includes(`content-length: ${BYTES.length}\r\n`));
  assert(bytes.subarray(bytes.indexOf("\r\n\r\n") + 4).equals(BYTES));
});

Deno.test("the response to a write is sent even when all response buffer memory is taken", async () => {
  await using subject = await startSubject();
  const budget = subject.setBudget(2 * MIB);
  await takeAllWindows(budget);
  const finish = await withoutWaiting(budget, WRITE(subject));
  assert((await finish()).includes(Buffer.from(BYTES)));
});

/** Stores 20 large values, and begins three backups. Before each, it overwrites each twice. */
async function backupsUnderWrites(subject: Subject) {
  subject.setBudget(MIB);
  const writer = subject.grpc();
  const put = (at: number) =>
    writer.call("put", { key: `k/${at}`, value: BYTES.subarray(150_000) });
  for (let at = 0; at < 20; at++) await put(at);
  const backups: (() => Promise<Buffer>)[] = [];
  while (backups.length < 3) {
    for (let count = 0; count < 40; count++) {
      const { header } = await put(count % 20);
      await writer.call("compact", { revision: header!.revision });
    }
    backups.push(await mounted("/v1/snapshot")(subject));
  }
  subject.clock.advance(60_000);
  return backups;
}

Deno.test(
  "stalled backup downloads survive however much of the store is overwritten, while the node has memory",
  heavy,
  async () => {
    await using subject = await startSubject();
    for (const finish of await backupsUnderWrites(subject)) {
      assert((await finish()).includes("k/19"));
    }
  },
);

Deno.test("stalled gateway watchers do not delay another watcher, whose large event arrives as one HTTP/1.1 chunk", async () => {
  await using subject = await startSubject();
  const budget = subject.setBudget(2 * MIB);
  const body = JSON.stringify({ create_request: { key: btoa("k/bytes"), start_revision: 1 } });
  for (let count = 0; count < 6; count++) await overHttp2("/v3/watch", { body })(subject);
  const socket = connect(Number(new URL(subject.node.url).port), "127.0.0.1");
  subject.owned.defer(() => void socket.destroy());
  let text = "";
  socket.on("data", (bytes) => text += bytes);
  socket.write(
    `POST /v3/watch HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
  );
  await withoutWaiting(
    budget,
    until("the event", () => text.length > BYTES.length && text.endsWith("}\n\r\n")),
  );
  const [size, line] = text.split("\r\n").slice(-3);
  assertEquals(parseInt(size!, 16), line!.length);
  assert(JSON.parse(line!).result.events[0].kv.value === BYTES.toBase64());
});

Deno.test("Deno's KV client can read a large list while it has open watches that it does not read", async () => {
  await using subject = await startSubject();
  using kv = await openRemote(subject.node.url);
  const keys = Array.from({ length: 10 }, () => ["watched"]);
  for (let count = 0; count < 4; count++) await kv.watch(keys).getReader().read();
  for (let count = 0; count < 8; count++) {
    await kv.set(["watched"], new Uint8Array(60_000).fill(count));
  }
  subject.setBudget(2 * MIB);
  assertEquals((await Array.fromAsync(kv.list({ prefix: [] }, { batchSize: 500 }))).length, 302);
});
