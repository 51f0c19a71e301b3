// JSON values as `raftkv get` shows them. Python, PHP and Go write escapes that JSON does not need, and
// the store keeps those. This works on bytes, since to parse a large value would hold up the node.

import type { KvRecord } from "@raftkv/core/kv";

/**
 * The length of a `\uXXXX` escape, and so the most bytes of stored JSON that become one readable byte.
 */
export const UNICODE_ESCAPE_BYTES = 6;

/**
 * Returns a JSON value with only the escapes that `JSON.stringify` writes; null if it is not JSON, or has
 * no escapes. The value may be cut off anywhere.
 */
export function withoutNeedlessEscapes(
  { value, encoding }: Pick<KvRecord, "value" | "encoding">,
): Uint8Array | null {
  if (encoding !== "json" || !value.includes(BACKSLASH)) return null;
  const readable = new Uint8Array(value.length);
  let length = 0;
  for (let at = 0; at < value.length;) {
    const point = escapedCodePointAt(value, at);
    if (point !== NOT_A_UNICODE_ESCAPE) {
      length = writeJsonStringCharacter(readable, length, point);
      at += point > 0xffff ? 2 * UNICODE_ESCAPE_BYTES : UNICODE_ESCAPE_BYTES;
      continue;
    }
    if (value[at] === BACKSLASH && at + 1 < value.length) {
      at++;
      if (value[at] !== SLASH) readable[length++] = BACKSLASH;
    }
    readable[length++] = value[at++]!;
  }
  return readable.subarray(0, length);
}

/** Reads `\uXXXX`, or a surrogate pair of two. A lone surrogate stays as it is written. */
function escapedCodePointAt(json: Uint8Array, at: number): number {
  const first = escapedCodeUnitAt(json, at);
  if (first < 0xd800 || first > 0xdfff) return first;
  const second = escapedCodeUnitAt(json, at + UNICODE_ESCAPE_BYTES);
  if (first > 0xdbff || second < 0xdc00 || second > 0xdfff) return NOT_A_UNICODE_ESCAPE;
  return 0x10000 + ((first - 0xd800) << 10) + (second - 0xdc00);
}

function escapedCodeUnitAt(json: Uint8Array, at: number): number {
  const end = at + UNICODE_ESCAPE_BYTES;
  if (end > json.length || json[at] !== BACKSLASH || json[at + 1] !== LOWER_U) {
    return NOT_A_UNICODE_ESCAPE;
  }
  let unit = 0;
  for (let digit = at + 2; digit < end; digit++) unit = 16 * unit + HEX_VALUES[json[digit]!]!;
  return unit;
}

/** Writes a character of a JSON string as UTF-8, and returns its end. */
function writeJsonStringCharacter(target: Uint8Array, at: number, point: number): number {
  if (point < ASCII_CHARACTERS.length) {
    for (const byte of ASCII_AS_JSON[point]!) target[at++] = byte;
    return at;
  }
  const following = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  target[at++] = UTF8_LEAD_BYTE_PREFIXES[following] | point >> 6 * following;
  for (let left = following - 1; left >= 0; left--) target[at++] = 0x80 | point >> 6 * left & 0x3f;
  return at;
}

const NOT_A_UNICODE_ESCAPE = -1;
const SLASH = 0x2f;
const BACKSLASH = 0x5c;
const LOWER_U = 0x75;
/** The high bits of a character's first byte, by the number of bytes that follow. */
const UTF8_LEAD_BYTE_PREFIXES = [0x00, 0xc0, 0xe0, 0xf0] as const;
const ASCII_CHARACTERS = Array.from({ length: 0x80 }, (_, code) => String.fromCharCode(code));
const HEX_VALUES = Uint8Array.from(ASCII_CHARACTERS, (digit) => parseInt(digit, 16));
const ASCII_AS_JSON = ASCII_CHARACTERS.map((each) =>
  new TextEncoder().encode(JSON.stringify(each).slice(1, -1))
);
