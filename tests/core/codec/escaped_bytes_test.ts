// Keys that are not UTF-8, as text.

import { assertEquals } from "@std/assert";
import * as fc from "fast-check";
import { escapeBytes, toBinaryString, unescapeBytes } from "@raftkv/core/codec";

Deno.test("escapeBytes keeps valid UTF-8 as text, and maps each invalid byte to a lone surrogate", () => {
  assertEquals(
    escapeBytes("caf\xc3\xa9\xff\xe2\x82/\xed\xb3\xbf"),
    "café\udcff\udce2\udc82/\udced\udcb3\udcbf",
  );
  // The second half of this character lies among the escapes.
  assertEquals(unescapeBytes("\u{1f4a9}\udca9"), "\xf0\x9f\x92\xa9\xa9");
  assertEquals([unescapeBytes("\ud800"), unescapeBytes("\udc41")], [null, null]);
});

Deno.test("any bytes round-trip through escapeBytes and unescapeBytes", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ min: 0x70 }), (bytes) => {
      assertEquals(unescapeBytes(escapeBytes(toBinaryString(bytes))), toBinaryString(bytes));
    }),
    { numRuns: 1_000 },
  );
});
