// A client sends the bytes that a view shows, and no others of its buffer.

import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import {
  decodeValue,
  type EncodedValueOrPromise,
  encodeValue,
} from "../../../client/denokv/value_codec.ts";
import { InProcessCluster } from "../../support/harness/in_process_cluster.ts";

const { buffer: POOL } = new TextEncoder().encode("password--shown-password");
const VIEW = new Uint8Array(POOL, 8, 8);

/** Returns a value as a reader gets it, after a check of the stored bytes. */
function stored<Value>(value: Value): Value {
  const { data, encoding } = encodeValue(value) as Awaited<EncodedValueOrPromise>;
  assert(!Buffer.from(data).includes("password"), Deno.inspect(value));
  return decodeValue(data, encoding) as Value;
}

Deno.test("encodeValue stores only a typed array's own bytes, not the rest of its buffer, at any nesting", () => {
  const types = [
    ...[Int8Array, Uint8Array, Uint8ClampedArray, Int16Array, Uint16Array, Int32Array, Uint32Array],
    ...[Float16Array, Float32Array, Float64Array, BigInt64Array, BigUint64Array],
  ];
  for (const view of types.map((type) => Reflect.construct(type, [POOL, 8, 1]))) {
    const values = [
      view,
      [{ deep: [view] }],
      new Map([[1, view]]),
      new Map([[view, 1]]),
      new Set([view]),
    ];
    for (const value of values) assertEquals(stored(value), value);
  }
  assertEquals(stored(new DataView(POOL, 8, 8)).buffer, VIEW.slice().buffer);
  assertEquals(stored(new Error("Failed", { cause: VIEW })).cause, VIEW);
  assertEquals<unknown>(
    stored({
      get made() {
        return Buffer.from(POOL, 8, 8);
      },
    }),
    { made: VIEW },
  );
});

Deno.test("encodeValue preserves cycles, shared references and buffers that the value contains in full", () => {
  const own = new Uint8Array(4);
  const value = { first: VIEW, second: VIEW, own, part: own.subarray(1), self: {} };
  const read = stored(Object.assign(value, { self: value }));
  assertStrictEquals(value.first, VIEW);
  assertStrictEquals(read.first, read.second);
  assertStrictEquals(read.self, read);
  assertStrictEquals(read.part.buffer, read.own.buffer);
});

Deno.test("put stores only a Buffer's own bytes, not the rest of its pooled ArrayBuffer", async () => {
  await using site = new InProcessCluster();
  const kv = site.connect(await site.start({ data: ":memory:" }));
  await kv.put("bytes", Buffer.from(POOL, 8, 8));
  assertEquals((await kv.get("bytes"))?.value, VIEW.toBase64());
});
