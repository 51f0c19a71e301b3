// Predicts how a node normalizes a value, and whether it would reject a key or value regardless of
// its state.

import { RawValue } from "@raftkv/client";
import { LIMITS, VALUE_DEPTH_MAX } from "@raftkv/core";
import { jsonTokens } from "@raftkv/core/api/json-scanner";
import type { Pair } from "./pair.ts";

/** An upper bound on the bytes that each operation adds to a request, apart from its key and value. */
export const OPERATION_OVERHEAD_BYTES = 128;

/** Returns a value as a node sends it back: JSON without white space, and text with the fewest escapes. */
export function storedFormOfValue(value: RawValue): RawValue {
  const { json, encoding } = value;
  if (encoding !== undefined) return new RawValue(`"${value.bytes.toBase64()}"`, encoding);
  const isText = json.trimStart().startsWith('"');
  return new RawValue(isText ? JSON.stringify(JSON.parse(json)) : [...jsonTokens(json)].join(""));
}

/** Returns the reason why a node refuses a pair; null if there is none. */
export function whyNodeWouldRejectPair({ key, value }: Pick<Pair, "key" | "value">): string | null {
  if (key === "") return "The key is empty";
  if (!key.isWellFormed()) return "The key is not UTF-8";
  if (utf8ByteLength(key) > LIMITS.keyBytesMax) return "The key is longer than 2,048 bytes";
  const jsonBytes = utf8ByteLength(value.json);
  if (
    jsonBytes > LIMITS.valueBytesMax && storedFormOfValue(value).bytes.length > LIMITS.valueBytesMax
  ) {
    return "The value is larger than 1,048,576 bytes";
  }
  if (jsonBytes + OPERATION_OVERHEAD_BYTES > LIMITS.requestBytesMax) {
    return "The value with its escapes is too large for a request";
  }
  return nestsTooDeep(value.json) ? `The value nests deeper than ${VALUE_DEPTH_MAX} levels` : null;
}

function nestsTooDeep(json: string): boolean {
  if (json.length <= 2 * VALUE_DEPTH_MAX) return false;
  let depth = 0;
  for (const token of jsonTokens(json)) {
    if (/^[[{]/.test(token) && ++depth > VALUE_DEPTH_MAX) return true;
    // An empty array or object is one token.
    if (/[\]}]$/.test(token)) depth--;
  }
  return false;
}

const encoder = new TextEncoder();

/** Returns the length of a text in UTF-8 bytes. */
export function utf8ByteLength(text: string): number {
  return /\P{ASCII}/u.test(text) ? encoder.encode(text).length : text.length;
}
