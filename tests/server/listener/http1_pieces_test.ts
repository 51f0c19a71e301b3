// Bytes may arrive in any pieces, one by one, and without end.

import { assert, assertEquals } from "@std/assert";
import process from "node:process";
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

const SIZE = 1_048_576;
const HEAD = "PUT /a HTTP/1.1\r\nHost: h\r\n";
const CHUNKED = `${HEAD}Transfer-Encoding: chunked\r\n\r\n`;
const LONG: Readonly<Record<string, readonly string[]>> = {
  "a header, byte by byte": [HEAD, "X: ", ..."x".repeat(SIZE)],
  "headers, byte by byte": [HEAD, ..."X:\r\n".repeat(SIZE / 4)],
  "requests": ["GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n".repeat(SIZE / 42)],
  "empty lines": ["\r\n".repeat(SIZE / 2)],
  "spaces in a header": [`${HEAD}X: ${" ".repeat(SIZE)}x\r\n\r\n`],
  "spaces before a colon": [`${HEAD}X${" ".repeat(SIZE)}: x\r\n\r\n`],
  "colons": [`${HEAD}X${":".repeat(SIZE)}\r\n\r\n`],
  "commas": [`${HEAD}Connection: ${",".repeat(SIZE)}\r\n\r\n`],
  "slashes": [`GET ${"/".repeat(SIZE)} HTTP/1.1\r\nHost: h\r\n\r\n`],
  "a host": [`${HEAD.slice(0, -2)}${":".repeat(SIZE)}\r\n\r\n`],
  "chunks of a byte": [`${CHUNKED}${"1\r\nx\r\n".repeat(SIZE / 6)}0\r\n\r\n`],
  "chunks, byte by byte": [CHUNKED, ..."1\r\nx\r\n".repeat(SIZE / 6)],
  "extensions, byte by byte": [CHUNKED, ...`1;${"x".repeat(60)}\r\nx\r\n`.repeat(SIZE / 67)],
  "a size": [`${CHUNKED}${"0".repeat(SIZE)}`],
};

for (const [name, pieces] of Object.entries(LONG)) {
  // One that looks at each byte again for every further one takes minutes.
  Deno.test(`a mebibyte takes time linear in its size: ${name}`, () => {
    const before = process.threadCpuUsage();
    parsedOf(pieces, { headerBytesMax: 2 * SIZE });
    const { user, system } = process.threadCpuUsage(before);
    assert(user + system < 5_000_000, `${(user + system) / 1_000} ms`);
  });
}
