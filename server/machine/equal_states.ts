// Compares a state with its copy after a round trip through a snapshot.

import { isDeepStrictEqual } from "node:util";

type ObjectWithAnyFields = Record<PropertyKey, unknown>;

/**
 * Whether two states are deeply equal. A field that is `undefined` counts as equal to a missing
 * one.
 */
export function areStatesEqual(state: unknown, restored: unknown): boolean {
  // The usual case, at a lower cost.
  if (isDeepStrictEqual(state, restored)) return true;
  const pairs = [[state, restored]];
  const compared = new Map<object, Set<object>>();
  while (pairs.length > 0) {
    const [one, other] = pairs.pop()!;
    if (!isArrayOrOrdinaryObject(one) || !isArrayOrOrdinaryObject(other)) {
      if (!isDeepStrictEqual(one, other)) return false;
      continue;
    }
    const partners = compared.get(one) ?? new Set();
    if (partners.has(other)) continue;
    compared.set(one, partners.add(other));
    if (Object.getPrototypeOf(one) !== Object.getPrototypeOf(other)) return false;
    if (Array.isArray(one) && one.length !== other.length) return false;
    for (const key of Reflect.ownKeys({ ...one, ...other })) pairs.push([one[key], other[key]]);
  }
  return true;
}

/** Whether a value is an array, or an object without built-in content such as that of a Map or a Date. */
function isArrayOrOrdinaryObject(value: unknown): value is ObjectWithAnyFields {
  return Array.isArray(value) || Object.prototype.toString.call(value) === "[object Object]";
}
