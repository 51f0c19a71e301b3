// V8 serializes the whole buffer behind a typed array. Behind a small `Buffer` is a pool that holds
// other data of the process. So the codec clones a value, trims the views of the clone, and stores that.

import { types } from "node:util";

/**
 * Replaces each typed array or `DataView` in a cloned value that covers only part of its buffer
 * with a compact copy. A buffer that the value also holds in full stays shared. Changes the value
 * in place, and returns it.
 */
export function trimViews(value: unknown): unknown {
  const root = [value];
  const parts = reachableObjectsOf(root);
  const whole = new Set<unknown>(parts);
  const views = [...parts].filter((part) => ArrayBuffer.isView(part));
  for (const { buffer, byteLength } of views) {
    if (byteLength === buffer.byteLength) whole.add(buffer);
  }
  const copies = new Map<unknown, unknown>();
  for (const view of views) if (!whole.has(view.buffer)) copies.set(view, compactCopyOfView(view));
  if (copies.size === 0) return value;
  for (const part of parts) replaceChildren(part, (child) => copies.get(child) ?? child);
  return root[0];
}

/**
 * Returns the objects that the serializer would reach in a value, including the value itself. The
 * buffer behind a typed array or `DataView` is included only if the value also refers to it
 * directly.
 */
export function reachableObjectsOf(value: unknown): ReadonlySet<object> {
  const parts = new Set<object>();
  const add = (part: unknown) => typeof part === "object" && part !== null && parts.add(part);
  add(value);
  for (const part of parts) {
    if (types.isMap(part) || types.isSet(part)) {
      for (const entry of part.entries()) entry.forEach(add);
    } else for (const name of serializedPropertyNames(part)) add(Reflect.get(part, name));
  }
  return parts;
}

function serializedPropertyNames(part: object): readonly string[] {
  if (ArrayBuffer.isView(part)) return [];
  return types.isNativeError(part) ? ["cause"] : Object.keys(part);
}

function replaceChildren(part: object, replace: (child: unknown) => unknown): void {
  if (types.isMap(part)) {
    const entries = [...part];
    part.clear();
    for (const [key, child] of entries) part.set(replace(key), replace(child));
  } else if (types.isSet(part)) {
    const children = [...part];
    part.clear();
    for (const child of children) part.add(replace(child));
  } else {
    for (const name of serializedPropertyNames(part)) {
      const child = Reflect.get(part, name);
      if (ArrayBuffer.isView(child)) Reflect.set(part, name, replace(child));
    }
  }
}

function compactCopyOfView(
  { constructor, buffer, byteOffset, byteLength }: ArrayBufferView,
): unknown {
  return Reflect.construct(constructor, [buffer.slice(byteOffset, byteOffset + byteLength)]);
}
