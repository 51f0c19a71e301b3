// HTTP/2 without TLS: a client gets over it what it gets over HTTP/1.1.

import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import type { HttpRequest } from "../../../server/listener/message.ts";
import { listen } from "../../../server/listener/listener.ts";
import { LISTENER_LIMITS, type ListenerOptions } from "../../../server/listener/options.ts";
import { IN_MEMORY, InProcessCluster } from "../../support/harness/in_process_cluster.ts";
import { until } from "../../support/harness/until.ts";
import { curl, type CurlAnswer, startCurl } from "./curl.ts";
import {
  head,
  ok,
  rawConnect,
  rawExchange,
  readAnswer,
  writeAll,
} from "../../support/harness/protocols/raw_http.ts";
import {
  CANCEL,
  DATA,
  END_HEADERS,
  END_STREAM,
  fieldsOf,
  frame,
  HEADERS,
  PREFACE,
  RST_STREAM,
} from "./raw_http2.ts";
import { needs } from "../../support/needs.ts";
import { systemHost } from "../../../server/host/system_host.ts";

/** Each with the path last. The store has what those before have written. */
const REQUESTS: readonly (readonly string[])[] = [
  ["-X", "PUT", "-d", '{"value":"é"}', "/v1/kv/a"],
  ["-X", "PUT", "-d", '{"value":', "/v1/kv/a"],
  ["-X", "PUT", "-d", '{"value":1}', "-H", "If-None-Match: *", "/v1/kv/a"],
  ["-X", "DELETE", "-H", 'If-None-Match: "9"', "-H", 'If-None-Match: "2"', "/v1/kv/a"],
  ["-X", "DELETE", "-H", 'If-None-Match: "2"', "-H", 'If-None-Match: "9"', "/v1/kv/a"],
  ["-X", "PUT", "-d", '{"value":2}', "-H", "Expect: 100-continue", "/v1/kv/b?prevKv=true"],
  [
    "-X",
    "PUT",
    "-H",
    "Content-Type: application/octet-stream",
    "--data-binary",
    "@bytes",
    "/v1/kv/c",
  ],
  [
    "-X",
    "PUT",
    "-H",
    "Content-Type: application/octet-stream",
    "--data-binary",
    "@large",
    "/v1/kv/c",
  ],
  ["-X", "PUT", "-H", "Transfer-Encoding: chunked", "--data-binary", "@large", "/v1/kv/c"],
  ["-X", "PUT", "-d", "{}", "-H", "Content-Encoding: gzip", "/v1/kv/a"],
  ["/v1/kv/a"],
  ["--head", "/v1/kv/a"],
  ["-H", "Accept: application/octet-stream", "/v1/kv/c"],
  ["--head", "-H", "Accept: application/octet-stream", "/v1/kv/c"],
  ["-H", "If-None-Match: *", "/v1/kv/a"],
  ["/v1/kv/c?explain=2"],
  ["/v1/kv/none?consistency=stale"],
  ["/v1/kv?limit=2"],
  ["-H", "Accept: application/x-ndjson", "/v1/kv"],
  ["--head", "-H", "Accept: application/x-ndjson", "/v1/kv"],
  ["--head", "/v1/watch"],
  ["--head", "/v1/snapshot"],
  ["--path-as-is", "/v1/kv/a/../b"],
  ["-d", '{"key":"n"}', "/v1/increment"],
  ["-d", '{"key":"n"}', "-H", "Idempotency-Key: once", "/v1/increment"],
  ["-d", '{"key":"n"}', "-H", "Idempotency-Key: once", "/v1/increment"],
  ["-X", "POST", "/sessions"],
  ["-X", "OPTIONS", "/v1/kv/a"],
  ["-X", "BREW", "/v1/kv/a"],
  ["-H", "Origin: http://other.test", "-X", "DELETE", "/v1/kv/a"],
  ["-H", "Host: other.test", "-H", "Origin: http://other.test", "/v1/kv/a"],
  ["-H", "Host: other.test", "/v1/kv/a"],
  ["-H", `X-Long: ${"x".repeat(17_000)}`, "/health"],
  ["-H", "Accept: text/html", "/"],
  ["/"],
  ["/nowhere"],
  ["/health"],
  ["/cluster/members"],
  ["-X", "DELETE", "/v1/kv?all=true"],
];

/** Sends all requests to a new node, and returns what it answers. */
async function answersOver(version: "--http1.1" | "--http2-prior-knowledge", directory: string) {
  await using site = new InProcessCluster(IN_MEMORY);
  const node = await site.start();
  // The node writes its port into the log, where it must come before the requests.
  await until("the node to announce its address", async () => {
    const { members, committed } = await (await fetch(`${node.url}/cluster/members`)).json();
    return committed === true && members[0].url === node.url;
  });
  const answers = [];
  for (const request of REQUESTS) {
    const args = request.slice(0, -1).map((arg) => arg.replace(/^@/, `@${directory}/`));
    const answer = await curl([version, ...args, `${node.url}${request.at(-1)}`]);
    answers.push(comparable(answer, new URL(node.url).port));
  }
  return {
    answers,
    watched: await watchedOver(version, `${node.url}/v1/watch?key=a&revision=2`),
  };
}

/** Returns the first messages of a watch: its beginning, the write and the deletion of the key. */
async function watchedOver(version: string, url: string): Promise<readonly string[]> {
  const messages: string[] = [];
  const { promise, resolve } = Promise.withResolvers<void>();
  const onLine = (line: string) => {
    if (messages.push(line) === 3) resolve();
  };
  const accept = "Accept: application/x-ndjson";
  await using _client = startCurl(["--no-buffer", version, "-H", accept, url], { onLine });
  await promise;
  return messages;
}

/** Leaves out what belongs to a connection, the random id of the store, and the port. */
function comparable({ status, headers, body }: CurlAnswer, port: string) {
  const kept = Object.entries(headers).filter(([name]) =>
    !OF_CONNECTIONS.test(name) && name !== "raftkv-store"
  );
  return {
    head: [status, Object.fromEntries(kept)],
    body: body.replaceAll(`:${port}`, "").replace(/"storeId":"\w+"/, ""),
  };
}

const OF_CONNECTIONS = /^(?:date|connection|transfer-encoding)$/;

Deno.test(
  "[system] a node returns the same responses over HTTP/2 as over HTTP/1.1",
  needs("curl"),
  async () => {
    const directory = await Deno.makeTempDir({ prefix: "raftkv_" });
    try {
      await Deno.writeFile(`${directory}/bytes`, new Uint8Array(1_000_000).map((_, at) => at * at));
      await Deno.writeFile(`${directory}/large`, new Uint8Array(LIMITS.requestBytesMax + 1));
      const [first, second] = await Promise.all([
        answersOver("--http1.1", directory),
        answersOver("--http2-prior-knowledge", directory),
      ]);
      for (const [at, request] of REQUESTS.entries()) {
        const name = request.join(" ").slice(0, 100);
        const [expected, answer] = [first.answers[at], second.answers[at]];
        assertEquals([name, answer?.head], [name, expected?.head]);
        // The difference between two long texts would take minutes to print.
        assert(answer?.body === expected?.body, name);
      }
      assertEquals(second.watched, first.watched);
      assertStringIncludes(second.watched[2] ?? "", '"type":"delete"');
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  },
);

const OPTIONS: ListenerOptions = {
  host: systemHost,
  address: { host: "127.0.0.1", port: 0 },
  handle: ({ path }) => ok(path),
  onPeerSocket: () => {},
  onClientSocket: () => {},
  limits: LISTENER_LIMITS,
};

for (const version of ["--http1.1", "--http2-prior-knowledge"]) {
  Deno.test(
    `[system] a streamed response is flushed at once and cancelled when the client disconnects, with ${version}`,
    needs("curl"),
    async () => {
      const left = Promise.withResolvers<void>();
      const body = new ReadableStream<Uint8Array>({
        start: (controller) => controller.enqueue(new TextEncoder().encode("first\n")),
        cancel: () => left.resolve(),
      });
      const listener = listen({ ...OPTIONS, handle: () => ok(body) });
      const received = Promise.withResolvers<string>();
      const url = `http://127.0.0.1:${listener.port}/`;
      await using client = startCurl(["--no-buffer", version, url], { onLine: received.resolve });
      assertEquals(await received.promise, "first");
      await client.kill();
      await left.promise;
      await listener.close();
    },
  );
}

Deno.test("a request reset by RST_STREAM in mid-body never reaches the handler", async () => {
  const handled: string[] = [];
  const handle = ({ path, body }: HttpRequest) => {
    handled.push(`${path} ${body.length}`);
    return ok("");
  };
  const listener = listen({ ...OPTIONS, handle });
  using connection = await rawConnect(listener.port);
  const bytes = [
    ...PREFACE,
    ...frame(HEADERS, END_HEADERS, 1, fieldsOf("PUT", "/cut")),
    ...frame(DATA, 0, 1, [1, 2, 3]),
    ...frame(RST_STREAM, 0, 1, [0, 0, 0, 0]),
    ...frame(HEADERS, END_HEADERS, 3, fieldsOf("PUT", "/whole")),
    ...frame(DATA, END_STREAM, 3, [1, 2]),
  ];
  await writeAll(connection, Uint8Array.from(bytes));
  await until("the whole request to arrive", () => handled.includes("/whole 2"));
  assertEquals(handled, ["/whole 2"]);
  const closed = listener.close();
  await readAnswer(connection);
  await closed;
});

Deno.test("a streamed response obeys flow control, and a client that never opens its window is disconnected", async () => {
  let parts = 0;
  const body = new ReadableStream<Uint8Array>({
    pull: (controller) => {
      parts++;
      controller.enqueue(new Uint8Array(PART_BYTES));
    },
  }, { highWaterMark: 0 });
  const left = Promise.withResolvers<void>();
  const limits = { ...LISTENER_LIMITS, answerMsMax: 100 };
  const listener = listen({ ...OPTIONS, limits, handle: () => ok(body) });
  using connection = await rawConnect(listener.port);
  const fields = fieldsOf("GET", "/");
  await writeAll(
    connection,
    Uint8Array.from([...PREFACE, ...frame(HEADERS, END_HEADERS | END_STREAM, 1, fields)]),
  );
  // The client never says that it has taken the first 64 KiB, and is disconnected.
  readAnswer(connection).then(() => left.resolve());
  await left.promise;
  assert(parts * PART_BYTES <= 1_048_576, `${parts} parts`);
  await listener.close();
});

const PART_BYTES = 16_384;

/** Failures of a body that never comes, by its length. */
const ABSENT = { 2: "request_timeout", 2000000: "body_too_large" };

for (const [length, code] of Object.entries(ABSENT)) {
  Deno.test(`an announced body of ${length} bytes that never arrives fails with ${code}, and its stream is reset`, async () => {
    const failures: unknown[] = [];
    const handle = ({ failure }: HttpRequest) => {
      failures.push(failure?.code);
      // Shortened only now, since it also limits the wait for the request.
      limits.headersMsMax = 50;
      return ok("");
    };
    const limits = { ...LISTENER_LIMITS, requestMsMax: 50 };
    const listener = listen({ ...OPTIONS, limits, handle });
    using connection = await rawConnect(listener.port);
    const fields = fieldsOf("PUT", "/", length);
    await writeAll(
      connection,
      Uint8Array.from([...PREFACE, ...frame(HEADERS, END_HEADERS, 1, fields)]),
    );
    const end = frame(RST_STREAM, 0, 1, [0, 0, 0, CANCEL]).join();
    const space = new Uint8Array(1_024);
    let received = "";
    while (!received.includes(end)) {
      const size = await connection.read(space);
      assert(size !== null, "The connection has ended");
      received += `${space.subarray(0, size).join()},`;
    }
    assertEquals(failures, [code]);
    const closed = listener.close();
    await readAnswer(connection);
    await closed;
  });
}

Deno.test("an idle HTTP/2 connection is closed on timeout, or to make room at the connection limit", async () => {
  for (const limit of [{ idleMsMax: 50 }, { connectionsMax: 1, idleMsMax: 3_600_000 }]) {
    const listener = listen({
      ...OPTIONS,
      limits: { ...LISTENER_LIMITS, ...limit },
      handle: () => ok(""),
    });
    using idle = await rawConnect(listener.port);
    await writeAll(idle, Uint8Array.from(PREFACE));
    await idle.read(new Uint8Array(1));
    assertEquals((await rawExchange(listener.port, head("GET /"))).status, 200);
    await until("the connection to be closed", () => listener.connections === 0);
    await listener.close();
  }
});
