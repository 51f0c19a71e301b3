// Finds the parts of a value that `JSON.stringify` would silently change.

/** Types that `JSON.stringify` would silently write as `{}`. */
const NON_JSON_TYPE_NAMES: readonly string[] = [
  "Map",
  "Set",
  "WeakMap",
  "WeakSet",
  "Promise",
  "ArrayBuffer",
  "SharedArrayBuffer",
  "DataView",
  "Blob",
  "File",
  "ReadableStream",
];

/** Returns the built-in type of a value. `instanceof` fails for one of another realm, as under jsdom. */
export function typeNameOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

/** Whether JSON would turn a number into `null`, or a container such as a `Map` into `{}`. */
export function isLostInJson(part: unknown): boolean {
  if (typeof part === "number") return !Number.isFinite(part);
  return typeof part === "object" && NON_JSON_TYPE_NAMES.includes(typeNameOf(part));
}
