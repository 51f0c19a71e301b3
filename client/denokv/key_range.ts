// Converts list selectors into ranges of encoded keys, and handles cursors. As in `Deno.Kv`, a
// cursor is the last key in base64url, without the prefix that all keys of the range share.

import { commonPrefixOf } from "@raftkv/client/kv-connect";
import { type Mutation, MUTATION_TYPE } from "@raftkv/core/kv-connect";
import type { KvKey } from "./deno_kv.ts";
import { encodeKey } from "./key_codec.ts";
import { invalidRequestError } from "./refusal.ts";

/** A list selector before validation, with any combination of `prefix`, `start` and `end`. */
export type Selector = { readonly [Name in "prefix" | "start" | "end"]?: KvKey | undefined };

/** A range of encoded keys: `start` is inclusive, and `end` is exclusive. */
export interface Bounds {
  readonly start: string;
  readonly end: string;
}

/** A range of encoded keys. */
export interface KeyRange extends Bounds {
  /** The common prefix of all keys in the range, which cursors leave out. */
  readonly shared: string;
}

const BASE64URL_PATTERN = /^(?:[\w-]{4})*(?:[\w-]{2}==|[\w-]{3}=)?$/;

/**
 * Validates a list selector, and returns a copy of it.
 *
 * @throws {TypeError} if it has too many fields or too few
 */
export function parseSelector({ prefix, start, end }: Selector): Selector {
  const hasBounds = start !== undefined && end !== undefined;
  if (prefix !== undefined && hasBounds) throw invalidRequestError("selectorExcess");
  if (prefix === undefined && !hasBounds) throw invalidRequestError("selectorLack");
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
    if (start > end) throw invalidRequestError("startAfterEnd");
    return { start, end, shared: commonPrefixOf(start, end) };
  }
  const isBelow = (key: string) => key !== prefix && key.startsWith(prefix);
  if (!isBelow(start)) throw invalidRequestError("startOutside");
  if (!isBelow(end)) throw invalidRequestError("endOutside");
  return { start, end, shared: prefix };
}

/** Encodes the list cursor that points at a key of a range. */
export function encodeCursor({ shared }: KeyRange, key: string): string {
  return btoa(key.slice(shared.length)).replaceAll("+", "-").replaceAll("/", "_");
}

/**
 * Returns the part of a range that remains to be listed after a cursor. If the cursor lies past the
 * range in the direction of the list, the result's `start` is greater than its `end`.
 *
 * @throws {TypeError} if the cursor is malformed, or the result would begin before the range in the
 *   direction of the list
 */
export function rangeAfterCursor(
  { start, end, shared }: KeyRange,
  { cursor, reverse }: { readonly cursor: string | undefined; readonly reverse: boolean },
): Bounds {
  if (cursor === undefined) return { start, end };
  if (!BASE64URL_PATTERN.test(cursor)) throw invalidRequestError("cursor");
  const key = shared + atob(cursor.replaceAll("-", "+").replaceAll("_", "/"));
  const rest = reverse ? { start, end: key } : { start: `${key}\0`, end };
  if (rest.start < start || rest.end > end) throw invalidRequestError("cursorRange");
  return rest;
}

/** Returns the range of the keys that extend an encoded key by further parts. */
export function rangeUnderPrefix(prefix: string): Bounds {
  return { start: `${prefix}\0`, end: `${prefix}\xff` };
}

/** Returns the range of the keys that a mutation may change. */
export function writtenRangeOf({ mutationType, key = "" }: Mutation): Bounds {
  const isBelowKey = mutationType === MUTATION_TYPE.deletePrefix ||
    mutationType === MUTATION_TYPE.setVersionstampedKey;
  return isBelowKey ? rangeUnderPrefix(key) : { start: key, end: `${key}\0` };
}
