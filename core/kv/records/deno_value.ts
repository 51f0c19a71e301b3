// How the values of Deno KV are encoded as values of the store.
//
// ```text
// string                        text
// what JSON holds exactly       JSON
// KvU64                         JSON: {"KvU64":"42"}
// Uint8Array                    bytes; ff 44 4b 56 03 comes first if it begins with ff 44 4b 56
// any other                     bytes: ff 44 4b 56 01, V8's serialization
// ```
//
// The `sum` mutation reads and writes numbers with the code in this file, not with the runtime's
// serializer, because replicas on different runtimes must produce the same bytes.

import { fromHex, toHex } from "../../bytes.ts";
import { ByteReader } from "../../codec/byte_reader.ts";
import { bytesOf, toBinaryString } from "../../codec/byte_string.ts";
import { ByteWriter } from "../../codec/byte_writer.ts";
import { DecodeError } from "../../codec/decode_error.ts";
import { ENCODING } from "../../kv_connect/constants.ts";
import type { KvRecord } from "./record.ts";

/** A stored value: its bytes, and their encoding (text, JSON or bytes). */
export type EncodedValue = Pick<KvRecord, "encoding" | "value">;

/** A number that Deno KV's `sum`, `min` or `max` may operate on, with the name of its type in Deno. */
export type Numeric =
  | { readonly type: "Number"; readonly value: number }
  | { readonly type: "BigInt" | "KvU64"; readonly value: bigint };

/**
 * Converts a KV Connect value in the `v8` or `bytes` encoding to a stored value. A marker and the
 * encoding are prepended, except to plain bytes that do not begin with the marker.
 */
export function wrapOpaque(data: Uint8Array, encoding: number): EncodedValue {
  if (encoding === ENCODING.bytes && !hasOpaqueValuePrefix(data)) {
    return { encoding: "bytes", value: data };
  }
  const value = new Uint8Array(OPAQUE_VALUE_PREFIX.length + 1 + data.length);
  value.set(OPAQUE_VALUE_PREFIX);
  value[OPAQUE_VALUE_PREFIX.length] = encoding;
  value.set(data, OPAQUE_VALUE_PREFIX.length + 1);
  return { encoding: "bytes", value };
}

/**
 * The inverse of {@linkcode wrapOpaque}: returns the data and the KV Connect encoding of stored
 * bytes.
 */
export function unwrapOpaque(
  value: Uint8Array,
): { readonly data: Uint8Array; readonly encoding: number } {
  const encoding = hasOpaqueValuePrefix(value) ? value[OPAQUE_VALUE_PREFIX.length] : undefined;
  return encoding === ENCODING.v8 || encoding === ENCODING.bytes
    ? { data: value.subarray(OPAQUE_VALUE_PREFIX.length + 1), encoding }
    : { data: value, encoding: ENCODING.bytes };
}

/**
 * Returns the number in JSON of the form `{"KvU64":"42"}`, which is how a `KvU64` is stored. Null
 * for any other JSON.
 */
export function u64In(json: Uint8Array): bigint | null {
  if (json.length > NUMBER_JSON_BYTES_MAX) return null;
  const digits = /^\{"KvU64":"(0|[1-9]\d*)"\}$/.exec(toBinaryString(json))?.[1];
  return digits === undefined || BigInt(digits) >> 64n > 0n ? null : BigInt(digits);
}

/**
 * Returns the number in a value, or null if it is something else, JSON of more than 32 bytes, or a
 * bigint of more than 8,192 bits.
 */
export function decodeNumeric({ encoding, value }: EncodedValue): Numeric | null {
  if (encoding === "bytes") {
    const opaque = unwrapOpaque(value);
    try {
      return opaque.encoding === ENCODING.v8 ? readV8Numeric(new ByteReader(opaque.data)) : null;
    } catch (error) {
      if (error instanceof DecodeError) return null;
      throw error;
    }
  }
  if (encoding !== "json" || value.length > NUMBER_JSON_BYTES_MAX) return null;
  const u64 = u64In(value);
  if (u64 !== null) return { type: "KvU64", value: u64 };
  const number = Number(toBinaryString(value));
  return Number.isNaN(number) ? null : { type: "Number", value: number };
}

/**
 * Encodes a number as a stored value. A `KvU64` and a `Number` that is a safe integer other than -0
 * become JSON, and all others use V8's binary format, since engines may print a fraction
 * differently.
 */
export function encodeNumeric({ type, value }: Numeric): EncodedValue {
  if (type === "KvU64") return { encoding: "json", value: bytesOf(`{"KvU64":"${value}"}`) };
  if (Number.isSafeInteger(value) && !Object.is(value, -0)) {
    return { encoding: "json", value: bytesOf(`${value}`) };
  }
  const writer = new ByteWriter();
  writer.raw(V8_HEADER);
  if (type === "Number") writeV8Double(writer, value);
  else writeV8BigInt(writer, value);
  return wrapOpaque(writer.finish(), ENCODING.v8);
}

/** The header of V8's serialization format in version 15, which both Node and Deno read. */
export const V8_HEADER: Uint8Array = Uint8Array.of(0xff, 15);

/**
 * Reads the number that follows `tag` in V8's serialization format. Returns null if `tag` is not
 * that of a number.
 */
export function readV8Number(reader: ByteReader, tag: number): number | null {
  if (tag === V8_UINT32_TAG) return reader.varint();
  if (tag === V8_INT32_TAG) {
    const zigzag = reader.varint();
    return (zigzag >>> 1) ^ -(zigzag & 1);
  }
  return tag === V8_DOUBLE_TAG ? readV8Double(reader) : null;
}

/** Reads the eight bytes of a double in V8's format. */
export function readV8Double(reader: ByteReader): number {
  scratchDoubleBytes.set(reader.raw(8));
  return scratchDoubleView.getFloat64(0, true);
}

/**
 * Writes a tag and a double in V8's serialization format. Pass `tag` to write a date or a boxed
 * number.
 */
export function writeV8Double(
  writer: ByteWriter,
  value: number,
  tag: number = V8_DOUBLE_TAG,
): void {
  // Processors differ in the bits of NaN, so one fixed pattern is written.
  if (Number.isNaN(value)) scratchDoubleView.setBigUint64(0, 0x7ff8n << 48n, true);
  else scratchDoubleView.setFloat64(0, value, true);
  writer.u8(tag);
  writer.raw(scratchDoubleBytes);
}

function readV8Numeric(reader: ByteReader): Numeric | null {
  if (!reader.skip(0xff)) return null;
  // Skips the format version: numbers are encoded alike in all versions.
  reader.varint();
  const tag = reader.u8();
  if (tag !== V8_BIGINT_TAG) {
    const value = readV8Number(reader, tag);
    return value === null ? null : { type: "Number", value };
  }
  const value = readV8BigInt(reader);
  return value === null ? null : { type: "BigInt", value };
}

/** Reads the bigint that follows its tag in V8's format; null if it has more than 8,192 bits. */
export function readV8BigInt(reader: ByteReader): bigint | null {
  const sizeAndSign = reader.varint();
  if (sizeAndSign > 2 * BIGINT_BYTES_MAX + 1) return null;
  const hex = `0x0${toHex(toBinaryString(reader.raw(Math.floor(sizeAndSign / 2)).toReversed()))}`;
  return sizeAndSign % 2 === 1 ? -BigInt(hex) : BigInt(hex);
}

/** Writes a tag and a bigint in V8's serialization format. Pass `tag` to write a boxed bigint. */
export function writeV8BigInt(
  writer: ByteWriter,
  value: bigint,
  tag: number = V8_BIGINT_TAG,
): void {
  const digits = value === 0n ? "" : (value < 0n ? -value : value).toString(16);
  // V8 writes whole words of 64 bits.
  const hex = digits.padStart(Math.ceil(digits.length / 16) * 16, "0");
  writer.u8(tag);
  writer.varint(hex.length + (value < 0n ? 1 : 0));
  writer.raw(bytesOf(fromHex(hex)).reverse());
}

function hasOpaqueValuePrefix(bytes: Uint8Array): boolean {
  return OPAQUE_VALUE_PREFIX.every((byte, at) => bytes[at] === byte);
}

const OPAQUE_VALUE_PREFIX = [0xff, 0x44, 0x4b, 0x56];
const V8_INT32_TAG = 0x49;
const V8_UINT32_TAG = 0x55;
const V8_DOUBLE_TAG = 0x4e;
const V8_BIGINT_TAG = 0x5a;
/**
 * The longest JSON that is parsed as a number: that of the largest `KvU64`. The shortest text of
 * any double is shorter.
 */
const NUMBER_JSON_BYTES_MAX = 32;
/**
 * Maximum size of a bigint that is parsed, as for a `sum` mutation (8,192 bits). It bounds the work
 * that every replica does while it applies the log.
 */
export const BIGINT_BYTES_MAX = 1_024;
const scratchDoubleBytes = new Uint8Array(8);
const scratchDoubleView = new DataView(scratchDoubleBytes.buffer);
