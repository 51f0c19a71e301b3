import { assert, assertEquals } from "@std/assert";
import { type Key, KEY_FIRST, keyFromBytes } from "@raftkv/core/kv";
import { Arena } from "../../../core/kv/records/arena.ts";
import { ArenaView } from "../../../core/kv/records/arena_view.ts";
import { ArenaCompactor } from "../../../core/kv/mvcc/arena_compactor.ts";
import { History } from "../../../core/kv/mvcc/history.ts";
import { RecordTable } from "../../../core/kv/mvcc/record_table.ts";
import type { StoredRecord } from "../../../core/kv/records/stored_record.ts";
import { pcg32 } from "../../../core/random.ts";
import { bytesOfText } from "./apply.ts";
import { heavy } from "../../support/heavy.ts";

const KEYS = 20_000;

Deno.test("mostly empty blocks are compacted, and all records remain", heavy, () => {
  const store = new Overwritten();
  for (let i = 0; i < 8 * KEYS; i++) store.overwrite();
  const { arena } = store;
  assert(arena.writtenBytes > 5 * arena.liveBytes, "most of what was written counts no more");
  assert(arena.capacityBytes < 1.7 * arena.liveBytes, `${arena.capacityBytes} bytes`);
  store.assertWhole();
});

Deno.test(
  "sparse blocks are compacted even when most of the arena's memory is live",
  heavy,
  () => {
    const store = new Overwritten({ keys: 4_000, revisionsKept: 40_000 });
    for (let i = 0; i < 100_000; i++) store.overwrite();
    const { arena } = store;
    assert(arena.capacityBytes < 1.35 * arena.liveBytes, `${arena.capacityBytes} bytes`);
    store.assertWhole();
  },
);

Deno.test("a view taken before compaction moved records still reads all of them", heavy, () => {
  const store = new Overwritten();
  for (let i = 0; i < 3 * KEYS; i++) store.overwrite();
  using view = new ArenaView(store.arena.views);
  const [records, history] = [store.records.view(view), store.history.view(view)];
  const shown = valuesOf((visit) => records.scan(KEY_FIRST, (_, record) => visit(record)));
  const past = valuesOf((visit) => history.scan(null, ({ record }) => visit(record)));
  for (let i = 0; i < 5 * KEYS; i++) store.overwrite();
  const isSame = shown === valuesOf((visit) => records.scan(KEY_FIRST, (_, each) => visit(each))) &&
    past === valuesOf((visit) => history.scan(null, ({ record }) => visit(record)));
  assert(isSame, "the views show what they showed");
});

/** Keys that are written again and again by chance, with a past that is dropped after a while. */
class Overwritten {
  readonly arena = new Arena();
  readonly records = new RecordTable(this.arena);
  readonly history = new History(this.arena);
  readonly #keys: number;
  readonly #revisionsKept: number;
  readonly #evacuation = new ArenaCompactor();
  readonly #random = pcg32(5);
  readonly #values = new Map<Key, string>();
  readonly #ended: { readonly key: Key; readonly revision: number; readonly value: string }[] = [];
  #dropped = 0;
  #revision = 0;

  constructor({ keys = KEYS, revisionsKept = 2_000 } = {}) {
    this.#keys = keys;
    this.#revisionsKept = revisionsKept;
  }

  overwrite(): void {
    const key = keyFromBytes(bytesOfText(`key${Math.floor(this.#random() * this.#keys)}`));
    const revision = ++this.#revision;
    const value = `${revision}`.padStart(150, "v");
    const before = this.records.get(key);
    const version = (before?.version ?? 0) + 1;
    const createRevision = before?.createRevision ?? revision;
    this.records.write({
      key,
      encoding: "text",
      createRevision,
      modRevision: revision,
      version,
      lease: 0,
      value: bytesOfText(value),
    });
    if (before !== undefined) {
      this.history.add({ record: before, endRevision: revision });
      this.#ended.push({ key, revision, value: this.#values.get(key) as string });
    }
    this.#values.set(key, value);
    while (this.#ended.length - this.#dropped > this.#revisionsKept) {
      const { key, revision } = this.#ended[this.#dropped++]!;
      assert(this.history.drop(key, revision) !== undefined);
    }
    this.#evacuation.advance(this);
  }

  assertWhole(): void {
    assertEquals(this.records.size, this.#values.size);
    for (const [key, value] of this.#values) {
      assertEquals(textOf(this.records.get(key) as StoredRecord), value);
    }
    assertEquals(this.history.size, this.#ended.length - this.#dropped);
    for (const { key, revision, value } of this.#ended.slice(this.#dropped)) {
      assertEquals(textOf(this.history.at(key, revision - 1) as StoredRecord), value);
    }
  }
}

function valuesOf(scan: (visit: (record: StoredRecord) => boolean) => void): string {
  const values: string[] = [];
  scan((record) => values.push(`${record.key} ${textOf(record)}`) > 0);
  return values.join();
}

function textOf({ value }: StoredRecord): string {
  return new TextDecoder().decode(value);
}
