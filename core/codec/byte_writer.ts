// Writes the basic values of all formats. `ByteReader` reads them.

import { copyBinaryString } from "./byte_string.ts";
import { encodeUtf8, isAscii } from "./utf8.ts";

/**
 * Writes values into a buffer that grows by doubling. Numbers are little endian. A `varint` is
 * LEB128 in its shortest form, so that equal values have equal bytes.
 */
export class ByteWriter {
  #buffer: Uint8Array;
  #size = 0;

  /**
   * Creates an empty writer.
   *
   * @param sizeOrBuffer The expected size, or a buffer to write into. A larger one is allocated
   *   when it runs out of space, or has fewer than eight bytes left for a `varint`.
   */
  constructor(sizeOrBuffer: number | Uint8Array = 64) {
    this.#buffer = typeof sizeOrBuffer === "number" ? new Uint8Array(sizeOrBuffer) : sizeOrBuffer;
  }

  /** Number of bytes written. */
  get sizeBytes(): number {
    return this.#size;
  }

  /** Writes one byte: an integer from 0 to 255. */
  u8(value: number): void {
    this.#grow(1);
    this.#buffer[this.#size++] = value;
  }

  /** Writes a boolean as one byte. */
  flag(value: boolean): void {
    this.u8(value ? 1 : 0);
  }

  /** Writes four bytes: an integer from 0 to 2^32 - 1. */
  u32(value: number): void {
    this.#grow(4);
    this.setU32(this.#size, value);
    this.#size += 4;
  }

  /** Overwrites four bytes at `offset`, for a length or checksum that is known later. */
  setU32(offset: number, value: number): void {
    const buffer = this.#buffer;
    buffer[offset] = value;
    buffer[offset + 1] = value >>> 8;
    buffer[offset + 2] = value >>> 16;
    buffer[offset + 3] = value >>> 24;
  }

  /** Writes eight bytes: an integer from 0 to 2^53 - 1. */
  u64(value: number): void {
    checkNonNegativeSafeInteger(value);
    this.u32(value % TWO_POW_32);
    this.u32(Math.floor(value / TWO_POW_32));
  }

  /** Writes eight bytes: an integer from -2^63 to 2^63 - 1. */
  i64(value: bigint): void {
    const bits = BigInt.asUintN(64, value);
    this.u32(Number(bits & 0xffff_ffffn));
    this.u32(Number(bits >> 32n));
  }

  /**
   * Writes one to eight bytes: an integer from 0 to 2^53 - 1.
   *
   * @throws {RangeError} if `value` is not such an integer
   */
  varint(value: number): void {
    checkNonNegativeSafeInteger(value);
    this.#grow(8);
    const buffer = this.#buffer;
    let rest = value;
    while (rest >= TWO_POW_28) {
      buffer[this.#size++] = (rest & 0x7f) | 0x80;
      rest = Math.floor(rest / 128);
    }
    while (rest >= 128) {
      buffer[this.#size++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    buffer[this.#size++] = rest;
  }

  /** Writes a varint count and the items. */
  list<T>(items: readonly T[], writeItem: (item: T) => void): void {
    this.varint(items.length);
    for (const item of items) writeItem(item);
  }

  /** Writes bytes without their length. */
  raw(bytes: Uint8Array): void {
    this.#grow(bytes.length);
    this.#buffer.set(bytes, this.#size);
    this.#size += bytes.length;
  }

  /** Writes a varint length and the bytes. */
  bytes(bytes: Uint8Array): void {
    this.varint(bytes.length);
    this.raw(bytes);
  }

  /**
   * Writes a varint length and the text in UTF-8.
   *
   * @throws {RangeError} if the text holds half a surrogate pair
   */
  text(text: string): void {
    if (isAscii(text)) this.byteString(text);
    else this.bytes(encodeUtf8(text));
  }

  /** Writes a varint length and a binary string. */
  byteString(text: string): void {
    this.varint(text.length);
    this.#grow(text.length);
    this.#size = copyBinaryString(text, this.#buffer, { offset: this.#size });
  }

  /** Returns a view of the bytes from `offset` on, valid until the next write. */
  peek(offset: number): Uint8Array {
    return this.#buffer.subarray(offset, this.#size);
  }

  /** Discards the written bytes, to use the same buffer again. */
  clear(): void {
    this.#size = 0;
  }

  /** Returns the written bytes, which belong to the caller. The writer must not be used again. */
  finish(): Uint8Array {
    return this.#buffer.subarray(0, this.#size);
  }

  #grow(bytes: number): void {
    const needed = this.#size + bytes;
    if (needed <= this.#buffer.length) return;
    const grown = new Uint8Array(Math.max(needed, this.#buffer.length * 2));
    grown.set(this.#buffer.subarray(0, this.#size));
    this.#buffer = grown;
  }
}

/** Returns the number of bytes that an integer takes when it is encoded as a varint. */
export function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) bytes++;
  return bytes;
}

const TWO_POW_28 = 0x1000_0000;
const TWO_POW_32 = 0x1_0000_0000;

function checkNonNegativeSafeInteger(value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new RangeError(`Cannot encode an integer: ${value}`);
  }
}
