// Any bytes as text, without loss. A byte that is no part of a UTF-8 character becomes the lone surrogate
// U+DC00 plus that byte, as in Python's `surrogateescape`. No valid text has one.

import { decodeUtf8, encodeUtf8 } from "./utf8.ts";

const ESCAPE_FIRST = 0xdc00;
/** A lead byte with as many continuation bytes as it announces, or another byte above ASCII. */
const SEQUENCE =
  /[\xc0-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf7][\x80-\xbf]{3}|[\x80-\xff]/g;

/** Returns the text of a binary string. */
export function escapeBytes(binary: string): string {
  const escape = (byte: string) => String.fromCharCode(ESCAPE_FIRST + byte.charCodeAt(0));
  return binary.replace(SEQUENCE, (bytes) => decodeUtf8(bytes) ?? bytes.replace(/./gs, escape));
}

/** Returns the binary string of such a text; null if it has a lone surrogate that is no byte. */
export function unescapeBytes(text: string): string | null {
  // Every second part is an escaped byte.
  const parts = text.split(/([\udc80-\udcff])/u);
  if (parts.some((part, at) => at % 2 === 0 && !part.isWellFormed())) return null;
  return parts.map((part, at) =>
    at % 2 === 0 ? encodeUtf8(part) : String.fromCharCode(part.charCodeAt(0) - ESCAPE_FIRST)
  ).join("");
}
