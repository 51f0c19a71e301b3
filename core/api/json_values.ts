// The values that a program may store as JSON. `JSON.stringify` would silently change any other.

import { mayHavePrivateFields } from "./private_members.ts";

/** Returns the built-in type of a value. `instanceof` fails for one of another realm, as under jsdom. */
export function typeNameOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

/** Decides on a part that is no plain JSON; undefined leaves it to the list of {@linkcode checkJsonValue}. */
type Judge = (part: unknown) => boolean | undefined;

/**
 * Checks that a value consists only of:
 *
 * - strings, finite numbers, booleans and null;
 * - arrays, whose undefined items become null;
 * - plain objects and instances of a program's classes, whose undefined properties are dropped;
 * - valid dates, and other objects whose `toJSON` returns such a value, but no `Buffer`.
 *
 * Call `JSON.stringify` first, which refuses a cycle.
 *
 * @param action The beginning of the error's message.
 * @throws {TypeError} for the first part that is something else
 */
export function checkJsonValue(value: unknown, action: string, judge?: Judge): void {
  // A value may be too deep for recursion.
  const pending: object[] = [];
  if (!isAccepted(value, pending, judge)) throw refusal(action, value);
  for (let holder; (holder = pending.pop()) !== undefined;) {
    if (Array.isArray(holder)) {
      for (let at = 0; at < holder.length; at++) {
        if (!isAccepted(holder[at] ?? null, pending, judge)) throw refusal(action, holder[at], at);
      }
      continue;
    }
    for (const name in holder) {
      // In this form, V8 knows the answer from the loop.
      if (!Object.prototype.hasOwnProperty.call(holder, name)) continue;
      const part: unknown = holder[name as never];
      if (part === undefined || isAccepted(part, pending, judge)) continue;
      throw refusal(action, part, name);
    }
  }
}

function isScalar(part: unknown): boolean {
  if (typeof part === "number") return Number.isFinite(part);
  return typeof part === "string" || typeof part === "boolean" || part === null;
}

/** Whether a part is on the list. It adds an array or an object to `pending`, for a check of its members. */
function isAccepted(given: unknown, pending: object[], judge?: Judge): boolean {
  if (isScalar(given)) return true;
  let part = given;
  const toJSON = (given as { toJSON?: unknown } | undefined)?.toJSON;
  if (typeof toJSON === "function") {
    if (ArrayBuffer.isView(given)) return false;
    if (typeNameOf(given) === "Date") return !Number.isNaN(Number(given));
    if (isScalar(part = toJSON.call(given))) return true;
  }
  if (typeof part !== "object") return judge?.(part) ?? false;
  const isPlain = Array.isArray(part) || Object.getPrototypeOf(part) === Object.prototype;
  if (!isPlain && !(judge?.(part) ?? isPlainInstance(part!))) return false;
  pending.push(part!);
  return true;
}

/** Whether an object has its content in its properties, unlike a `Map` or an `Error`. */
function isPlainInstance(part: object): boolean {
  const tag = Object.prototype.toString.call(part);
  if (tag !== "[object Object]" && tag !== "[object Module]") return false;
  return Object.keys(part).length > 0 || !mayHavePrivateFields(part);
}

function refusal(action: string, part: unknown, name?: string | number): TypeError {
  const place = name === undefined ? "" : ` at ${JSON.stringify(name)}`;
  return new TypeError(`${action}: JSON cannot represent ${describe(part)}${place}`);
}

function describe(part: unknown): string {
  if (ArrayBuffer.isView(part)) return "bytes";
  if (typeof part === "number") return `${part}`;
  if (typeof part !== "object") return part === undefined ? "undefined" : `a ${typeof part}`;
  return typeNameOf(part) === "Date" ? "an invalid Date" : `the ${part!.constructor?.name}`;
}
