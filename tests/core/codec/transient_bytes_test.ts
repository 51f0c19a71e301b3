import { assertEquals, assertThrows } from "@std/assert";
import { ByteSlab, ByteWriter } from "@raftkv/core/codec";
import { freeBytes, transientBytes } from "@raftkv/core/internal";

Deno.test("no view of freed bytes can be read or copied, and freeing them again does nothing", () => {
  const bytes = transientBytes(100).fill(7);
  const view = bytes.subarray(10, 20);
  freeBytes(bytes.subarray(50));
  freeBytes(bytes);
  assertEquals([view.length, view[0]], [0, undefined]);
  assertThrows(() => new ByteWriter().bytes(view), TypeError);
});

Deno.test("only an array with a buffer of its own is freed, and never that of a program", () => {
  const slab = new ByteSlab();
  const arrays = [
    slab.copy(new Uint8Array(8_192)),
    new Uint8Array(100_000),
    slab.copy(new Uint8Array(8_193)),
  ];
  arrays.forEach(freeBytes);
  assertEquals(arrays.map(({ length }) => length), [8_192, 100_000, 0]);
});
