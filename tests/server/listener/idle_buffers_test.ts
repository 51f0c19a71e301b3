// No limit counts the buffers of a connection between its requests, so they must be small.

import { assertEquals } from "@std/assert";
import { Http1Parser } from "../../../server/listener/http1/parser.ts";
import { AdaptiveReadSpace } from "../../../server/listener/read_buffer.ts";

Deno.test("AdaptiveReadSpace grows while reads fill it and shrinks after a read that does not", () => {
  const buffer = new AdaptiveReadSpace((bytes) => bytes.slice());
  const sizes = [10, 4_096, 16_384, 65_536, 30_000, 10].map((sizeBytes) => {
    buffer.space.fill(7);
    assertEquals(buffer.take(sizeBytes).lastIndexOf(7), sizeBytes - 1);
    return buffer.space.length;
  });
  assertEquals(sizes, [4_096, 16_384, 65_536, 65_536, 16_384, 16_384]);
});

Deno.test("Http1Parser returns to its 4 KiB buffer after a large body", () => {
  const body = "x".repeat(0x20000);
  const framings = [
    `Content-Length: ${body.length}\r\n\r\n${body}`,
    `Transfer-Encoding: chunked\r\n\r\n20000\r\n${body}\r\n0\r\n\r\n`,
  ];
  for (const framed of framings) {
    const parser = new Http1Parser({ headerBytesMax: 16_384 });
    let request = null;
    for (let rest = `PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\n${framed}`; rest !== "";) {
      const { written } = new TextEncoder().encodeInto(rest, parser.space());
      rest = rest.slice(written);
      parser.received(written);
      request = parser.next();
    }
    assertEquals([request?.body.length, parser.space().length], [body.length, 4_096]);
  }
});
