import { assert, assertEquals } from "@std/assert";
import {
  type Entry,
  entrySizeBytes,
  type LogIndex,
  type StoredEntry,
  type Term,
} from "@raftkv/core/raft";
import fc from "fast-check";
import { countLargePayloadBytesByBuffer, EntryList } from "../../../core/raft/log/entry_list.ts";
import { heavy } from "../../support/heavy.ts";

function entryAt(index: number, payload = new Uint8Array(index % 7).fill(index)): Entry {
  const term = 1 + Math.floor(index / 100) as Term;
  const proposal = { sender: index % 2 * 2 ** 52, requestId: index };
  const entry: Entry = {
    index: index as LogIndex,
    term,
    kind: "command",
    timeMs: 1e12 + index,
    payload,
  };
  return index % 3 === 0 ? entry : { ...entry, proposal };
}

Deno.test(
  "EntryList behaves like an array under random appends, truncations and prefix deletions",
  heavy,
  () => {
    const someStep = fc.record({
      added: fc.nat(2_000),
      truncated: fc.oneof(fc.constant(0), fc.nat(1_500)),
      deleted: fc.oneof(fc.constant(0), fc.nat(1_500)),
    });
    const sizeOf = (entry: Entry | undefined) => entry === undefined ? 0 : entrySizeBytes(entry);
    fc.assert(
      fc.property(
        fc.array(someStep, { maxLength: 6 }),
        fc.infiniteStream(fc.nat()),
        (steps, places) => {
          const list = new EntryList();
          let model: Entry[] = [];
          let base = 0;
          for (const { added, truncated, deleted } of steps) {
            for (let count = 0; count < added; count++) {
              const entry = entryAt(base + model.length + 1);
              list.push(entry);
              model.push(entry);
            }
            const kept = Math.max(0, model.length - truncated);
            list.truncate(kept);
            model.length = kept;
            const removed = Math.min(deleted, model.length);
            list.deleteBefore(removed);
            model = model.slice(removed);
            base += removed;
            assertEquals(list.length, model.length);
            const [start = 0, size = 0] = places.take(2);
            const from = start % (model.length + 1);
            const to = from + size % 300;
            assertEquals(list.slice(from, to), model.slice(from, to));
            for (const at of [-1, 0, from, model.length - 1, model.length]) {
              assertEquals(list.at(at), model[at]);
              assertEquals(list.termAt(at), model[at]?.term);
              assertEquals(list.sizeBytesAt(at), sizeOf(model[at]));
            }
          }
          assertEquals(list.toJSON(), model);
        },
      ),
      { numRuns: 50 },
    );
  },
);

Deno.test("EntryList.restore replaces a corrupt entry that thousands of entries follow", () => {
  const list = new EntryList();
  const corrupt: StoredEntry = { index: 3 as LogIndex, term: 1 as Term, kind: "lost" };
  for (let index = 1; index <= 5_000; index++) list.push(index === 3 ? corrupt : entryAt(index));
  assertEquals(list.at(2), corrupt);
  assertEquals(list.sizeBytesAt(2), 0);
  list.restore(2, entryAt(3));
  for (let index = 5_001; index <= 6_000; index++) list.push(entryAt(index));
  assertEquals(list.toJSON(), Array.from({ length: 6_000 }, (_, at) => entryAt(at + 1)));
});

Deno.test("old entries do not retain the message buffers that their payloads arrived in", () => {
  const list = new EntryList();
  for (let index = 1; index <= 2_000; index++) {
    list.push(entryAt(index, new Uint8Array(10_000).subarray(0, 10)));
  }
  const buffers = new Set(list.slice(0, 256).map((entry) => (entry as Entry).payload.buffer));
  assertEquals([...buffers].map(({ byteLength }) => byteLength), [2_560]);
  assert((list.at(1_999) as Entry).payload.buffer.byteLength === 10_000);
});

Deno.test("a large payload is copied at most once, when it is appended", () => {
  const list = new EntryList();
  const whole = new Uint8Array(5_000).fill(1);
  const part = new Uint8Array(50_000).fill(2).subarray(0, 5_000);
  const entries = [entryAt(1), entryAt(2, whole), entryAt(3), entryAt(4, part), entryAt(5)];
  for (const entry of entries) list.push(entry);
  const payloadAt = (position: number) => (list.at(position) as Entry).payload;
  const copy = payloadAt(3);
  assertEquals(copy.buffer.byteLength, 5_000);
  for (let index = 6; index < 2_000; index++) list.push(entryAt(index));
  assert(payloadAt(1) === whole && payloadAt(3) === copy);
  assertEquals(list.slice(0, 5), entries);
  assertEquals(entries.map((_, at) => list.sizeBytesAt(at)), entries.map(entrySizeBytes));
});

Deno.test("large payloads that together fill their message buffer are not copied out of it", () => {
  const message = new Uint8Array(10_100);
  const entries = [0, 1].map((at) =>
    entryAt(at + 1, message.subarray(at * 5_000, (at + 1) * 5_000))
  );
  const buffersOf = (batch: readonly Entry[]) => {
    const list = new EntryList();
    for (const entry of batch) list.push(entry, countLargePayloadBytesByBuffer(batch));
    return list.slice(0).map((entry) => (entry as Entry).payload.buffer === message.buffer);
  };
  assertEquals(buffersOf(entries), [true, true]);
  assertEquals(buffersOf(entries.slice(1)), [false]);
});
