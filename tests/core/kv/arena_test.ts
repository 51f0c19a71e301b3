import { assert, assertEquals, assertThrows } from "@std/assert";
import { InvariantViolation } from "../../../core/assert.ts";
import { type Address, blockNumberOf, offsetInBlockOf } from "../../../core/kv/records/address.ts";
import { Arena } from "../../../core/kv/records/arena.ts";
import { ArenaView } from "../../../core/kv/records/arena_view.ts";
import { pcg32, type Random } from "../../../core/random.ts";

Deno.test("Arena preserves written bytes, and keeps its capacity under twice the live bytes", () => {
  const random = pcg32(1);
  const arena = new Arena();
  const held: Written[] = [];
  for (let i = 0; i < 60_000; i++) {
    held.push(write(arena, random));
    // The oldest go first, as in a store that is swept.
    if (held.length > 5_000) free(arena, held.shift() as Written);
  }
  for (const one of held) assertHeld(arena, one);
  const sizes = held.reduce((sum, { bytes }) => sum + bytes.length, 0);
  assertEquals(arena.liveBytes, sizes);
  assert(arena.writtenBytes > 8 * sizes);
  assert(arena.capacityBytes < 2 * sizes, `${arena.capacityBytes} for ${sizes}`);
  for (const one of held) free(arena, one);
  assertEquals(arena.liveBytes, 0);
  // What is left is the block that is written to next.
  assert(arena.capacityBytes <= 1_048_576);
});

Deno.test("a retired block is kept until the last view that needs it ends, in any order of ends", () => {
  const random = pcg32(2);
  const arena = new Arena();
  const open: { readonly view: ArenaView; readonly held: readonly Written[] }[] = [];
  const blocks = new Map<number, Uint8Array>();
  for (let round = 0; round < 200; round++) {
    const held = Array.from({ length: 60 }, () => write(arena, random));
    for (const { address } of held) blocks.set(blockNumberOf(address), arena.bytesOf(address));
    open.push({ view: new ArenaView(arena.views), held });
    for (const one of held) free(arena, one);
    arena.views.freeUnneeded();
    if (open.length > 8) open.splice(random() * open.length, 1)[0]!.view[Symbol.dispose]();
    for (const { held } of open) for (const one of held) assertHeld(arena, one);
  }
  assert(arena.views.keptBytes > 0);
  for (const { view } of open) view[Symbol.dispose]();
  assertEquals(arena.views.keptBytes, 0);
  assertEquals(blocks.values().filter(({ length }) => length > 0).toArray().length, 1);
});

Deno.test("a freed block is detached, so a stale reference cannot show other bytes", () => {
  const arena = new Arena();
  const address = arena.add(new Uint8Array(200_000).fill(7));
  const stale = arena.bytesOf(address).subarray(5, 10);
  arena.free(address, 200_000);
  arena.views.freeUnneeded();
  arena.add(new Uint8Array(200_000).fill(8));
  assertThrows(() => stale.slice(), TypeError, "detached");
});

Deno.test("a large record gets a block of its exact size, which is released when it is freed", () => {
  const arena = new Arena();
  const large = new Uint8Array(700_000).fill(7);
  const address = arena.add(large);
  assertEquals(arena.bytesOf(address).length, large.length);
  assertEquals(offsetInBlockOf(address), 0);
  arena.free(address, large.length);
  assertEquals(arena.capacityBytes, 0);
  assert(!arena.has(address));
  assertThrows(() => arena.bytesOf(address), InvariantViolation);
});

Deno.test("an arena with one small record allocates only 4 KiB", () => {
  const arena = new Arena();
  arena.add(Uint8Array.of(1));
  assertEquals(arena.capacityBytes, 4_096);
});

interface Written {
  readonly address: Address;
  readonly bytes: Uint8Array;
}

function write(arena: Arena, random: Random): Written {
  const bytes = new Uint8Array(1 + Math.floor(random() * 400)).fill(random() * 256);
  return { address: arena.add(bytes), bytes };
}

function free(arena: Arena, { address, bytes }: Written): void {
  arena.free(address, bytes.length);
}

function assertHeld(arena: Arena, { address, bytes }: Written): void {
  const at = offsetInBlockOf(address);
  const held = arena.views.block(blockNumberOf(address)).bytes.subarray(at, at + bytes.length);
  assert(held.every((byte, i) => byte === bytes[i]), `other bytes at ${address}`);
}
