import { assert, assertEquals, assertThrows } from "@std/assert";
import { ByteReader, bytesOf, ByteWriter, DecodeError, toBinaryString } from "@raftkv/core/codec";
import { encodeUtf8, readUtf8 } from "../../../core/codec/utf8.ts";
import { heavy } from "../../support/heavy.ts";

Deno.test("varints around every power of two round-trip in the fewest bytes", () => {
  for (let power = 0; power <= 53; power++) {
    for (const value of [2 ** power - 1, 2 ** power, 2 ** power + 1]) {
      if (value > Number.MAX_SAFE_INTEGER) continue;
      const bytes = written((writer) => writer.varint(value));
      assertEquals(bytes.length, Math.max(1, Math.ceil(value.toString(2).length / 7)));
      assertEquals(new ByteReader(bytes).varint(), value);
    }
  }
});

Deno.test("a varint that is padded or passes 2^53 - 1 is refused", () => {
  refuses([0x80, 0x00], (reader) => reader.varint());
  refuses([0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x10], (reader) => reader.varint());
  refuses(Array(9).fill(0x80), (reader) => reader.varint());
});

Deno.test("varint and u64 throw for a number that is not an integer from 0 to 2^53 - 1", () => {
  for (const value of [-1, 0.5, NaN, Infinity, 2 ** 53]) {
    assertThrows(() => new ByteWriter().varint(value), RangeError);
    assertThrows(() => new ByteWriter().u64(value), RangeError);
  }
});

Deno.test("u32 and u64 round-trip and are little endian", () => {
  assertEquals([...written((writer) => writer.u32(0x01020304))], [4, 3, 2, 1]);
  for (const value of [0, 1, 0x7fff_ffff, 0x8000_0000, 0xffff_ffff]) {
    assertEquals(new ByteReader(written((writer) => writer.u32(value))).u32(), value);
  }
  for (const value of [0, 1, 2 ** 32 - 1, 2 ** 32, Number.MAX_SAFE_INTEGER]) {
    assertEquals(new ByteReader(written((writer) => writer.u64(value))).u64(), value);
  }
  refuses([0, 0, 0, 0, 0, 0, 0x20, 0], (reader) => reader.u64());
});

Deno.test("setU32 overwrites four bytes written earlier", () => {
  const bytes = written((writer) => {
    writer.u32(0);
    writer.raw(Uint8Array.of(9, 9));
    writer.setU32(0, 0xfffe_fdfc);
  });
  assertEquals([...bytes], [0xfc, 0xfd, 0xfe, 0xff, 9, 9]);
});

Deno.test("ByteWriter grows past its initial capacity without losing bytes", () => {
  for (const capacity of [0, 1, 7, 64]) {
    const writer = new ByteWriter(capacity);
    for (let i = 0; i < 1_000; i++) writer.u8(i & 0xff);
    assertEquals(writer.finish(), Uint8Array.from({ length: 1_000 }, (_, i) => i));
  }
});

Deno.test("ByteReader throws DecodeError on truncated or invalid input", () => {
  for (let size = 0; size < 4; size++) refuses(Array(size).fill(1), (reader) => reader.u32());
  for (let size = 0; size < 8; size++) refuses(Array(size).fill(0), (reader) => reader.u64());
  refuses([], (reader) => reader.u8());
  refuses([2], (reader) => reader.flag());
  refuses([3, 1, 2], (reader) => reader.bytes());
  refuses([3, 65, 66], (reader) => reader.byteString(9));
  refuses([3, 65, 66, 67], (reader) => reader.byteString(2));
  refuses([2, 1, 2, 3], (reader) => reader.count(2));
  refuses([1], (reader) => reader.end());
});

Deno.test("a decode error names the byte where reading stopped", () => {
  const reader = new ByteReader(Uint8Array.of(1, 2, 3));
  reader.u8();
  const error = assertThrows(() => reader.u32(), DecodeError);
  assertEquals(error.offsetBytes, 1);
});

Deno.test("binary strings round-trip all bytes and sort in byte order", () => {
  const all = Uint8Array.from({ length: 10_000 }, (_, i) => i * 7);
  assertEquals(bytesOf(toBinaryString(all)), all);
  assertEquals(toBinaryString(all, 5, 8), toBinaryString(all.slice(5, 8)));
  assertEquals(toBinaryString(new Uint8Array()), "");
  assert(toBinaryString(Uint8Array.of(0x7f)) < toBinaryString(Uint8Array.of(0x80)));
  assert(toBinaryString(Uint8Array.of(0xff)) < toBinaryString(Uint8Array.of(0xff, 0)));
});

Deno.test("UTF-8 encoding matches TextEncoder and round-trips across all Unicode planes", () => {
  const encoder = new TextEncoder();
  for (let point = 0; point <= 0x10_ffff; point += point < 0x1_0000 ? 1 : 61) {
    if (point >= 0xd800 && point <= 0xdfff) continue;
    const text = String.fromCodePoint(point);
    const bytes = encodeUtf8(text);
    const expected = encoder.encode(text);
    // assertEquals on each of 80,000 pairs would take most of the suite's time.
    if (bytes.join() !== expected.join()) assertEquals(bytes, expected);
    if (readUtf8(bytes) !== text) assertEquals(readUtf8(bytes), text);
  }
});

Deno.test("readUtf8 rejects exactly the byte sequences that TextDecoder rejects", heavy, () => {
  const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  const edges = [0x00, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xc1, 0xc2, 0xdf];
  edges.push(0xe0, 0xe1, 0xed, 0xee, 0xef, 0xf0, 0xf1, 0xf4, 0xf5, 0xf8, 0xff);
  for (let i = 0; i < 23 ** 3 * 4; i++) {
    const bytes = new Uint8Array(4);
    bytes[0] = edges[i % 23]!;
    bytes[1] = edges[Math.floor(i / 23) % 23]!;
    bytes[2] = edges[Math.floor(i / 23 ** 2) % 23]!;
    bytes[3] = [0x41, 0x80, 0xbf, 0xc2][Math.floor(i / 23 ** 3)]!;
    let expected: string | null = null;
    try {
      expected = decoder.decode(bytes);
    } catch {
      // Not well formed: null is right.
    }
    if (readUtf8(bytes) !== expected) {
      assertEquals([...bytes, readUtf8(bytes)], [...bytes, expected]);
    }
  }
});

Deno.test("readUtf8 decodes long text without splitting surrogate pairs", () => {
  const text = "a🦕".repeat(20_000);
  assertEquals(readUtf8(encodeUtf8(text)), text);
});

Deno.test("encodeUtf8 throws on a lone surrogate", () => {
  for (const text of ["\ud800", "\udc00", "a\ud800b"]) {
    assertThrows(() => encodeUtf8(text), RangeError);
  }
});

Deno.test("a text is written and read alike at every length, and keeps its byte-order mark", () => {
  for (let length = 0; length < 20; length++) {
    for (const other of ["", "\x7f", "\x80", "\ufeff", "\ufffd"]) {
      for (const text of [other + "a".repeat(length), "a".repeat(length) + other]) {
        const bytes = written((writer) => writer.text(text));
        assertEquals(bytes.subarray(1), new TextEncoder().encode(text));
        assertEquals(new ByteReader(bytes).text(), text);
      }
    }
  }
});

function written(write: (writer: ByteWriter) => void): Uint8Array {
  const writer = new ByteWriter(0);
  write(writer);
  return writer.finish();
}

function refuses(bytes: readonly number[], read: (reader: ByteReader) => unknown): void {
  assertThrows(() => read(new ByteReader(Uint8Array.from(bytes))), DecodeError);
}
