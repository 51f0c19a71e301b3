// Tells whether a state can be saved with plain `JSON.stringify`. This check is faster than the
// writer of tagged JSON, since it does not track the path to each value and stops at the first one
// that is not plain.

import { VisitedObjectNumbering } from "./object_numbers.ts";

/**
 * Maximum nesting depth of a value that counts as plain JSON. It protects the stack: this check
 * recurses, and `JSON.stringify` may too.
 */
export const PLAIN_DEPTH_MAX = 100;

/**
 * From this array length on, `Object.values` counts the properties faster than `Object.keys`, which
 * creates a string for each index.
 */
const OBJECT_VALUES_FASTER_FROM_LENGTH = 100;

/**
 * Whether a state consists only of JSON values, nested at most `PLAIN_DEPTH_MAX` deep, with no
 * object that occurs twice and no property `$` (which marks a tagged value).
 */
export function isPlainJson(state: unknown): boolean {
  return isPlainJsonValue(state, new VisitedObjectNumbering(), 0);
}

/** Returns the number of an array's items and other enumerable properties. */
export function propertyCountOf(array: readonly unknown[]): number {
  return (array.length < OBJECT_VALUES_FASTER_FROM_LENGTH
    ? Object.keys(array)
    : Object.values(array))
    .length;
}

function isPlainJsonValue(value: unknown, numbers: VisitedObjectNumbering, depth: number): boolean {
  if (typeof value === "string") return true;
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== "object") return typeof value === "boolean";
  return value === null || isPlainContainer(value, numbers, depth + 1);
}

function isPlainContainer(value: object, numbers: VisitedObjectNumbering, depth: number): boolean {
  if (depth > PLAIN_DEPTH_MAX || numbers.numberIfSeen(value) !== null) return false;
  if (Object.getOwnPropertySymbols(value).length > 0 || "toJSON" in value) return false;
  const prototype = Object.getPrototypeOf(value);
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) {
      if (!isPlainJsonValue(value[at], numbers, depth)) return false;
    }
    return prototype === Array.prototype && propertyCountOf(value) === value.length;
  }
  if (prototype !== Object.prototype) return false;
  for (const name in value) {
    // An accessor has no value, and `undefined` is not plain.
    const field = Object.getOwnPropertyDescriptor(value, name)?.value;
    if (name === "$" || !isPlainJsonValue(field, numbers, depth)) return false;
  }
  return true;
}
