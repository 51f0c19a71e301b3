// The encoded keys that a selector selects, and cursors into them. A cursor is the last key without
// the beginning that all keys of the range share, in base64url, as in `Deno.Kv`.

import type { KvKey } from "./deno_kv.ts";
import { encodeKey } from "./key_codec.ts";
import { refusal } from "./refusal.ts";

/** The fields of any selector. */
export type Selector = { readonly [Name in "prefix" | "start" | "end"]?: KvKey | undefined };

/** The first key of a range, and the first key after it. */
export interface Bounds {
  readonly start: string;
  readonly end: string;
}

/** A range of encoded keys. */
export interface KeyRange extends Bounds {
  /** The bytes with which all its keys begin. */
  readonly shared: string;
}

const BASE64URL = /^(?:[\w-]{4})*(?:[\w-]{2}==|[\w-]{3}=)?$/;

/**
 * Returns a copy of a selector.
 *
 * @throws {TypeError} if it has too many fields or too few
 */
export function parseSelector({ prefix, start, end }: Selector): Selector {
  const hasBounds = start !== undefined && end !== undefined;
  if (prefix !== undefined && hasBounds) throw refusal("selectorExcess");
  if (prefix === undefined && !hasBounds) throw refusal("selectorLack");
  return { prefix: prefix?.slice(), start: start?.slice(), end: end?.slice() };
}

/**
 * Returns the range of a parsed selector.
 *
 * @throws {TypeError} if its keys contradict each other
 */
export function rangeOf(selector: Selector): KeyRange {
  const [prefix, start = `${prefix}\0`, end = `${prefix}\xff`] = [
    selector.prefix,
    selector.start,
    selector.end,
  ]
    .map((key) => key === undefined ? key : encodeKey(key));
  if (prefix === undefined) {
    if (start > end) throw refusal("startAfterEnd");
    return { start, end, shared: commonPrefix(start, end) };
  }
  const isBelow = (key: string) => key !== prefix && key.startsWith(prefix);
  if (!isBelow(start)) throw refusal("startOutside");
  if (!isBelow(end)) throw refusal("endOutside");
  return { start, end, shared: prefix };
}

/** Returns the cursor at a key of a range. */
export function encodeCursor({ shared }: KeyRange, key: string): string {
  return btoa(key.slice(shared.length)).replaceAll("+", "-").replaceAll("/", "_");
}

/**
 * Returns the part of a range that a list has not passed yet.
 *
 * @throws {TypeError} if the cursor is not one of this range
 */
export function restOf(
  { start, end, shared }: KeyRange,
  { cursor, reverse }: { readonly cursor: string | undefined; readonly reverse: boolean },
): Bounds {
  if (cursor === undefined) return { start, end };
  if (!BASE64URL.test(cursor)) throw refusal("cursor");
  const key = shared + atob(cursor.replaceAll("-", "+").replaceAll("_", "/"));
  const rest = reverse ? { start, end: key } : { start: `${key}\0`, end };
  if (rest.start < start || rest.end > end) throw refusal("cursorRange");
  return rest;
}

function commonPrefix(one: string, other: string): string {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length++;
  return one.slice(0, length);
}
