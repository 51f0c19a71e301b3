import { assertEquals, assertLess } from "@std/assert";
import type { Key } from "@raftkv/core/kv";
import { type RecordReader, RecordTable } from "../../../core/kv/mvcc/record_table.ts";
import { Arena } from "../../../core/kv/records/arena.ts";
import { pcg32, type Random } from "../../../core/random.ts";
import type { BytesPerKey } from "./measure_heap.ts";
import { HEAP_MEASURING_FLAGS } from "../../support/probes/heap.ts";
import { heavy } from "../../support/heavy.ts";

const KEYS = 2_000;
/** Keys of which some begin others, with the smallest and the largest byte. */
const keyOf = (number: number) =>
  number.toString(3).replace(/[02]/g, (d) => d === "0" ? "\0" : "\xff") as Key;
const draw = (random: Random) => keyOf(Math.floor(random() * KEYS));

function write(table: RecordTable, key: Key, version: number): void {
  const rest = { createRevision: 1, modRevision: 1, lease: 0, value: new Uint8Array(0) };
  table.write({ key, version, encoding: "bytes", ...rest });
}

/** Compares all reads with those of a sorted list. */
function assertSame(reader: RecordReader, model: ReadonlyMap<Key, number>, random: Random): void {
  const keys = [...model.keys()].sort();
  assertEquals([reader.size, reader.lower(null)?.[0]], [keys.length, keys.at(-1)]);
  const descending: Key[] = [];
  for (let pair = reader.lower(null); pair !== undefined; pair = reader.lower(pair[0])) {
    descending.push(pair[0]);
  }
  assertEquals(descending.reverse().join(), keys.join());
  for (const start of ["" as Key, ...Array.from({ length: 40 }, () => draw(random))]) {
    const end = random() < 0.2 ? null : draw(random);
    const later = keys.filter((key) => key >= start);
    const scanned: string[] = [];
    reader.scan(start, (key, { version }) => scanned.push(`${key}${version}`) > 0);
    assertEquals(scanned.join(), later.map((key) => `${key}${model.get(key)}`).join());
    assertEquals(
      [reader.get(start)?.version, reader.ceiling(start)?.[0], reader.lower(start)?.[0]],
      [model.get(start), later[0], keys.findLast((key) => key < start)],
    );
    assertEquals(reader.count(start, end), later.filter((key) => end === null || key < end).length);
  }
}

Deno.test(
  "RecordTable and its views match a sorted list through random writes and deletes",
  heavy,
  () => {
    const random = pcg32(1);
    const arena = new Arena();
    const table = new RecordTable(arena);
    const model = new Map<Key, number>();
    for (let round = 0; round < 12; round++) {
      const [view, before] = [table.view(arena), new Map(model)];
      const putShare = round % 3 === 2 ? 0.01 : 0.9;
      for (let step = 1; step <= 3 * KEYS; step++) {
        const key = draw(random);
        if (random() < putShare) {
          write(table, key, step);
          model.set(key, step);
        } else {
          table.delete(key);
          model.delete(key);
        }
      }
      if (round % 3 === 1) {
        // A run across many pages with a gap in it, and then keys in no order.
        const run = [...model.keys()].sort().slice(round - 1, 1_200).filter((_, at) => at !== 500);
        const doomed = new Set([...run, ...[...model.keys()].slice(0, 50)]);
        table.deleteAll([...doomed].map((key) => table.get(key)!));
        for (const key of doomed) model.delete(key);
      }
      assertSame(table, model, random);
      assertSame(view, before, random);
    }
  },
);

Deno.test("merging a page into the previous one does not change an existing view", () => {
  const arena = new Arena();
  const table = new RecordTable(arena);
  const keys = Array.from({ length: 400 }, (_, number) => `${1_000 + number}` as Key);
  for (const key of keys) write(table, key, 1);
  const left = new Set(keys);
  // With a view before each deletion, the page before is always one that a view shares.
  for (const key of keys.filter((_, at) => at % 8 !== 0)) {
    const [view, before] = [table.view(arena), [...left]];
    table.delete(key);
    left.delete(key);
    const scanned: Key[] = [];
    view.scan("" as Key, (each) => scanned.push(each) > 0);
    assertEquals(scanned.join(), before.join());
  }
});

Deno.test(
  "a store uses under 48 bytes of JavaScript heap per key, for any insertion order",
  heavy,
  async () => {
    const script = import.meta.resolve("./measure_heap.ts");
    const args = ["run", "--quiet", HEAP_MEASURING_FLAGS, script];
    const { stdout } = await new Deno.Command(Deno.execPath(), { args, stderr: "inherit" })
      .output();
    const bytesPerKey: BytesPerKey = JSON.parse(new TextDecoder().decode(stdout));
    assertEquals(Object.keys(bytesPerKey), ["ascending", "descending", "scattered"]);
    // The change log has the 13 bytes of each key. A string of its own would take 32, and a slot 8.
    for (const [order, bytes] of Object.entries(bytesPerKey)) assertLess(bytes, 48, order);
  },
);
