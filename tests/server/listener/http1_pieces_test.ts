// Bytes may arrive in any pieces, one by one, and without end.

import { assert, assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import fc from "fast-check";
import { someMessages } from "./http1_messages.ts";
import { type Parsed, parsedOf, textOf } from "./http1_parsed.ts";

Deno.test("requests are the same, in whatever pieces they arrive", () => {
  let accepted = 0;
  fc.assert(
    fc.property(someMessages, fc.array(fc.nat(400)), (text, places) => {
      const cuts = [0, ...places.toSorted((a, b) => a - b), text.length];
      const pieces = cuts.slice(1).map((cut, at) => text.slice(cuts[at], cut));
      const whole = comparable(parsedOf([text]));
      assertEquals(comparable(parsedOf(pieces)), whole);
      assertEquals(comparable(parsedOf([...text])), whole);
      accepted += whole.requests.filter(({ failure }) => failure === undefined).length;
    }),
    { numRuns: 500 },
  );
  assert(accepted > 100, `${accepted} accepted requests`);
});

function comparable({ requests, arriving }: Parsed) {
  return {
    requests: requests.map((request) => ({
      ...request,
      body: textOf(request.body),
      failure: request.failure?.code,
    })),
    arriving,
  };
}

const HEAD = "PUT /a HTTP/1.1\r\nHost: h\r\n";
const CHUNKED = `${HEAD}Transfer-Encoding: chunked\r\n\r\n`;
const LONG: Readonly<Record<string, (size: number) => readonly string[]>> = {
  "a header, byte by byte": (size) => [HEAD, "X: ", ..."x".repeat(size)],
  "headers, byte by byte": (size) => [HEAD, ..."X:\r\n".repeat(size / 4)],
  "requests": (size) => ["GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n".repeat(size / 42)],
  "empty lines": (size) => ["\r\n".repeat(size / 2)],
  "spaces in a header": (size) => [`${HEAD}X: ${" ".repeat(size)}x\r\n\r\n`],
  "spaces before a colon": (size) => [`${HEAD}X${" ".repeat(size)}: x\r\n\r\n`],
  "colons": (size) => [`${HEAD}X${":".repeat(size)}\r\n\r\n`],
  "commas": (size) => [`${HEAD}Connection: ${",".repeat(size)}\r\n\r\n`],
  "slashes": (size) => [`GET ${"/".repeat(size)} HTTP/1.1\r\nHost: h\r\n\r\n`],
  "a host": (size) => [`${HEAD.slice(0, -2)}${":".repeat(size)}\r\n\r\n`],
  "chunks of a byte": (size) => [`${CHUNKED}${"1\r\nx\r\n".repeat(size / 6)}0\r\n\r\n`],
  "chunks, byte by byte": (size) => [CHUNKED, ..."1\r\nx\r\n".repeat(size / 6)],
  "extensions, byte by byte": (
    size,
  ) => [CHUNKED, ...`1;${"x".repeat(60)}\r\nx\r\n`.repeat(size / 67)],
  "a size": (size) => [`${CHUNKED}${"0".repeat(size)}`],
};

// tests/tools/linear_regexps_test.ts covers the work of the parser's regular expressions.
for (const [name, piecesOf] of Object.entries(LONG)) {
  Deno.test(`the bytes read and copied grow linearly with the input: ${name}`, () => {
    const [small, large] = [workFor(piecesOf(32_768)), workFor(piecesOf(131_072))];
    assert(small > 0 && large < 5 * small, `${small} bytes, and ${large} for four times the input`);
  });
}

/** Parses the pieces, and counts the bytes that are read from the input buffer or copied. */
function workFor(pieces: readonly string[]): number {
  let bytes = 0;
  const { alloc } = Buffer;
  const { set } = Uint8Array.prototype;
  const originals = new Map<unknown, Buffer>();
  const get = (buffer: Buffer, key: string | symbol) => {
    const value = Reflect.get(buffer, key);
    bytes++;
    return typeof value !== "function" ? value : (...args: unknown[]) => {
      const result = value.apply(buffer, args.map((arg) => originals.get(arg) ?? arg));
      if (key === "toString") bytes += result.length;
      else if (key === "copy") bytes += result;
      else if (key !== "subarray" && key !== "set") bytes += buffer.length;
      return result;
    };
  };
  Buffer.alloc = (size) => {
    const buffer = alloc(size);
    const counted = new Proxy<typeof buffer>(buffer, { get });
    originals.set(counted, buffer);
    return counted;
  };
  Uint8Array.prototype.set = function (source, offset) {
    bytes += source.length;
    set.call(this, source, offset);
  };
  try {
    parsedOf(pieces, { headerBytesMax: 1_048_576 });
    return bytes;
  } finally {
    Buffer.alloc = alloc;
    Reflect.deleteProperty(Uint8Array.prototype, "set");
  }
}
