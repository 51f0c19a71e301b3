// Keys as binary strings with one character for each byte, so that `<` compares their bytes.

import { bytesOf, toBinaryString } from "../../codec/byte_string.ts";
import { encodeUtf8, isAscii } from "../../codec/utf8.ts";
import { LIMITS } from "../../limits.ts";
import type { Branded } from "../../raft/ids.ts";

/** A key or the bound of a range, as a binary string. */
export type Key = Branded<string, "Key">;

/**
 * The empty key, which sorts before all keys. As the start of a range, it means "from the first
 * key".
 */
export const KEY_FIRST: Key = "" as Key;

/** Converts bytes of any length to a key. A bound or prefix may be empty. */
export function keyFromBytes(bytes: Uint8Array): Key {
  return toBinaryString(bytes) as Key;
}

/** Returns the bytes of a key. */
export function keyToBytes(key: Key): Uint8Array {
  return bytesOf(key);
}

/** Converts 1 to 2,048 bytes to the key of a record. Returns null for any other length. */
export function parseKey(bytes: Uint8Array): Key | null {
  if (bytes.length === 0 || bytes.length > LIMITS.keyBytesMax) return null;
  return keyFromBytes(bytes);
}

/**
 * Converts text to a key of its UTF-8 bytes. Returns null unless that gives 1 to 2,048 bytes.
 *
 * @param text Well-formed Unicode.
 */
export function keyFromText(text: string): Key | null {
  const { length } = text;
  if (length === 0 || length > LIMITS.keyBytesMax) return null;
  // Most keys are ASCII, for which the text and the binary string are the same.
  return isAscii(text) ? text as Key : parseKey(encodeUtf8(text));
}

/** Returns the first possible key after `key`. */
export function keyAfter(key: Key): Key {
  return `${key}\0` as Key;
}

/**
 * Returns the exclusive end of the range of keys that begin with `prefix`. Null if the range has no
 * end, as for an empty prefix and one of 0xff bytes only.
 */
export function prefixEnd(prefix: Key): Key | null {
  let size = prefix.length;
  while (size > 0 && prefix.charCodeAt(size - 1) === 0xff) size--;
  if (size === 0) return null;
  const last = String.fromCharCode(prefix.charCodeAt(size - 1) + 1);
  return `${prefix.slice(0, size - 1)}${last}` as Key;
}
