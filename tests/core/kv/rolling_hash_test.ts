import { assertEquals } from "@std/assert";
import { ByteReader, ByteWriter } from "@raftkv/core/codec";
import { RollingHash } from "../../../core/kv/records/rolling_hash.ts";

Deno.test("RollingHash distinguishes inputs that differ in one bit, in length or in chunk boundaries", () => {
  const inputs: Uint8Array[][] = [[], [new Uint8Array()]];
  for (let size = 1; size <= 9; size++) {
    inputs.push([new Uint8Array(size)]);
    for (let bit = 0; bit < size * 8; bit++) inputs.push([withBit(size, bit)]);
    for (let cut = 0; cut <= size; cut++) {
      const bytes = Uint8Array.from({ length: size }, (_, i) => i + 1);
      inputs.push([bytes.subarray(0, cut), bytes.subarray(cut)]);
    }
  }
  const digests = inputs.map((parts) =>
    digestOf((digest) => parts.forEach((p) => digest.addBytes(p)))
  );
  assertEquals(new Set(digests).size, inputs.length);
});

Deno.test("RollingHash distinguishes integers, including those that differ only above 32 bits", () => {
  const integers = Array.from({ length: 54 }, (_, power) => Math.min(2 ** power, 2 ** 53 - 1));
  const digests = integers.map((integer) => digestOf((digest) => digest.addInteger(integer)));
  assertEquals(new Set(digests).size, integers.length);
});

Deno.test("a serialized and restored RollingHash continues with the same digest", () => {
  const digest = new RollingHash();
  digest.addInteger(7);
  const writer = new ByteWriter();
  digest.writeTo(writer);
  const moved = RollingHash.readFrom(new ByteReader(writer.finish()));
  for (const one of [digest, moved]) one.addBytes(Uint8Array.of(1, 2, 3, 4, 5));
  assertEquals(moved.toString(), digest.toString());
});

Deno.test("RollingHash gives a fixed, known digest for inputs of every length and alignment", () => {
  const bytes = Uint8Array.from({ length: 4_200 }, (_, at) => at * at + (at >> 8));
  const digest = new RollingHash();
  for (let size = 0; size < 4_190; size++) {
    digest.addBytes(bytes.subarray(size % 7, size % 7 + size));
  }
  assertEquals(digest.toString(), "a45fb8874116d15e");
});

function digestOf(add: (digest: RollingHash) => void): string {
  const digest = new RollingHash();
  add(digest);
  return digest.toString();
}

function withBit(size: number, bit: number): Uint8Array {
  const bytes = new Uint8Array(size);
  bytes[bit >>> 3] = 1 << (bit & 7);
  return bytes;
}
