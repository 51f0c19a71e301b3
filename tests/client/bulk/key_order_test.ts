import { assertEquals } from "@std/assert";
import { compareKeys } from "@raftkv/client/bulk";
import { escapeBytes } from "@raftkv/core/codec";
import { keyFromBytes } from "@raftkv/core/kv";
import * as fc from "fast-check";

Deno.test("compareKeys orders keys by their bytes, whether or not they are valid UTF-8", async () => {
  const encoded = fc.string({ unit: "binary", maxLength: 2 })
    .map((text) => [...new TextEncoder().encode(text)]);
  const part = fc.oneof(encoded, fc.array(fc.integer({ min: 0, max: 255 }), { maxLength: 2 }));
  const bytes = fc.array(part, { maxLength: 3 }).map((parts) => Uint8Array.from(parts.flat()));
  const shown = (key: Uint8Array) => escapeBytes(keyFromBytes(key));
  await fc.assert(
    fc.property(bytes, bytes, (a, b) => {
      assertEquals(compareKeys(shown(a), shown(b)), a.toHex().localeCompare(b.toHex(), "en"));
    }),
    { seed: 1, numRuns: 2_000 },
  );
});
