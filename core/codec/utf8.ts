// Strict UTF-8. Malformed text is an error, never replaced by U+FFFD, and a byte-order mark is an
// ordinary character.

import { bytesEqual } from "../bytes.ts";
import { bytesOf, toBinaryString } from "./byte_string.ts";

// Every runtime has these classes, but the core is checked against the language's library alone.
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
  label: string,
  options: { ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Up to this size, as for the id of a node, a loop reads ASCII faster than a call of the decoder. */
const SHORT_BYTES_MAX = 12;

/** Whether a text is its own UTF-8, when it is taken as a binary string. */
export function isAscii(text: string): boolean {
  return !/[\x80-\uffff]/.test(text);
}

/**
 * Returns the UTF-8 of `text`.
 *
 * @throws {RangeError} if the text holds half a surrogate pair
 */
export function encodeUtf8(text: string): Uint8Array {
  if (text.isWellFormed()) return encoder.encode(text);
  const at = text.search(/\p{Surrogate}/u);
  throw new RangeError(`Cannot encode text at unit ${at}: Unpaired surrogate`);
}

/** Reads UTF-8; null if the bytes are not well formed. */
export function readUtf8(bytes: Uint8Array): string | null {
  if (bytes.length <= SHORT_BYTES_MAX) {
    let text = "";
    for (let at = 0; at < bytes.length && bytes[at]! < 0x80; at++) {
      text += String.fromCharCode(bytes[at]!);
    }
    if (text.length === bytes.length) return text;
  }
  // A fatal decoder would throw, which costs many times as much, and keys may be any bytes.
  const text = decoder.decode(bytes);
  return !text.includes("\ufffd") || bytesEqual(encoder.encode(text), bytes) ? text : null;
}

/**
 * Returns the UTF-8 of `text` as a binary string.
 *
 * @throws {RangeError} if the text holds half a surrogate pair
 */
export function toUtf8BinaryString(text: string): string {
  return isAscii(text) ? text : toBinaryString(encodeUtf8(text));
}

/** Decodes a binary string (one character per byte) as UTF-8. Returns null if it is not valid UTF-8. */
export function decodeUtf8(binary: string): string | null {
  return isAscii(binary) ? binary : readUtf8(bytesOf(binary));
}
