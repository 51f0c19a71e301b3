// Bytes may arrive in any pieces, one by one, and without end.

import { assert, assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import * as fc from "fast-check";
import { someMessages } from "./http1_messages.ts";
import { type Parsed, parsedOf, textOf } from "./http1_parsed.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test(
  "Http1Parser gives the same requests however the input is split into reads",
  heavy,
  async () => {
    let accepted = 0;
    await fc.assert(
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
  },
);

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

const SIZE = 131_072;
/** A parser that reads each byte again for every further one needs a thousand times more. */
const WORK_MAX = 50 * SIZE;
const HEAD = "PUT /a HTTP/1.1\r\nHost: h\r\n";
const CHUNKED = `${HEAD}Transfer-Encoding: chunked\r\n\r\n`;
const LONG: Readonly<Record<string, readonly string[]>> = {
  "one header value arriving byte by byte": [HEAD, "X: ", ..."x".repeat(SIZE)],
  "short headers arriving byte by byte": [HEAD, ..."X:\r\n".repeat(SIZE / 4)],
  "requests": ["GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n".repeat(SIZE / 42)],
  "empty lines": ["\r\n".repeat(SIZE / 2)],
  "spaces in a header": [`${HEAD}X: ${" ".repeat(SIZE)}x\r\n\r\n`],
  "spaces before a colon": [`${HEAD}X${" ".repeat(SIZE)}: x\r\n\r\n`],
  "colons": [`${HEAD}X${":".repeat(SIZE)}\r\n\r\n`],
  "commas": [`${HEAD}Connection: ${",".repeat(SIZE)}\r\n\r\n`],
  "slashes": [`GET ${"/".repeat(SIZE)} HTTP/1.1\r\nHost: h\r\n\r\n`],
  "colons in the Host header": [`${HEAD.slice(0, -2)}${":".repeat(SIZE)}\r\n\r\n`],
  "one-byte chunks": [`${CHUNKED}${"1\r\nx\r\n".repeat(SIZE / 6)}0\r\n\r\n`],
  "chunks arriving byte by byte": [CHUNKED, ..."1\r\nx\r\n".repeat(SIZE / 6)],
  "chunk extensions arriving byte by byte": [
    CHUNKED,
    ...`1;${"x".repeat(60)}\r\nx\r\n`.repeat(SIZE / 67),
  ],
  "zeros in a chunk size": [`${CHUNKED}${"0".repeat(SIZE)}`],
};

// tests/tools/linear_regexps_test.ts covers the work of the parser's regular expressions.
for (const [name, pieces] of Object.entries(LONG)) {
  Deno.test(`Http1Parser does only linear work on 128 KiB of ${name}`, heavy, () => {
    assert(workFor(pieces) > 0);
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
    assert(++bytes < WORK_MAX, "The parser reads or copies its input too often");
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
    parsedOf(pieces, { headerBytesMax: 2 * SIZE });
    return bytes;
  } finally {
    Buffer.alloc = alloc;
    Reflect.deleteProperty(Uint8Array.prototype, "set");
  }
}
