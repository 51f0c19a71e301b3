// Copies the result of a command for the caller on a node that is the only member. Such a result
// never crosses the network, so instances can keep their classes, and programs can call their
// methods.

import { mayHavePrivateMembers } from "@raftkv/core/api";

/**
 * Returns a deep copy whose objects keep their classes. It does not copy frozen objects of
 * primitives, nor objects with private or built-in content that it cannot read.
 */
export function copyWithClasses<Value>(root: Value): Value {
  const copies = new Map<object, object>();
  const copyOf = (value: unknown): unknown => {
    if (typeof value !== "object" || value === null) return value;
    if (value instanceof Uint8Array) return Uint8Array.prototype.slice.call(value);
    const copy = copies.get(value) ?? createCopyTargetOrNull(value);
    if (copy !== null) copies.set(value, copy);
    return copy ?? value;
  };
  const result = copyOf(root);
  // The loop also visits the objects that it adds.
  for (const [value, copy] of copies) {
    if (value instanceof Set) value.forEach((item) => (copy as typeof value).add(copyOf(item)));
    if (value instanceof Map) {
      value.forEach((item, key) => (copy as typeof value).set(copyOf(key), copyOf(item)));
    }
    for (const name of Reflect.ownKeys(value)) {
      const field = Object.getOwnPropertyDescriptor(value, name)!;
      if ("value" in field) field.value = copyOf(field.value);
      Object.defineProperty(copy, name, field);
    }
    Object.setPrototypeOf(copy, Object.getPrototypeOf(value));
  }
  return result as Value;
}

function createCopyTargetOrNull(value: object): object | null {
  if (mayHavePrivateMembers(value)) return null;
  if (Array.isArray(value)) return [];
  if (value instanceof Map) return new Map();
  if (value instanceof Set) return new Set();
  if (value instanceof Date) return new Date(value);
  const isOrdinary = Object.prototype.toString.call(value) === "[object Object]";
  return isOrdinary && !isFrozenWithOnlyPrimitives(value) ? {} : null;
}

/** Whether nothing in an object can change, as in a member of an enum class. */
function isFrozenWithOnlyPrimitives(value: object): boolean {
  const isPrimitive = (name: PropertyKey) => {
    const field: unknown = Object.getOwnPropertyDescriptor(value, name)!.value;
    return typeof field !== "object" || field === null;
  };
  return Object.isFrozen(value) && Reflect.ownKeys(value).every(isPrimitive);
}
