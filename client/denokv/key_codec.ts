/**
 * Keys as binary strings, in the tuple encoding of FoundationDB that Deno KV uses. The order of the
 * strings is the order of the keys.
 *
 * @module
 */

import { fromHex, toHex } from "@raftkv/core/bytes";
import { bytesOf, toBinaryString } from "@raftkv/core/codec";
import type { KvKey, KvKeyPart } from "./deno_kv.ts";
import { refusal } from "./refusal.ts";

/** The first byte of a part. That of an integer is `zero` plus or minus its length. */
const TAG = { bytes: 0x01, string: 0x02, zero: 0x14, double: 0x21, false: 0x26, true: 0x27 };
/** Integers of this length or more have their length in a byte of its own. */
const LONG_BYTES = 9;
const SIGN = 1n << 63n;
const QUIET_NAN = 0x7ff8n << 48n;

const char = String.fromCharCode;
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const double = new DataView(new ArrayBuffer(8));

/**
 * Encodes a key.
 *
 * @throws {TypeError} if it is no array, or has a part of another type
 */
export function encodeKey(key: KvKey): string {
  if (!Array.isArray(key)) throw refusal("keyType");
  return Array.from(key, encodePart).join("");
}

/**
 * Decodes a key.
 *
 * @throws {TypeError} if the bytes are not in this encoding
 */
export function decodeKey(encoded: string): KvKeyPart[] {
  const reader = new PartReader(encoded);
  const key: KvKeyPart[] = [];
  while (!reader.isAtEnd) key.push(reader.part());
  return key;
}

function encodePart(part: KvKeyPart): string {
  switch (typeof part) {
    case "string":
      return char(TAG.string) + terminated(encoder.encode(part));
    case "number":
      return char(TAG.double) + encodeDouble(part);
    case "bigint":
      return encodeInteger(part);
    case "boolean":
      return char(part ? TAG.true : TAG.false);
    default:
      if (!ArrayBuffer.isView(part)) throw refusal("partType");
      return char(TAG.bytes) +
        terminated(new Uint8Array(part.buffer, part.byteOffset, part.byteLength));
  }
}

function terminated(bytes: Uint8Array): string {
  return `${toBinaryString(bytes).replaceAll("\0", "\0\xff")}\0`;
}

function encodeDouble(value: number): string {
  double.setFloat64(0, value);
  const given = double.getBigUint64(0);
  const bits = Number.isNaN(value) ? given & SIGN | QUIET_NAN : given;
  double.setBigUint64(0, bits >= SIGN ? ~bits : bits ^ SIGN);
  return toBinaryString(new Uint8Array(double.buffer));
}

function encodeInteger(value: bigint): string {
  if (value === 0n) return char(TAG.zero);
  const digits = (value < 0n ? -value : value).toString(16);
  const magnitude = fromHex(digits.length % 2 === 0 ? digits : `0${digits}`);
  if (magnitude.length > 0xff) throw refusal("integerSize");
  const distance = Math.min(magnitude.length, LONG_BYTES);
  const body = distance === LONG_BYTES ? char(magnitude.length) + magnitude : magnitude;
  return value < 0n ? char(TAG.zero - distance) + inverted(body) : char(TAG.zero + distance) + body;
}

function inverted(bytes: string): string {
  return toBinaryString(bytesOf(bytes).map((byte) => ~byte));
}

class PartReader {
  #rest: string;

  constructor(encoded: string) {
    this.#rest = encoded;
  }

  get isAtEnd(): boolean {
    return this.#rest === "";
  }

  part(): KvKeyPart {
    const tag = this.#take(1).charCodeAt(0);
    if (tag === TAG.bytes) return this.#terminated();
    if (tag === TAG.string) return decoder.decode(this.#terminated());
    if (tag === TAG.double) return this.#double();
    if (tag === TAG.false || tag === TAG.true) return tag === TAG.true;
    if (Math.abs(tag - TAG.zero) <= LONG_BYTES) return this.#integer(tag - TAG.zero);
    throw new TypeError(`Cannot decode the key: A part has the unknown type ${tag}`);
  }

  #terminated(): Uint8Array {
    const escaped = this.#take(this.#rest.search(/\0(?!\xff)|$/) + 1).slice(0, -1);
    return bytesOf(escaped.replaceAll("\0\xff", "\0"));
  }

  #double(): number {
    const bits = BigInt(`0x${toHex(this.#take(8))}`);
    double.setBigUint64(0, bits >= SIGN ? bits ^ SIGN : ~bits);
    return double.getFloat64(0);
  }

  #integer(distance: number): bigint {
    const take = (count: number) => distance < 0 ? inverted(this.#take(count)) : this.#take(count);
    const length = Math.abs(distance) === LONG_BYTES ? take(1).charCodeAt(0) : Math.abs(distance);
    const magnitude = BigInt(`0x0${toHex(take(length))}`);
    return distance < 0 ? -magnitude : magnitude;
  }

  #take(count: number): string {
    if (count > this.#rest.length) {
      throw new TypeError("Cannot decode the key: Its last part is truncated");
    }
    const taken = this.#rest.slice(0, count);
    this.#rest = this.#rest.slice(count);
    return taken;
  }
}
