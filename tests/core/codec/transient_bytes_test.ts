import { assertEquals, assertThrows } from "@std/assert";
import { allocateTransientBytes, ByteSlab, ByteWriter, freeIfTransient } from "@raftkv/core/codec";

Deno.test("freeBytes makes all views of the buffer unreadable, and a second call does nothing", () => {
  const bytes = allocateTransientBytes(100).fill(7);
  const view = bytes.subarray(10, 20);
  freeIfTransient(bytes.subarray(50));
  freeIfTransient(bytes);
  assertEquals([view.length, view[0]], [0, undefined]);
  assertThrows(() => new ByteWriter().bytes(view), TypeError);
});

Deno.test("freeBytes frees a slab's dedicated large buffer, but not a shared slab or a caller's array", () => {
  const slab = new ByteSlab();
  const arrays = [
    slab.copy(new Uint8Array(8_192)),
    new Uint8Array(100_000),
    slab.copy(new Uint8Array(8_193)),
  ];
  arrays.forEach(freeIfTransient);
  assertEquals(arrays.map(({ length }) => length), [8_192, 100_000, 0]);
});
