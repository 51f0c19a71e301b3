// Finds the objects and arrays that JSON represents without loss. A node would convert those from V8's
// format to the same JSON (`readableOfV8`).

import { types } from "node:util";
import { VALUE_DEPTH_MAX } from "@raftkv/core/limits";

/** The beginning of the stored form of a `KvU64`, which no other value may have. */
const U64_PREFIX = '{"KvU64":';

/** Returns the JSON of an object or array; null for any other value, or if JSON would lose something. */
export function jsonTextOf(value: unknown): string | null {
  // `JSON.stringify` would call a `toJSON` that a library has added to all arrays or objects.
  if (typeof value !== "object" || value === null || "toJSON" in []) return null;
  const copy = copyOf(value, new Set(), 1);
  const text = copy === null ? null : JSON.stringify(copy);
  return text?.startsWith(U64_PREFIX) ? null : text;
}

/**
 * Copies an object or array, so that what a getter returns is checked and stored alike. Returns null
 * if JSON cannot represent it, as with `-0`, a hole, a date or an object that occurs twice.
 */
function copyOf(value: unknown, seen: Set<unknown>, depth: number): object | null {
  if (typeof value !== "object" || depth > VALUE_DEPTH_MAX || types.isProxy(value)) return null;
  if (seen.size === seen.add(value).size) return null;
  const isArray = Array.isArray(value);
  if (Object.getPrototypeOf(value) !== (isArray ? Array.prototype : Object.prototype)) return null;
  return isArray ? copyOfArray(value, seen, depth) : copyOfObject(value!, seen, depth);
}

function copyOfArray(array: unknown[], seen: Set<unknown>, depth: number): object | null {
  // With as many holes as properties that are no elements, an item is undefined.
  if (Object.keys(array).length !== array.length) return null;
  const items = [...array];
  for (let at = 0; at < items.length; at++) {
    if (isJsonScalar(items[at])) continue;
    if ((items[at] = copyOf(items[at], seen, depth + 1)) === null) return null;
  }
  return items;
}

function copyOfObject(object: object, seen: Set<unknown>, depth: number): object | null {
  const members: Record<string, unknown> = { ...object };
  for (const name in members) {
    const member = members[name];
    if (isJsonScalar(member) || !Object.hasOwn(members, name)) continue;
    if ((members[name] = copyOf(member, seen, depth + 1)) === null) return null;
  }
  return members;
}

function isJsonScalar(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  return typeof value === "string" || typeof value === "boolean" || value === null;
}
