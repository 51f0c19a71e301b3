/**
 * Storing what was read: order, limits, failures. Lines: however a stream is torn.
 *
 * @module
 */

import { assert, assertEquals, assertRejects } from "@std/assert";
import { rawJson } from "@raftkv/client";
import { BadLine } from "../../cli/failures.ts";
import type { PlacedPair } from "../../cli/commands/import/input.ts";
import { readLines } from "../../cli/commands/import/lines.ts";
import {
  IMPORT_BYTES,
  IMPORT_CONCURRENCY,
  importPairs,
} from "../../cli/commands/import/importer.ts";

const encoder = new TextEncoder();

/** The text in chunks of so many bytes, so that lines and characters are torn anywhere. */
function chunked(text: string | Uint8Array, size: number): ReadableStream<Uint8Array> {
  const bytes = typeof text === "string" ? encoder.encode(text) : text;
  const count = Math.ceil(bytes.length / size);
  return ReadableStream.from(
    Array.from({ length: count }, (_, index) => bytes.slice(index * size, (index + 1) * size)),
  );
}

Deno.test("lines come out whole, however the stream is torn", async () => {
  const text = '{"a": "ü☃"}\n\n  \r\n{"b": 1}\r\nlast';
  for (let size = 1; size < 40; size += 1) {
    const lines = await Array.fromAsync(readLines(chunked(text, size)));
    assertEquals(lines.map((line) => [line.number, line.text.trim()]), [
      [1, '{"a": "ü☃"}'],
      [4, '{"b": 1}'],
      [5, "last"],
    ]);
    assertEquals(lines.at(-1)?.endBytes, encoder.encode(text).length);
  }
});

Deno.test("bytes that are no UTF-8 and lines without end are refused with their number", async () => {
  const broken = new Uint8Array([...encoder.encode("{}\n"), 0x22, 0xff, 0x22, 0x0a]);
  const bad = await assertRejects(() => Array.fromAsync(readLines(chunked(broken, 2))), BadLine);
  assertEquals([bad.line, bad.message.split(":")[0]], [2, "Byte 2 (0xFF) is not UTF-8"]);
  const endless = "{}\n".padEnd(11_000_000, "x");
  const long = await assertRejects(
    () => Array.fromAsync(readLines(chunked(endless, 9_999))),
    BadLine,
  );
  assertEquals(long.line, 2);
});

/** Pairs with these keys, `k1` to `k…`; the value of each is its place. */
function pairs(keys: number | readonly string[]): readonly PlacedPair[] {
  const all = typeof keys === "number"
    ? Array.from({ length: keys }, (_, index) => `k${index + 1}`)
    : keys;
  return all.map((key, index) => ({
    pair: { key, value: rawJson(`${index + 1}`), line: index + 1 },
    place: index + 1,
  }));
}

Deno.test("as many requests are under way at once as the limit says", async () => {
  const waiting: (() => void)[] = [];
  let most = 0;
  const result = await importPairs({
    pairs: pairs(6 * IMPORT_CONCURRENCY),
    put: () => {
      const stored = new Promise<void>((resolve) => waiting.push(resolve));
      most = Math.max(most, waiting.length);
      // None is answered before as many are sent as may be.
      if (waiting.length >= IMPORT_CONCURRENCY) waiting.splice(0).forEach((resolve) => resolve());
      return stored;
    },
  });
  assertEquals(result, { stored: 6 * IMPORT_CONCURRENCY, leased: 0, failure: null });
  assertEquals(most, IMPORT_CONCURRENCY);
});

Deno.test("large values wait for one another, however few they are", async () => {
  const value = rawJson(`"${"x".repeat(IMPORT_BYTES / 2 - 2)}"`);
  const large = pairs(9).map(({ pair, place }) => ({ pair: { ...pair, value }, place }));
  let [underWay, most] = [0, 0];
  const { stored } = await importPairs({
    pairs: large,
    put: async () => {
      underWay += 1;
      most = Math.max(most, underWay);
      for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
      underWay -= 1;
    },
  });
  assertEquals([stored, most], [9, 2]);
});

Deno.test("of two pairs with one key the later one is sent after the earlier is stored", async () => {
  const log: string[] = [];
  await importPairs({
    pairs: pairs(["a", "b", "a"]),
    put: async ({ value }) => {
      log.push(`send ${value.json}`);
      for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
      log.push(`stored ${value.json}`);
    },
  });
  assert(log.indexOf("stored 1") < log.indexOf("send 3"), log.join(", "));
});

Deno.test("the first pair that failed is named, whichever failed sooner", async () => {
  for (const [soon, late] of [["k5", "k3"], ["k3", "k5"]]) {
    const result = await importPairs({
      pairs: pairs(20),
      put: async ({ key }) => {
        const turns = key === soon ? 200 : key === late ? 400 : 0;
        for (let turn = 0; turn < turns; turn += 1) await Promise.resolve();
        if (turns > 0) throw new Error("No luck");
      },
    });
    assertEquals([result.failure?.before, result.failure?.pair?.key], [2, "k3"]);
  }
});

Deno.test("an input that ends badly ends the import after what was under way", async () => {
  const result = await importPairs({
    pairs: (function* () {
      yield* pairs(4);
      throw new BadLine(5, "No pair");
    })(),
    put: () => Promise.resolve(),
  });
  assertEquals([result.stored, result.failure?.before, result.failure?.pair], [4, 4, undefined]);
});

Deno.test("an import goes on behind the pairs that are stored, and stops when it is told", async () => {
  const stop = new AbortController();
  const sent: string[] = [];
  const result = await importPairs({
    pairs: pairs(9),
    skip: 3,
    signal: stop.signal,
    put: ({ key }) => {
      sent.push(key);
      if (key === "k6") stop.abort();
      return Promise.resolve();
    },
  });
  assertEquals(sent, ["k4", "k5", "k6"]);
  assertEquals([result.stored, result.failure?.before], [3, 6]);
});
