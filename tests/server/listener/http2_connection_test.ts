// The rules of one HTTP/2 connection, and its bounds against floods.

import { assert, assertEquals, assertThrows } from "@std/assert";
import { DecodeError } from "@raftkv/core/codec";
import * as fc from "fast-check";
import { Buffer } from "node:buffer";
import { connect } from "node:http2";
import { json } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import type { HttpHandler } from "../../../server/listener/message.ts";
import { REQUEST_COST, UNQUEUED_COST_PER_POLL_MAX } from "../../../server/flow/limits.ts";
import { Admission } from "../../../server/flow/mod.ts";
import { HpackDecoder } from "../../../server/listener/http2/hpack.ts";
import { Http2Connection } from "../../../server/listener/http2/connection.ts";
import { FLAG, FRAME_TYPE, HTTP2_ERROR_CODE } from "../../../server/listener/http2/frames.ts";
import { listen } from "../../../server/listener/listener.ts";
import { LISTENER_LIMITS } from "../../../server/listener/options.ts";
import { ok } from "../../support/harness/protocols/raw_http.ts";
import { END_HEADERS, END_STREAM, fieldsOf, frame, PREFACE } from "./raw_http2.ts";
import { systemHost } from "../../../server/host/system_host.ts";

const WHOLE = END_HEADERS | END_STREAM;
const get = (stream: number, more: number[] = []) =>
  frame(FRAME_TYPE.headers, WHOLE, stream, [...fieldsOf("GET", "/"), ...more]);
const literal = (
  name: string,
  value: string,
) => [0, name.length, ...Buffer.from(name), value.length, ...Buffer.from(value)];
const times = (count: number, make: (stream: number) => number[]) =>
  Array.from({ length: count }, (_, at) => make(2 * at + 1)).flat();
const isNoCredit = (name: string) => name !== "windowUpdate";
const echo: HttpHandler = ({ body, failure }) => ok(failure?.code ?? body.join());

/**
 * Returns the frames that a connection sends after its greeting, when it reads these parts in a turn each.
 * The client then leaves as soon as `isDone` says so.
 */
async function answersTo(parts: number[][], handle = echo, isDone = () => true): Promise<string[]> {
  const writes: Uint8Array[] = [];
  const socket = {
    read: async (space: Uint8Array) => {
      while (parts.length === 0 && !isDone()) await setImmediate();
      await setImmediate();
      const part = parts.shift();
      if (part === undefined) return null;
      if (part.length > space.length) parts.unshift(part.slice(space.length));
      space.set(part.slice(0, space.length));
      return Math.min(part.length, space.length);
    },
    write: (bytes: Uint8Array) => Promise.resolve(writes.push(bytes.slice()) && bytes.length),
    closeWrite: () => Promise.resolve(),
    close: () => {},
  };
  const admission = new Admission(systemHost);
  const options = {
    host: systemHost,
    handle,
    limits: LISTENER_LIMITS,
    clock: { nowMs: 0, dateText: "today" },
    admit: (cost: number) => admission.admit({ credential: "", address: "" }, cost),
  };
  await new Http2Connection(socket, options).serve(Uint8Array.from(PREFACE.slice(18)));
  admission.close();
  const frames: string[] = [];
  for (let rest = Buffer.concat(writes); rest.length > 0;) {
    const payload = rest.subarray(9, 9 + rest.readUIntBE(0, 3));
    const name = Object.keys(FRAME_TYPE)[rest[3]!]!;
    const code = Object.entries(HTTP2_ERROR_CODE).find(([, code]) => code === payload.at(-1))?.[0];
    frames.push(
      name === "data" ? `data ${payload}` : /reset|goAway/.test(name) ? `${name} ${code}` : name,
    );
    rest = rest.subarray(9 + payload.length);
  }
  return frames.slice(3);
}

const BEGUN = frame(FRAME_TYPE.headers, END_HEADERS, 1, fieldsOf("PUT", "/", "2"));
const UNENDED = frame(FRAME_TYPE.headers, 0, 1, fieldsOf("PUT", "/"));

const RULES: Readonly<Record<string, readonly [number[], string]>> = {
  "a frame has at most 16 KiB": [
    frame(FRAME_TYPE.data, 0, 1, Array(16_385).fill(0)),
    "goAway frameSize",
  ],
  "a ping has eight bytes": [frame(FRAME_TYPE.ping, 0, 0, [1]), "goAway frameSize"],
  "a client's stream is odd": [get(2), "goAway protocol"],
  "a body follows headers": [frame(FRAME_TYPE.data, 0, 1, [1]), "goAway protocol"],
  "padding fits its frame": [
    [...BEGUN, ...frame(FRAME_TYPE.data, FLAG.padded, 1, [2, 0])],
    "goAway protocol",
  ],
  "nothing interrupts headers": [[...UNENDED, ...get(3)], "goAway protocol"],
  "headers end": [
    [...UNENDED, ...times(400, () => frame(FRAME_TYPE.continuation, 0, 1, []))],
    "goAway enhanceYourCalm",
  ],
  "an index is in the table": [get(1, [0xbe]), "goAway compression"],
  "a window has 31 bits": [
    frame(FRAME_TYPE.windowUpdate, 0, 0, [127, 255, 255, 255]),
    "goAway flowControl",
  ],
  "a body has its length": [
    [...BEGUN, ...frame(FRAME_TYPE.data, END_STREAM, 1, [1])],
    "reset protocol",
  ],
  "a value has no line end": [get(1, literal("a", "b\r\nc: d")), "reset protocol"],
  "a name is in lower case": [get(1, literal("Host", "x")), "reset protocol"],
  "there is one path": [get(1, literal(":path", "/other")), "reset protocol"],
  "there are no chunks": [get(1, literal("transfer-encoding", "chunked")), "reset protocol"],
  "headers count as they are decoded": [
    get(1, [0x40, ...literal("a", "b".repeat(100)).slice(1), ...Array(9_000).fill(0xbe)]),
    "headers,data headers_too_large",
  ],
  "at most 16,384 streams are open": [
    times(16_385, (id) => frame(FRAME_TYPE.headers, END_HEADERS, id, fieldsOf("PUT", "/"))),
    "reset refusedStream",
  ],
};

Deno.test("each HTTP/2 protocol violation gets the matching GOAWAY, RST_STREAM or error response", async () => {
  for (const [rule, [bytes, answer]] of Object.entries(RULES)) {
    assertEquals((await answersTo([bytes])).filter(isNoCredit).join(), answer, rule);
  }
});

/** A request with a continuation, padding, a frame of an unknown type and trailers. */
const ELABORATE = [
  ...UNENDED,
  ...frame(FRAME_TYPE.continuation, END_HEADERS, 1, literal("a", "b")),
  ...frame(FRAME_TYPE.data, FLAG.padded, 1, [2, 7, 0, 0]),
  ...frame(99, 0, 0, [1]),
  ...frame(FRAME_TYPE.data, 0, 1, [8]),
  ...frame(FRAME_TYPE.headers, WHOLE | FLAG.priority, 1, [0, 0, 0, 0, 1, ...literal("c", "d")]),
];

Deno.test("a request is parsed correctly byte by byte, and corrupting any byte causes no internal error", async () => {
  const frames = await answersTo(ELABORATE.map((byte) => [byte]));
  assertEquals(frames.filter(isNoCredit), ["headers", "data 7,8"]);
  const damages = await fc.sample(fc.tuple(fc.nat(ELABORATE.length - 1), fc.nat(255)), {
    seed: 1,
    numRuns: 1_500,
  });
  const answers = new Set<string>();
  for (const [at, byte] of damages) {
    answers.add((await answersTo([ELABORATE.with(at, byte)])).join());
  }
  assert(answers.has("goAway compression") && !answers.has("reset internal"));
});

Deno.test("rapidly resetting streams cannot start more than 128 concurrent handlers", async () => {
  let handled = 0;
  const parts = Array.from(
    { length: 300 },
    (_, at) => [get(2 * at + 1), frame(FRAME_TYPE.reset, 0, 2 * at + 1, [0, 0, 0, 8])],
  ).flat();
  await answersTo(parts, () => new Promise(() => handled++));
  assertEquals(handled, 128);
});

Deno.test("a burst of 300 requests all get responses, spread over several event loop turns", async () => {
  let handled = 0;
  const inFirstTurn = Promise.withResolvers<number>();
  const counting: HttpHandler = (request) => {
    if (handled++ === 0) systemHost.scheduler.afterAllReads(() => inFirstTurn.resolve(handled));
    return echo(request);
  };
  assertEquals((await answersTo([times(300, get)], counting, () => handled === 300)).length, 600);
  assertEquals(await inFirstTurn.promise, UNQUEUED_COST_PER_POLL_MAX / REQUEST_COST);
});

Deno.test("awaitRoom lets four large responses be built at a time, and the next once one has been sent", async () => {
  let made = 0;
  const closed = frame(FRAME_TYPE.settings, 0, 0, [0, 4, 0, 0, 0, 0]);
  const parts = [closed, times(9, get), frame(FRAME_TYPE.windowUpdate, 0, 1, [0, 0, 0, 1])];
  const answers = await answersTo(
    parts,
    ({ awaitRoom }) => awaitRoom!().then(() => ok(`${made++}`)),
  );
  assertEquals(answers, ["settings", ...Array(4).fill("headers"), "data 0", "headers"]);
});

Deno.test("a response respects its stream's flow-control window", async () => {
  const parts = [
    frame(FRAME_TYPE.settings, 0, 0, [0, 4, 0, 0, 0, 2]),
    get(1),
    frame(FRAME_TYPE.windowUpdate, 0, 1, [0, 0, 0, 1]),
  ];
  assertEquals(await answersTo(parts, () => ok("abcde")), [
    "settings",
    "headers",
    "data ab",
    "data c",
  ]);
});

Deno.test("a response blocked by flow control is not corrupted by other responses written meanwhile", async () => {
  const more = (stream: number) => frame(FRAME_TYPE.windowUpdate, 0, stream, [0, 0, 0, 9]);
  const parts = [
    frame(FRAME_TYPE.settings, 0, 0, [0, 4, 0, 0, 0, 0]),
    get(1),
    get(3),
    more(1),
    more(3),
  ];
  const bodies = ["first", "other"];
  const answers = await answersTo(parts, () => ok(bodies.shift()!));
  assertEquals(answers.slice(-2), ["data first", "data other"]);
});

Deno.test("sendHead resolves only after the client has acknowledged a PING sent after the headers", async () => {
  const handle: HttpHandler = ({ sendHead }) =>
    sendHead!({ status: 200, headers: {} }).then(() => ok("done"));
  assertEquals(await answersTo([get(1), [], []], handle), ["headers", "ping"]);
  const pong = frame(FRAME_TYPE.ping, FLAG.ack, 0, Array(8).fill(0));
  assertEquals(await answersTo([get(1), get(3), pong], handle), [
    "headers",
    "ping",
    "headers",
    "ping",
    "data done",
  ]);
});

Deno.test("HpackDecoder rejects invalid Huffman padding and invalid dynamic table size updates", () => {
  assertEquals(new HpackDecoder().decode(Uint8Array.of(4, 0x81, 0x1f))[0]?.value, "a");
  for (const hex of ["048118", "04821fff", "0484ffffffff", "3fe21f", "8220"]) {
    assertThrows(() => new HpackDecoder().decode(Uint8Array.fromHex(hex)), DecodeError);
  }
});

Deno.test("random headers that nghttp2 compressed with HPACK are decoded correctly", async () => {
  const handle: HttpHandler = ({ headers }) =>
    ok(JSON.stringify([...headers].filter(([name]) => name.startsWith("x-"))));
  const listener = listen({
    host: systemHost,
    address: { host: "127.0.0.1", port: 0 },
    handle,
    limits: LISTENER_LIMITS,
    onPeerSocket() {},
    onClientSocket() {},
  });
  const session = connect(`http://127.0.0.1:${listener.port}`);
  // Frequent letters make the code shorter than the text, so that it is used.
  const values = (await fc.sample(fc.string(), { seed: 1, numRuns: 100 })).map((text) =>
    `e${text}${"e".repeat(60)}`
  );
  const fields = fc.dictionary(fc.constantFrom("x-a", "x-b", "x-c"), fc.constantFrom(...values));
  for (const headers of await fc.sample(fields, { seed: 1, numRuns: 300 })) {
    assertEquals(await json(session.request({ ...headers })), Object.entries(headers));
  }
  await new Promise<void>((resolve) => session.close(resolve));
  await listener.close();
});

Deno.test("HpackDecoder does not reuse the cached result of a repeated header block that changes the dynamic table", () => {
  const decoder = new HpackDecoder();
  const valuesOf = (block: number[]) =>
    decoder.decode(Uint8Array.from(block)).map(({ value }) => value);
  const add = (value: string) => literal("x", value).with(0, 0x40);
  const NEWEST = 0x80 | 62;
  valuesOf(add("a"));
  assertEquals([valuesOf([NEWEST]), valuesOf([NEWEST])], [["a"], ["a"]]);
  assertEquals(valuesOf([NEWEST, ...add("b")]), ["a", "b"]);
  assertEquals(valuesOf([NEWEST, ...add("b")]), ["b", "b"]);
  assertEquals(valuesOf([NEWEST]), ["b"]);
});

Deno.test("a read that leaves a request incomplete gets a frame, so that Nagle's algorithm sends the rest", async () => {
  const head = frame(FRAME_TYPE.headers, END_HEADERS, 1, fieldsOf("POST", "/"));
  const [part, last] = [0, END_STREAM].map((flags) => frame(FRAME_TYPE.data, flags, 1, [7]));
  const response = ["headers", "data 7,7"];
  assertEquals(await answersTo([head, part!, last!]), [
    "windowUpdate",
    "windowUpdate",
    ...response,
  ]);
  assertEquals(await answersTo([[...head, ...part!, ...last!]]), response);
});
