// Reads the values that `ByteWriter` writes, from bytes that may be invalid.

import { toBinaryString } from "./byte_string.ts";
import { DecodeError } from "./decode_error.ts";
import { readUtf8 } from "./utf8.ts";

/**
 * Reads values one after the other. Lengths and counts are checked against the remaining bytes
 * before any memory is allocated. Every method throws {@linkcode DecodeError} if the bytes are
 * invalid.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #firstOffset: number;
  #offset = 0;

  /**
   * Creates a reader that starts at the first byte of `bytes`.
   *
   * @param bytes Must not change while views of it are in use.
   * @param firstOffsetBytes The offset of `bytes` within a larger file or stream. It is added to
   *   the offsets that errors report.
   */
  constructor(bytes: Uint8Array, firstOffsetBytes = 0) {
    this.#bytes = bytes;
    this.#firstOffset = firstOffsetBytes;
  }

  /** Number of bytes read. */
  get offsetBytes(): number {
    return this.#offset;
  }

  /** Number of bytes left. */
  get remainingBytes(): number {
    return this.#bytes.length - this.#offset;
  }

  /** Reads one byte. */
  u8(): number {
    if (this.#offset >= this.#bytes.length) this.fail("Unexpected end of data");
    return this.#bytes[this.#offset++]!;
  }

  /** Consumes the next byte if it equals `marker`, and returns whether it did. */
  skip(marker: number): boolean {
    return this.#bytes[this.#offset] === marker && this.u8() === marker;
  }

  /** Reads a boolean: one byte, 0 or 1. */
  flag(): boolean {
    const byte = this.u8();
    if (byte > 1) this.fail("Flag is neither 0 nor 1");
    return byte === 1;
  }

  /** Reads four bytes, little endian. */
  u32(): number {
    const at = this.#take(4);
    const bytes = this.#bytes;
    const low = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16);
    return (low | (bytes[at + 3]! << 24)) >>> 0;
  }

  /** Reads eight bytes, little endian: an integer up to 2^53 - 1. */
  u64(): number {
    const low = this.u32();
    const high = this.u32();
    if (high >= TWO_POW_21) this.fail("Integer above 2^53 - 1");
    return high * TWO_POW_32 + low;
  }

  /** Reads eight bytes, little endian: an integer from -2^63 to 2^63 - 1. */
  i64(): bigint {
    const low = BigInt(this.u32());
    return BigInt.asIntN(64, (BigInt(this.u32()) << 32n) | low);
  }

  /** Reads an integer from 0 to 2^53 - 1 in its shortest LEB128 form. */
  varint(): number {
    const first = this.u8();
    if (first < 0x80) return first;
    let value = first & 0x7f;
    let scale = 128;
    for (let i = 1; i < VARINT_BYTES_MAX; i++) {
      const byte = this.u8();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (byte === 0) this.fail("Integer is not in its shortest form");
        if (value > Number.MAX_SAFE_INTEGER) this.fail("Integer above 2^53 - 1");
        return value;
      }
      scale *= 128;
    }
    return this.fail("Integer above 2^53 - 1");
  }

  /**
   * Reads a varint count of items. Fails if the remaining bytes cannot hold that many items of at
   * least `itemBytesMin` bytes each.
   */
  count(itemBytesMin: number): number {
    const count = this.varint();
    if (count > this.remainingBytes / itemBytesMin) this.fail("Count exceeds the remaining data");
    return count;
  }

  /** Reads a count and that many items of at least `itemBytesMin` bytes. */
  list<T>(itemBytesMin: number, readItem: (reader: ByteReader) => T): T[] {
    return Array.from({ length: this.count(itemBytesMin) }, () => readItem(this));
  }

  /** Returns a view of the next `sizeBytes` bytes. */
  raw(sizeBytes: number): Uint8Array {
    const at = this.#take(sizeBytes);
    return this.#bytes.subarray(at, at + sizeBytes);
  }

  /** Reads a varint length and returns a view of that many bytes. */
  bytes(): Uint8Array {
    return this.raw(this.varint());
  }

  /** Reads a varint length and that many bytes of UTF-8. */
  text(): string {
    const text = readUtf8(this.bytes());
    return text ?? this.fail("String is not valid UTF-8");
  }

  /** Reads a varint length of at most `sizeBytesMax` and a binary string. */
  byteString(sizeBytesMax: number): string {
    const size = this.varint();
    if (size > sizeBytesMax) this.fail(`Length above ${sizeBytesMax}`);
    const at = this.#take(size);
    return toBinaryString(this.#bytes, at, at + size);
  }

  /** Checks that no bytes are left. */
  end(): void {
    if (this.#offset !== this.#bytes.length) this.fail("Unexpected trailing bytes");
  }

  /** Throws a {@linkcode DecodeError} with this reason and the current offset. */
  fail(reason: string): never {
    throw new DecodeError(reason, this.#firstOffset + this.#offset);
  }

  #take(sizeBytes: number): number {
    const at = this.#offset;
    if (sizeBytes > this.#bytes.length - at) this.fail("Length exceeds the remaining data");
    this.#offset = at + sizeBytes;
    return at;
  }
}

const VARINT_BYTES_MAX = 8;
const TWO_POW_21 = 0x20_0000;
const TWO_POW_32 = 0x1_0000_0000;
