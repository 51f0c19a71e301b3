// The client's own WebSocket, on a connection whose bytes the test decides.

import { concatBytes } from "@raftkv/core/bytes";
import { createHash } from "node:crypto";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { encodeFrame, OPCODES } from "../../../client/runtime/frames.ts";
import { TcpWebSocket } from "../../../client/runtime/tcp_web_socket.ts";
import { until } from "../../support/harness/until.ts";

const encode = (text: string) => new TextEncoder().encode(text);

/** Returns a frame of a server, from its first byte and its payload. */
function frameOf(first: number, payload: Uint8Array): Uint8Array {
  const { length } = payload;
  const size = length < 126
    ? [length]
    : length < 65_536
    ? [126, length >> 8, length]
    : [127, 0, 0, 0, 0, 0, length >> 16, length >> 8, length];
  return concatBytes([Uint8Array.of(first, ...size), payload]);
}

/** Returns the opcode and the text of a client's short frame. */
function unmasked(frame: Uint8Array): [number, string] {
  const payload = frame.subarray(6).map((byte, at) => byte ^ frame[2 + at % 4]!);
  return [frame[0]! & 0x0f, new TextDecoder().decode(payload)];
}

/** Opens a socket, and returns it once it has sent its handshake. */
async function dialed() {
  const written: Uint8Array[] = [];
  const events: unknown[] = [];
  const { readable: chunks, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const writer = writable.getWriter();
  const connection = {
    write: (bytes: Uint8Array) => written.push(bytes),
    chunks,
    ref() {},
    unref() {},
  };
  let signal: AbortSignal;
  const socket = new TcpWebSocket(new URL("ws://kv.test:81/store/v1/ws"), {
    protocol: "raftkv.v1",
    dial: (_url, ending) => (signal = ending, connection),
  });
  for (const type of ["open", "close", "message"]) {
    socket.addEventListener(type, ({ data }) => events.push(type === "message" ? data : type));
  }
  await until("the handshake", () => written.length > 0);
  const request = new TextDecoder().decode(written.pop());
  const key = /Sec-WebSocket-Key: (.*)/.exec(request)![1];
  const proof = createHash("sha1").update(`${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`);
  const accepted = `HTTP/1.1 101 OK\r\nsec-websocket-accept: ${proof.digest("base64")}\r\n\r\n`;
  return { socket, request, accepted, written, events, writer, signal: signal! };
}

Deno.test("TcpWebSocket decodes messages of every length encoding, however the bytes are chunked", async () => {
  const texts = [0, 1, 125, 126, 65_535, 65_536].map((length) => "x".repeat(length));
  for (const [size, sent] of [[1, texts.slice(0, 4)], [997, texts], [Infinity, texts]] as const) {
    const { socket, request, accepted, events, writer } = await dialed();
    assertStringIncludes(request, "GET /store/v1/ws HTTP/1.1\r\nHost: kv.test:81\r\n");
    const bytes = concatBytes([
      encode(accepted),
      ...sent.map((text) => frameOf(0x81, encode(text))),
    ]);
    for (let at = 0; at < bytes.length; at += size) void writer.write(bytes.slice(at, at + size));
    void writer.close();
    await until("the end", () => events.includes("close"));
    assertEquals(events.filter((each) => each !== undefined), ["open", ...sent, "close"]);
    socket.close();
  }
});

Deno.test("TcpWebSocket responds to a ping between message fragments, and joins a character split across them", async () => {
  const { socket, accepted, written, events, writer } = await dialed();
  const euro = encode("€");
  void writer.write(concatBytes([
    encode(accepted),
    frameOf(0x01, euro.subarray(0, 1)),
    frameOf(0x89, encode("there?")),
    frameOf(0x8a, encode("")),
    frameOf(0x80, euro.subarray(1)),
  ]));
  await until("the message", () => events.includes("€"));
  socket.send("ä");
  assertEquals(written.map(unmasked), [[OPCODES.pong, "there?"], [OPCODES.text, "ä"]]);
  socket.close();
});

Deno.test("TcpWebSocket emits an empty message event for a partial frame as a sign of life", async () => {
  const { socket, accepted, events, writer } = await dialed();
  void writer.write(concatBytes([encode(accepted), frameOf(0x81, encode("large")).subarray(0, 4)]));
  await until("a sign of life", () => events.length > 1);
  assertEquals(events, ["open", undefined]);
  socket.close();
});

const REFUSALS: Readonly<Record<string, (accepted: string) => string>> = {
  "a status other than 101": (accepted) => accepted.replace("101", "200"),
  "a wrong Sec-WebSocket-Accept header": (accepted) => accepted.replace("accept: ", "accept: x"),
  "an overlong response header": () => "x".repeat(20_000),
};

for (const [name, responseOf] of Object.entries(REFUSALS)) {
  Deno.test(`${name} fails the WebSocket handshake and closes the connection`, async () => {
    const { accepted, written, events, writer, signal } = await dialed();
    void writer.write(encode(responseOf(accepted)));
    await until("the end", () => signal.aborted);
    assertEquals([events, written], [["close"], []]);
  });
}

const ENDINGS: Readonly<Record<string, readonly number[]>> = {
  "a close frame": [0x88, 0],
  "a binary frame": [0x82, 0],
  "a compressed frame": [0xc1, 0],
  "a masked frame": [0x81, 0x80, 0, 0, 0, 0],
  "an unexpected continuation frame": [0x80, 0],
};

for (const [name, bytes] of Object.entries(ENDINGS)) {
  Deno.test(`${name} closes the WebSocket, and later frames are ignored`, async () => {
    const { accepted, written, events, writer, signal } = await dialed();
    void writer.write(
      concatBytes([encode(accepted), Uint8Array.from(bytes), frameOf(0x81, encode("x"))]),
    );
    await until("the end", () => signal.aborted);
    assertEquals(events, ["open", "close"]);
    assert(written.length === 1 && unmasked(written[0]!)[0] === OPCODES.close);
  });
}

Deno.test("encodeFrame masks the payload and uses the shortest length encoding", () => {
  const heads = [
    [125, [0xfd]],
    [126, [0xfe, 0, 126]],
    [65_535, [0xfe, 255, 255]],
    [65_536, [0xff, 0, 0, 0, 0, 0, 1, 0, 0]],
  ] as const;
  for (const [length, head] of heads) {
    const frame = encodeFrame(OPCODES.text, new Uint8Array(length).fill(7));
    const rest = frame.subarray(1 + head.length);
    assertEquals([...frame.subarray(0, 1 + head.length)], [0x81, ...head]);
    assertEquals(rest.length, 4 + length);
    assert(rest.subarray(4).every((byte, at) => (byte ^ rest[at % 4]!) === 7));
  }
});
