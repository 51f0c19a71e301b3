// Storing what was read: order, limits, failures. Lines: however a stream is torn.

import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { importCommand } from "../../../../cli/commands/import.ts";
import { KvError, rawJson } from "@raftkv/client";
import { BadLine } from "../../../../cli/failures.ts";
import { BATCH_PAIRS_MAX, type PairWriter } from "../../../../cli/commands/import/batch.ts";
import type { PairWithProgress } from "../../../../cli/sources/input.ts";
import { readNonBlankLines } from "../../../../cli/sources/lines.ts";
import { TextStream } from "../../../../cli/sources/text_stream.ts";
import {
  IMPORT_CONCURRENCY,
  type ImportOptions,
  importPairs,
  IN_FLIGHT_BYTES_MAX,
} from "../../../../cli/commands/import/importer.ts";
import { until } from "../../../support/harness/until.ts";
import { withNode } from "../../in_process_node.ts";

const encoder = new TextEncoder();

/** The text in chunks of so many bytes, so that lines and characters are torn anywhere. */
function chunked(text: string | Uint8Array, size: number): ReadableStream<Uint8Array> {
  const bytes = typeof text === "string" ? encoder.encode(text) : text;
  const count = Math.ceil(bytes.length / size);
  return ReadableStream.from(
    Array.from({ length: count }, (_, index) => bytes.slice(index * size, (index + 1) * size)),
  );
}

Deno.test("readLines returns complete lines for any chunk size", async () => {
  const text = '{"a": "ü☃"}\n\n  \r\n{"b": 1}\r\nlast';
  for (let size = 1; size < 40; size += 1) {
    const stream = new TextStream(chunked(`\ufeff${text}`, size));
    assertEquals(await stream.peekLine(), '{"a": "ü☃"}');
    const lines = await Array.fromAsync(readNonBlankLines(stream));
    assertEquals(lines.map((line) => [line.number, line.text.trim()]), [
      [1, '{"a": "ü☃"}'],
      [4, '{"b": 1}'],
      [5, "last"],
    ]);
    assertEquals(stream.bytesRead, 3 + encoder.encode(text).length);
  }
});

Deno.test("a stream of lines fails at an invalid byte, and keeps only the start of an endless line", async () => {
  const broken = new Uint8Array([...encoder.encode("{}\n".repeat(9)), 0x22, 0xff, 0x22, 0x0a]);
  for (const size of [2, 99]) {
    const lines = readNonBlankLines(new TextStream(chunked(broken, size)));
    for (let number = 1; number <= 9; number++) {
      assertEquals((await lines.next()).value.number, number);
    }
    assertEquals((await assertRejects(() => lines.next(), BadLine, "neither UTF-8")).line, 10);
  }
  const [long, next] = await Array.fromAsync(
    readNonBlankLines(new TextStream(chunked(`${" ".repeat(12_000_000)}x\n{}`, 99_999))),
  );
  assert(long!.text.length < 11_000_000);
  assertEquals([long!.number, next], [1, { number: 2, text: "{}" }]);
});

/** Pairs with these keys, `k1` to `k…`; the value of each is its place. */
function pairs(keys: number | readonly string[]): readonly PairWithProgress[] {
  const all = typeof keys === "number"
    ? Array.from({ length: keys }, (_, index) => `k${index + 1}`)
    : keys;
  return all.map((key, index) => ({
    pair: { key, value: rawJson(`${index + 1}`), line: index + 1 },
    place: index + 1,
  }));
}

/** Imports through one writer. No pair has waited too long, unless the options say so. */
function importWith(writer: PairWriter, options: Partial<ImportOptions>) {
  return importPairs({ pairs: [], writerOf: () => writer, after: () => () => {}, ...options });
}

/** Returns a writer that notes the keys of each transaction. */
function recorder(sent: string[][]): PairWriter {
  return (batch) => Promise.resolve(sent.push(batch.map(({ key }) => key)));
}

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn += 1) await Promise.resolve();
}

Deno.test("importPairs keeps IMPORT_CONCURRENCY full batches in flight", async () => {
  const waiting: (() => void)[] = [];
  const sizes = new Set<number>();
  const count = 3 * IMPORT_CONCURRENCY * BATCH_PAIRS_MAX;
  let most = 0;
  const result = await importWith((batch) => {
    const stored = new Promise<void>((resolve) => waiting.push(resolve));
    sizes.add(batch.length);
    most = Math.max(most, waiting.length);
    // None is answered before the import can do nothing but wait.
    if (waiting.length === 1) setTimeout(() => waiting.splice(0).forEach((resolve) => resolve()));
    return stored;
  }, { pairs: pairs(count) });
  assertEquals(result, { stored: count, leased: 0, failure: null });
  assertEquals([most, [...sizes]], [IMPORT_CONCURRENCY, [BATCH_PAIRS_MAX]]);
});

Deno.test("importPairs limits the bytes in flight when values are large", async () => {
  const value = rawJson(`"${"x".repeat(IN_FLIGHT_BYTES_MAX / 2 - 10)}"`);
  const large = pairs(9).map(({ pair, place }) => ({ pair: { ...pair, value }, place }));
  let [underWay, most] = [0, 0];
  const { stored } = await importWith(async (batch) => {
    underWay += batch.length;
    most = Math.max(most, underWay);
    await turns(200);
    underWay -= batch.length;
  }, { pairs: large });
  assertEquals([stored, most], [9, 2]);
});

Deno.test("importPairs sends a repeated key only after its earlier write has completed", async () => {
  const log: string[] = [];
  await importWith(async (batch) => {
    log.push(`send ${batch.map(({ value }) => value.json)}`);
    await turns(200);
    log.push("stored");
  }, { pairs: pairs(["a", "b", "a", "c"]) });
  assertEquals(log, ["send 1,2", "stored", "send 3,4", "stored"]);
});

Deno.test("importPairs never batches pairs that use different writers into one transaction", async () => {
  const [small, large]: [string[][], string[][]] = [[], []];
  const [ofSmall, ofLarge] = [recorder(small), recorder(large)];
  await importWith(ofSmall, {
    pairs: pairs(["a", "b", "C", "D", "e"]),
    writerOf: ({ key }) => key < "a" ? ofLarge : ofSmall,
  });
  assertEquals([small, large], [[["a", "b"], ["e"]], [["C", "D"]]]);
});

Deno.test("importPairs reports the first rejected pair and stores all pairs before it", async () => {
  for (const [soon, late] of [["k200", "k77"], ["k77", "k200"], ["k78", "k77"]]) {
    const stored = new Set<string>();
    const { failure } = await importWith(async (batch) => {
      const has = (key?: string) => batch.some((pair) => pair.key === key);
      await turns(has(late) ? 9_000 : 10);
      if (has(soon) || has(late)) throw new Error("No luck");
      for (const { key } of batch) stored.add(key);
    }, { pairs: pairs(300) });
    assertEquals([failure?.before, failure?.pair?.key], [76, "k77"]);
    assert(pairs(76).every(({ pair }) => stored.has(pair.key)));
    assert(!stored.has("k79"));
  }
});

Deno.test("importPairs starts no new batch while it searches a failed batch for the rejected pair", async () => {
  const { stored } = await importWith(async (batch) => {
    if (batch[0]!.key !== "k1") return;
    await turns(9_000);
    throw new Error("No luck");
  }, { pairs: pairs(4 * IMPORT_CONCURRENCY * BATCH_PAIRS_MAX) });
  assertEquals(stored, (IMPORT_CONCURRENCY - 1) * BATCH_PAIRS_MAX);
});

Deno.test("import's help states how many keys after a rejected key may still be stored", () => {
  const most = (IMPORT_CONCURRENCY * BATCH_PAIRS_MAX - 1).toLocaleString("en-US");
  assert(importCommand.details!.some((text) => text.includes(`up to ${most} after it`)));
});

Deno.test("import reports the line of a value that is nested too deeply, at any excess depth", () =>
  withNode(async ({ kv, command }) => {
    for (const depth of [101, 196, 197, 199, 200, 300]) {
      const deep = "[".repeat(depth) + "]".repeat(depth);
      const stdin = `{"key":"a","value":${depth}}\n{"key":"b","value":${deep}}\n`;
      const { code, stderr } = await command("import - --format raftkv", { stdin });
      assertMatch(stderr, /^error: Cannot store b of line 2: .* nests deeper .* --skip 2\n$/);
      assertEquals([code, (await kv.get("a"))?.value], [1, depth]);
    }
  }));

Deno.test("importPairs does not split and resend a batch that failed with a timeout", async () => {
  for (const outcome of ["unknown", "not_applied"] as const) {
    const retryable = outcome === "not_applied";
    const error = new KvError("No luck", { code: "timeout", retryable, outcome });
    let requests = 0;
    const { failure } = await importWith(() => {
      requests += 1;
      return Promise.reject(error);
    }, { pairs: pairs(20) });
    assertEquals([requests, failure?.before, failure?.error], [1, 0, error]);
  }
});

Deno.test("importPairs counts pairs with an unknown outcome separately, even after an earlier pair was rejected", async () => {
  const { stored, failure } = await importWith(async ([first]) => {
    await turns(9_000);
    if (first!.line === 1) throw new Error("No luck");
    if (first!.line! > 2 * BATCH_PAIRS_MAX) {
      throw new KvError("No response", { code: "timeout", retryable: false, outcome: "unknown" });
    }
  }, { pairs: pairs(2 * BATCH_PAIRS_MAX + 5) });
  assertEquals([failure?.before, stored, failure?.unknown], [0, BATCH_PAIRS_MAX, 5]);
});

Deno.test("importPairs stores the pairs before a bad input line, then fails", async () => {
  const result = await importWith(recorder([]), {
    pairs: (function* () {
      yield* pairs(4);
      throw new BadLine(5, "No pair");
    })(),
  });
  assertEquals([result.stored, result.failure?.before, result.failure?.pair], [4, 4, undefined]);
});

Deno.test("importPairs skips the given number of pairs, and stops when its signal aborts", async () => {
  const stop = new AbortController();
  const sent: string[][] = [];
  const result = await importWith((batch) => {
    stop.abort();
    return recorder(sent)(batch);
  }, { pairs: pairs(300), skip: 3, signal: stop.signal });
  assertEquals(sent.map((keys) => [keys[0], keys.length]), [["k4", BATCH_PAIRS_MAX]]);
  assertEquals([result.stored, result.failure?.before], [BATCH_PAIRS_MAX, 3 + BATCH_PAIRS_MAX]);
});

Deno.test("import stores pairs from a pipe before the input ends", () =>
  withNode(async ({ kv, command }) => {
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    const importing = command("import - --format raftkv", { stdinStream: readable });
    const pipe = writable.getWriter();
    await pipe.write(encoder.encode('{"key":"a","value":1}\n{"key":"b","value":2}\n'));
    await until("both keys", async () => await kv.count() === 2);
    await pipe.close();
    assertEquals((await importing).code, 0);
  }));

Deno.test("import batches many keys per revision, even with maximum-length keys and large values", () =>
  withNode(async ({ kv, command }) => {
    const lines = [
      ...Array.from({ length: 1_000 }, (_, at) => ({ key: `k${at}`, value: at })),
      ...Array.from({ length: 128 }, (_, at) => ({ key: `${at}`.padEnd(2_048, "\x01"), value: 1 })),
      ...Array.from({ length: 8 }, (_, at) => ({ key: `v${at}`, value: "☃".repeat(99_000) })),
    ];
    const files = { "pairs.ndjson": lines.map((line) => JSON.stringify(line)).join("\n") };
    assertEquals((await command("import pairs.ndjson --timeout 60s", { files })).code, 0);
    const { revision } = await kv.put("last", 1);
    assertEquals(await kv.count(), lines.length + 1);
    assert(revision < lines.length / 10, `${revision}`);
  }));
