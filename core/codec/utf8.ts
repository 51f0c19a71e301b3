// Strict UTF-8, since the core has no `TextEncoder`. Malformed text is an error, never replaced by
// U+FFFD.

import { bytesOf, toBinaryString } from "./byte_string.ts";

// The arguments of `String.fromCharCode` are on the stack, so long text is built in chunks.
const CODE_UNITS_PER_CHUNK = 4_096;

/**
 * Returns the size of `text` in UTF-8.
 *
 * @throws {RangeError} if the text holds half a surrogate pair
 */
export function utf8SizeBytes(text: string): number {
  let size = 0;
  for (let at = 0; at < text.length;) {
    const point = wellFormedCodePointAt(text, at);
    at += point > 0xffff ? 2 : 1;
    size += sizeOfCodePoint(point);
  }
  return size;
}

/**
 * Writes `text` as UTF-8 to the start of `target`, which must be large enough.
 *
 * @throws {RangeError} if the text holds half a surrogate pair
 */
export function writeUtf8(text: string, target: Uint8Array): void {
  let to = 0;
  for (let at = 0; at < text.length;) {
    const point = wellFormedCodePointAt(text, at);
    at += point > 0xffff ? 2 : 1;
    const size = sizeOfCodePoint(point);
    if (size === 1) {
      target[to++] = point;
      continue;
    }
    target[to++] = LEAD_BYTE_PREFIXES[size - 2]! | (point >>> (6 * (size - 1)));
    for (let shift = 6 * (size - 2); shift >= 0; shift -= 6) {
      target[to++] = 0x80 | ((point >>> shift) & 0x3f);
    }
  }
}

/** Reads UTF-8; null if the bytes are not well formed (Unicode 15, table 3-7). */
export function readUtf8(bytes: Uint8Array): string | null {
  let text = "";
  let units: number[] = [];
  for (let at = 0; at < bytes.length;) {
    const lead = bytes[at]!;
    const size = sequenceLengthOf(lead);
    if (size === 0 || at + size > bytes.length) return null;
    const point = size === 1 ? lead : readCodePoint(bytes, at, size);
    if (point < 0) return null;
    if (point > 0xffff) units.push(0xd800 + ((point - 0x1_0000) >>> 10), 0xdc00 + (point & 0x3ff));
    else units.push(point);
    at += size;
    if (units.length >= CODE_UNITS_PER_CHUNK) {
      text += String.fromCharCode(...units);
      units = [];
    }
  }
  return text + String.fromCharCode(...units);
}

/**
 * Returns the UTF-8 of `text` as a binary string.
 *
 * @throws {RangeError} if the text holds half a surrogate pair
 */
export function toUtf8BinaryString(text: string): string {
  if (!NOT_ASCII.test(text)) return text;
  const bytes = new Uint8Array(utf8SizeBytes(text));
  writeUtf8(text, bytes);
  return toBinaryString(bytes);
}

/** Decodes a binary string (one character per byte) as UTF-8. Returns null if it is not valid UTF-8. */
export function decodeUtf8(binary: string): string | null {
  return NOT_ASCII.test(binary) ? readUtf8(bytesOf(binary)) : binary;
}

const NOT_ASCII = /[\x80-\uffff]/;

/** The high bits of the lead byte of sequences of 2, 3 and 4 bytes. */
const LEAD_BYTE_PREFIXES = [0xc0, 0xe0, 0xf0];

/**
 * The smallest code points that need 2, 3 and 4 bytes. A smaller one in that many bytes is an
 * overlong form, which is invalid.
 */
const MIN_CODE_POINTS_BY_LENGTH = [0x80, 0x800, 0x1_0000];

function readCodePoint(bytes: Uint8Array, at: number, size: number): number {
  let point = bytes[at]! & (0xff >>> (size + 1));
  for (let i = 1; i < size; i++) {
    const byte = bytes[at + i]!;
    if ((byte & 0xc0) !== 0x80) return -1;
    point = (point << 6) | (byte & 0x3f);
  }
  const isSurrogate = point >= 0xd800 && point <= 0xdfff;
  return isSurrogate || point > 0x10_ffff || point < MIN_CODE_POINTS_BY_LENGTH[size - 2]!
    ? -1
    : point;
}

/** Returns the length of a sequence with this lead byte; 0 if it is not a lead byte. */
function sequenceLengthOf(lead: number): number {
  if (lead < 0x80) return 1;
  if (lead < 0xc2 || lead > 0xf4) return 0;
  return lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
}

function sizeOfCodePoint(point: number): number {
  return point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x1_0000 ? 3 : 4;
}

function wellFormedCodePointAt(text: string, at: number): number {
  const point = text.codePointAt(at)!;
  if (point >= 0xd800 && point <= 0xdfff) {
    throw new RangeError(`Cannot encode text at unit ${at}: Unpaired surrogate`);
  }
  return point;
}
