// Answers with much in them are written some in a turn, over HTTP and WebSocket, and are the
// same as if they had been written at once.

import { assert, assertEquals } from "@std/assert";
import { LIMITS } from "@raftkv/core";
import type { Key, KvRecord, OperationResult, TxnResponse } from "@raftkv/core/kv";
import { keyResponseJson, listJson } from "../../../server/json/kv_json.ts";
import {
  type ChunkedText,
  finishTextIfOneStep,
  type TextBuildingSteps,
} from "../../../server/json/chunked_text.ts";
import { deleteRangeResponseJson, txnJson } from "../../../server/json/txn_json.ts";
import { onEachSlice, spendBudget } from "../../support/probes/spent_budget.ts";
import { appUnderTest } from "../app_under_test.ts";

/** Counts the values that are written. */
class Pen {
  written = 0;

  record(at: number, sizeBytes: number): KvRecord {
    const value = new Uint8Array(sizeBytes).fill(97);
    const record = {
      key: `k${at}` as Key,
      encoding: "text" as const,
      createRevision: 2,
      modRevision: 2,
      version: 1,
    };
    const get = () => {
      this.written++;
      return value;
    };
    return Object.defineProperty(record, "value", { get }) as unknown as KvRecord;
  }

  records(count: number, sizeBytes: number): KvRecord[] {
    return Array.from({ length: count }, (_, at) => this.record(at, sizeBytes));
  }
}

/** The most values that were written between two yields, and the whole. */
function slicesOf(
  pen: Pen,
  slices: TextBuildingSteps,
): { readonly most: number; readonly text: string } {
  let most = 0;
  for (;;) {
    const before = pen.written;
    const next = slices.next();
    most = Math.max(most, pen.written - before);
    if (next.done === true) return { most, text: next.value };
  }
}

const range = (records: readonly KvRecord[]): OperationResult => (
  { kind: "range", records, count: records.length, more: false, keysOnly: false }
);
const committed = (results: readonly OperationResult[]): TxnResponse => (
  { kind: "committed", revision: 9, succeeded: true, results }
);

Deno.test("large list, transaction and delete responses are serialized a few values per step", () => {
  const size = LIMITS.valueBytesMax;
  for (
    const [count, sizeBytes, most] of [[2, size, 1], [64, 32_768, 8], [2_000, 1_000, 250]] as const
  ) {
    const pen = new Pen();
    const records = pen.records(count, sizeBytes);
    const nested: OperationResult = { kind: "commit", succeeded: true, results: [range(records)] };
    const deletion = { kind: "delete", deleted: count, prevKvs: records } as const;
    for (
      const slices of [
        listJson(records, { cursor: null, revision: 9 }),
        txnJson(committed([range(records)])),
        txnJson(committed([nested])),
        txnJson(committed([deletion])),
        txnJson(committed(records.map((record) => range([record])))),
        deleteRangeResponseJson(deletion, 9),
      ]
    ) {
      const { most: written, text } = slicesOf(pen, slices);
      assert(written <= most, `${written} values of ${sizeBytes} bytes in one slice`);
      assertEquals(text.split('"version":1').length - 1, count);
      JSON.parse(text);
    }
  }
});

Deno.test("a long string is JSON-escaped in chunks, correctly at any chunk boundary", () => {
  for (let shift = 0; shift < 10; shift++) {
    const text = "a".repeat(shift) + "\ufeff😀é\n".repeat(30_000);
    let json = keyResponseJson(
      { ...new Pen().record(0, 0), value: new TextEncoder().encode(text) },
      9,
    );
    let pieces = 0;
    for (; typeof json !== "string"; pieces++) json = finishTextIfOneStep(json);
    assert(pieces >= 5 && JSON.parse(json).value === text);
  }
});

Deno.test("startText returns a small response synchronously and a large one in chunks", () => {
  const isThere = (text: ChunkedText) => typeof text === "string";
  const page = { cursor: null, revision: 9 };
  assertEquals(isThere(finishTextIfOneStep(listJson(new Pen().records(100, 1_000), page))), true);
  assertEquals(
    isThere(finishTextIfOneStep(listJson(new Pen().records(1, LIMITS.valueBytesMax), page))),
    false,
  );
});

Deno.test("large list, transaction and delete responses arrive complete over HTTP", async () => {
  const { put, request } = appUnderTest();
  const value = "v".repeat(900_000);
  for (const key of ["a", "b"]) await put(`/v1/kv/${key}`, JSON.stringify({ value }));
  const { length } = await (await request("/v1/kv")).text();
  assert(length > 2 * value.length);
  for (const path of ["/v1/kv", "/kv"]) {
    const answer = await request(path);
    assertEquals(answer.headers.get("raftkv-revision"), "3");
    const { items, cursor } = await answer.json();
    assertEquals(cursor, null);
    assertEquals(items.map((item: { value: string }) => item.value.length), [900_000, 900_000]);
  }
  const success = ["a", "b"].map((key) => ({ get: { key } }));
  const txn = await request("/v1/txn", { method: "POST", body: JSON.stringify({ success }) });
  assertEquals((await txn.json()).responses.length, 2);
  const deleted = await request("/v1/kv?all=true&prevKv=true", { method: "DELETE" });
  assertEquals((await deleted.json()).prevKvs.length, 2);
});

Deno.test("serializing a large list response yields to the event loop", async () => {
  const { put, request } = appUnderTest();
  const value = "v".repeat(900_000);
  for (const key of ["a", "b"]) await put(`/v1/kv/${key}`, JSON.stringify({ value }));
  let slices = 0;
  using _spent = spendBudget();
  using _counted = onEachSlice(() => slices++);
  await (await request("/v1/kv")).text();
  assert(slices >= 2, `${slices} slices`);
});
