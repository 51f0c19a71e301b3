// The keys of Deno KV as binary strings, in the tuple encoding of FoundationDB. A key is the
// concatenation of its encoded parts, and the encoded strings sort in the order of the keys.

import { fromHex, toHex } from "../bytes.ts";
import { bytesOf, toBinaryString } from "../codec/byte_string.ts";
import { decodeUtf8, toUtf8BinaryString } from "../codec/utf8.ts";

/** One element of a Deno KV key, such as `"users"` or `1` in `["users", 1]`. */
export type KeyPart = Uint8Array | string | number | bigint | boolean;

/**
 * The first byte of an encoded key part, by type. For a bigint it is `zero` plus its length in
 * bytes (counted up to 9), or minus that if it is negative.
 */
export const PART_TAG = {
  bytes: 0x01,
  string: 0x02,
  zero: 0x14,
  double: 0x21,
  false: 0x26,
  true: 0x27,
} as const;

/** The size of an encoded key part of type `number`, including its tag. */
export const DOUBLE_PART_BYTES = 9;

/**
 * Encodes one part of a Deno KV key as a binary string. Returns null for a bigint of more than 255
 * bytes.
 */
export function encodePart(part: KeyPart): string | null {
  switch (typeof part) {
    case "string":
      return delimitedPart(PART_TAG.string, toUtf8BinaryString(part.toWellFormed()));
    case "number":
      return charFromCode(PART_TAG.double) + encodeDouble(part);
    case "bigint":
      return encodeBigintPart(part);
    case "boolean":
      return charFromCode(part ? PART_TAG.true : PART_TAG.false);
    default:
      return delimitedPart(PART_TAG.bytes, toBinaryString(part));
  }
}

/** Decodes a Deno KV key into its parts. Returns null if the bytes are not a valid tuple. */
export function decodeTuple(tuple: string): KeyPart[] | null {
  const parts: KeyPart[] = [];
  for (let at = 0, end; at < tuple.length; at = end) {
    end = endOfPart(tuple, at);
    const part = end <= tuple.length ? decodePart(tuple.slice(at, end)) : null;
    if (part === null) return null;
    parts.push(part);
  }
  return parts;
}

/**
 * Splits an encoded key into its parts, without decoding them. Returns null if a part is truncated
 * or of an unknown type.
 */
export function splitTuple(tuple: string): string[] | null {
  const parts: string[] = [];
  for (let at = 0; at < tuple.length;) {
    const end = endOfPart(tuple, at);
    if (!(end <= tuple.length)) return null;
    parts.push(tuple.slice(at, end));
    at = end;
  }
  return parts;
}

/** Decodes a part from {@linkcode splitTuple}. Returns null for a string that is not UTF-8. */
export function decodePart(part: string): KeyPart | null {
  const tag = part.charCodeAt(0);
  if (tag === PART_TAG.string) return decodeUtf8(contentOf(part));
  if (tag === PART_TAG.bytes) return bytesOf(contentOf(part));
  if (tag === PART_TAG.double) return decodeDouble(part);
  if (tag === PART_TAG.false || tag === PART_TAG.true) return tag === PART_TAG.true;
  const digits = toHex(
    part.slice(Math.abs(tag - PART_TAG.zero) === LENGTH_PREFIXED_BIGINT_BYTES_MIN ? 2 : 1),
  );
  const value = BigInt(`0x0${digits}`);
  return tag < PART_TAG.zero ? value + 1n - (1n << BigInt(4 * digits.length)) : value;
}

/**
 * Encodes a string or byte array as a key part: `tag`, then `content` with its zero bytes escaped,
 * and a final zero byte.
 */
export function delimitedPart(tag: number, content: string): string {
  return `${charFromCode(tag)}${content.replaceAll("\0", "\0\xff")}\0`;
}

/**
 * The inverse of {@linkcode delimitedPart}: returns the content of an encoded string or byte array,
 * as a binary string.
 */
export function contentOf(part: string): string {
  const content = part.slice(1, -1);
  return content.includes("\0") ? content.replaceAll("\0\xff", "\0") : content;
}

/** Returns the position after the part that begins at `at`; NaN if none does. */
function endOfPart(tuple: string, at: number): number {
  const tag = tuple.charCodeAt(at);
  if (tag === PART_TAG.bytes || tag === PART_TAG.string) {
    let zero = tuple.indexOf("\0", at);
    while (zero >= 0 && tuple[zero + 1] === "\xff") zero = tuple.indexOf("\0", zero + 2);
    return zero < 0 ? NaN : zero + 1;
  }
  if (tag === PART_TAG.false || tag === PART_TAG.true) return at + 1;
  if (tag === PART_TAG.double) return at + DOUBLE_PART_BYTES;
  const distance = tag - PART_TAG.zero;
  if (distance === LENGTH_PREFIXED_BIGINT_BYTES_MIN) return at + 2 + tuple.charCodeAt(at + 1);
  if (distance === -LENGTH_PREFIXED_BIGINT_BYTES_MIN) {
    return at + 2 + 255 - tuple.charCodeAt(at + 1);
  }
  return Math.abs(distance) < LENGTH_PREFIXED_BIGINT_BYTES_MIN ? at + 1 + Math.abs(distance) : NaN;
}

function encodeDouble(value: number): string {
  scratchDoubleView.setFloat64(0, value);
  const given = scratchDoubleView.getBigUint64(0);
  const bits = Number.isNaN(value) ? given & DOUBLE_SIGN_BIT | QUIET_NAN : given;
  scratchDoubleView.setBigUint64(0, bits >= DOUBLE_SIGN_BIT ? ~bits : bits ^ DOUBLE_SIGN_BIT);
  return toBinaryString(new Uint8Array(scratchDoubleView.buffer));
}

function decodeDouble(part: string): number {
  const isNegative = part.charCodeAt(1) < 0x80;
  for (let at = 0; at < 8; at++) {
    scratchDoubleView.setUint8(
      at,
      part.charCodeAt(at + 1) ^ (isNegative ? 0xff : at === 0 ? 0x80 : 0),
    );
  }
  return scratchDoubleView.getFloat64(0);
}

function encodeBigintPart(value: bigint): string | null {
  if (value === 0n) return charFromCode(PART_TAG.zero);
  const digits = (value < 0n ? -value : value).toString(16);
  const magnitude = fromHex(digits.length % 2 === 0 ? digits : `0${digits}`);
  if (magnitude.length > 0xff) return null;
  const distance = Math.min(magnitude.length, LENGTH_PREFIXED_BIGINT_BYTES_MIN);
  const body = distance === LENGTH_PREFIXED_BIGINT_BYTES_MIN
    ? charFromCode(magnitude.length) + magnitude
    : magnitude;
  return value < 0n
    ? charFromCode(PART_TAG.zero - distance) + toBinaryString(bytesOf(body).map((byte) => ~byte))
    : charFromCode(PART_TAG.zero + distance) + body;
}

/** A bigint of this many bytes or more has its length in an extra byte, instead of in its tag. */
const LENGTH_PREFIXED_BIGINT_BYTES_MIN = 9;
const DOUBLE_SIGN_BIT = 1n << 63n;
const QUIET_NAN = 0x7ff8n << 48n;
const charFromCode = String.fromCharCode;
const scratchDoubleView = new DataView(new ArrayBuffer(8));
