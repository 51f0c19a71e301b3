// Tells whether the default snapshot of a state is just its JSON. This check is faster than the writer of
// tagged JSON, since it keeps no place and may give up.

import { ObjectNumbers } from "./object_numbers.ts";

/** The depth up to which a value counts as plain. This check recurses, and `JSON.stringify` may. */
export const PLAIN_DEPTH_MAX = 100;

/** From this length on, listing the values of an array is faster than making a string of each index. */
const LONG_ARRAY_LENGTH = 100;

/** Whether a state is a shallow tree of JSON values, of which none looks like a tag. */
export function isPlainJson(state: unknown): boolean {
  return isPlain(state, new ObjectNumbers(), 0);
}

/** Returns the number of an array's items and other enumerable properties. */
export function propertyCountOf(array: readonly unknown[]): number {
  return (array.length < LONG_ARRAY_LENGTH ? Object.keys(array) : Object.values(array)).length;
}

function isPlain(value: unknown, numbers: ObjectNumbers, depth: number): boolean {
  if (typeof value === "string") return true;
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== "object") return typeof value === "boolean";
  return value === null || isPlainContainer(value, numbers, depth + 1);
}

function isPlainContainer(value: object, numbers: ObjectNumbers, depth: number): boolean {
  if (depth > PLAIN_DEPTH_MAX || numbers.meet(value) !== null) return false;
  if (Object.getOwnPropertySymbols(value).length > 0 || "toJSON" in value) return false;
  const prototype = Object.getPrototypeOf(value);
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) {
      if (!isPlain(value[at], numbers, depth)) return false;
    }
    return prototype === Array.prototype && propertyCountOf(value) === value.length;
  }
  if (prototype !== Object.prototype) return false;
  for (const name in value) {
    // An accessor has no value, and `undefined` is not plain.
    const field = Object.getOwnPropertyDescriptor(value, name)?.value;
    if (name === "$" || !isPlain(field, numbers, depth)) return false;
  }
  return true;
}
