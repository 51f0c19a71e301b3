// Converts arbitrary bytes to text and back, without loss. A byte that is not part of a UTF-8
// character becomes the lone surrogate U+DC00 plus that byte, as in Python's `surrogateescape`.
// Well-formed text never contains a lone surrogate.

import { decodeUtf8, toUtf8BinaryString } from "./utf8.ts";

const ESCAPE_SURROGATE_BASE = 0xdc00;
/**
 * Matches a UTF-8 lead byte with the right number of continuation bytes, or else any single
 * non-ASCII byte.
 */
const UTF8_SEQUENCE_OR_STRAY_BYTE =
  /[\xc0-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf7][\x80-\xbf]{3}|[\x80-\xff]/g;

/**
 * Decodes a binary string as UTF-8. Each invalid byte becomes the lone surrogate U+DC00 plus that
 * byte, so nothing is lost.
 */
export function escapeBytes(binary: string): string {
  const escape = (byte: string) => String.fromCharCode(ESCAPE_SURROGATE_BASE + byte.charCodeAt(0));
  return decodeUtf8(binary) ?? binary.replace(
    UTF8_SEQUENCE_OR_STRAY_BYTE,
    (bytes) =>
      bytes.length === 1 ? escape(bytes) : decodeUtf8(bytes) ?? bytes.replace(/./gs, escape),
  );
}

/**
 * The inverse of {@linkcode escapeBytes}. Returns null if the text has a lone surrogate that does
 * not stand for an escaped byte.
 */
export function unescapeBytes(text: string): string | null {
  // Every second part is an escaped byte.
  const parts = text.split(/([\udc80-\udcff])/u);
  if (parts.some((part, at) => at % 2 === 0 && !part.isWellFormed())) return null;
  return parts.map((part, at) =>
    at % 2 === 0
      ? toUtf8BinaryString(part)
      : String.fromCharCode(part.charCodeAt(0) - ESCAPE_SURROGATE_BASE)
  ).join("");
}
