// Keeps the exact text of JSON values. `JSON.parse` would lose digits of long numbers, the order of
// members and the spelling of strings. Works in all runtimes.

import { endOfString, endOfValue, jsonTokens, skipSpace } from "@raftkv/core/api/json-scanner";
import { checkArguments, checkJsonValue, type KeyValueJson, typeNameOf } from "@raftkv/core/api";
import { brand } from "../brand.ts";

/**
 * A value exactly as it is stored. Every method that takes a value accepts it and stores the same
 * value.
 *
 * ```ts
 * import { connect, rawJson } from "@raftkv/client";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * await kv.put("account", { id: rawJson("1285704473650888702"), name: "Ada" });
 * const account = await kv.get("account");
 * if (account !== null) await kv.put("copy", account.raw);
 * ```
 */
export class RawValue {
  /** The value's JSON text with all digits. For bytes, it is a JSON string with their base64. */
  readonly json: string;
  /** `base64` if the value is bytes; otherwise undefined. */
  readonly encoding: "base64" | undefined;

  static {
    brand(this, "RawValue");
  }

  /** Creates the value of a valid JSON text. {@linkcode rawJson} checks the text first. */
  constructor(json: string, encoding?: "base64") {
    this.json = json;
    this.encoding = encoding;
  }

  /** The stored bytes: those that were put, or the UTF-8 of a text or of other JSON. */
  get bytes(): Uint8Array {
    const text: unknown = this.json.startsWith('"') ? JSON.parse(this.json) : null;
    if (typeof text !== "string" || !text.isWellFormed()) {
      return new TextEncoder().encode(this.json);
    }
    if (this.encoding === undefined) return new TextEncoder().encode(text);
    return Uint8Array.fromBase64(text);
  }
}

/**
 * Creates a value from JSON text, for numbers that a double cannot hold.
 *
 * @throws {SyntaxError} if the text is not JSON
 */
export function rawJson(text: string): RawValue {
  checkArguments(arguments, 1);
  JSON.parse(text);
  return new RawValue(text);
}

/**
 * Parses JSON, but keeps each member named `value` as a {@linkcode RawValue}: for a line of an
 * export, or a transaction.
 *
 * @throws {SyntaxError} if the text is not JSON
 */
export function parseRaw(text: string): unknown {
  checkArguments(arguments, 1);
  return parseReplacingValueFields(text, (raw) => raw);
}

/** Parses a response and adds the non-enumerable fields of {@linkcode Kept} beside each `value`. */
export function parseResponse(text: string): unknown {
  return parseReplacingValueFields(text, (raw, holder) => {
    attachRawValue(holder, raw);
    return JSON.parse(raw.json);
  });
}

/** The exact value and bytes of an entry that was read. */
export interface Kept {
  /**
   * The value exactly as it is stored, whereas `value` is its parsed JavaScript form. Putting `raw`
   * under another key stores an identical value.
   */
  readonly raw: RawValue;
  /** The stored bytes. */
  readonly bytes: Uint8Array;
}

/** Adds the non-enumerable properties `raw` and `bytes` to an entry, and returns the entry. */
export function attachRawValue<T extends object>(holder: T, raw: RawValue): T & Kept {
  Object.defineProperty(holder, "raw", { value: raw });
  return Object.defineProperty(holder, "bytes", BYTES_PROPERTY_DESCRIPTOR) as T & Kept;
}

/**
 * The property descriptor of `bytes`. All entries share this getter, so that the JavaScript engine
 * gives them one hidden class.
 */
const BYTES_PROPERTY_DESCRIPTOR = {
  get(this: Kept): Uint8Array {
    return this.raw.bytes;
  },
};

/**
 * Returns the exact stored value of an entry. For a copy that has lost `raw`, it serializes `value`
 * instead.
 */
export function rawValueOf(entry: Pick<KeyValueJson, "value" | "encoding">): RawValue {
  if ("raw" in entry && entry.raw instanceof RawValue) return entry.raw;
  return new RawValue(JSON.stringify(entry.value), entry.encoding);
}

/** Serializes a request like `JSON.stringify`, but writes each `RawValue` with its exact text. */
export function stringifyWithRawValues(part: unknown): string {
  if (part instanceof RawValue) return part.json;
  if (typeof part !== "object" || part === null) return JSON.stringify(part);
  if (Array.isArray(part)) return `[${part.map(stringifyWithRawValues)}]`;
  let text = "";
  for (const [name, field] of Object.entries(part)) {
    if (field === undefined) continue;
    text += `${text && ","}${JSON.stringify(name)}:${stringifyField(name, field)}`;
  }
  return `{${text}}`;
}

/** Copies fields, so that later changes by the program do not affect the request. */
export function copyFieldsAsRawJson(
  fields: Readonly<Record<string, unknown>>,
): Record<string, unknown> {
  const copy = { ...fields };
  for (const name of Object.keys(copy)) {
    if (typeof copy[name] === "object") copy[name] = new RawValue(stringifyField(name, copy[name]));
  }
  return copy;
}

function stringifyField(name: string, field: unknown): string {
  // A value of the program may be anything that JSON.stringify accepts.
  const isOwn = name === "value" && !(field instanceof RawValue);
  return isOwn ? JSON.stringify(field) : stringifyWithRawValues(field);
}

/** Whether a value is a `Uint8Array` of any realm. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && typeNameOf(value) === "Uint8Array";
}

/**
 * Returns the JSON text of a value, and whether `JSON.stringify` returns the same text.
 *
 * @param numbers The exact text to write for numbers that a double cannot hold, from
 *   {@linkcode findLossyNumbers}.
 * @throws {TypeError} if JSON cannot express it
 */
export function stringifyLosslessly(
  value: unknown,
  numbers: ReadonlyMap<unknown, string> = new Map(),
): { readonly text: string; readonly isPlain: boolean } {
  const plain = JSON.stringify(value);
  let isPlain = numbers.size === 0;
  checkJsonValue(value, "Cannot store a value", (part) => {
    if (!(part instanceof RawValue)) return numbers.has(part) || undefined;
    isPlain = false;
    return part.encoding === undefined;
  });
  if (typeof value === "string" || isPlain) return { text: plain, isPlain: true };
  const exact: string[] = [];
  // Random, so that no string of the program starts with it.
  const mark = `${Math.random()}/`;
  const text = JSON.stringify(value, (_, part: unknown) => {
    const isRaw = part instanceof RawValue;
    const known = isRaw ? part.json : numbers.get(Object.is(part, -0) ? MINUS_ZERO_MAP_KEY : part);
    if (known === ROUNDING_COLLISION_MARKER) {
      throw new TypeError(`Cannot store a value: Two stored numbers both round to ${part}`);
    }
    return known === undefined ? part : mark + (exact.push(known) - 1);
  });
  return {
    text: text.replace(
      /"([\d.e-]+\/)(\d+)"/g,
      (all, start, at) => start === mark ? exact[at] ?? "" : all,
    ),
    isPlain: exact.length === 0,
  };
}

/** Stands for -0 as a map key, since a `Map` does not distinguish -0 from 0. */
const MINUS_ZERO_MAP_KEY = Symbol("-0");
/**
 * Marks, in the map of {@linkcode findLossyNumbers}, a double to which two different stored numbers
 * round.
 */
const ROUNDING_COLLISION_MARKER = "";
/** The number of decimal digits that a double always preserves. */
const DOUBLE_EXACT_DIGITS = 15;

/**
 * Finds the numbers in a JSON text that would lose digits as doubles. Maps each double to its
 * original text, or to `ROUNDING_COLLISION_MARKER` if different numbers of the text round to it.
 */
export function findLossyNumbers(json: string): ReadonlyMap<unknown, string> {
  const numbers = new Map<unknown, string>();
  // Most texts have no such number.
  if (!/[\d.]{16}|\d[eE]|-0/.test(json)) return numbers;
  for (const token of jsonTokens(json)) {
    const number = Number(token);
    if (Number.isNaN(number) || number === 0) continue;
    const isKept = token.replace(/\D/g, "").length <= DOUBLE_EXACT_DIGITS &&
      Number.isFinite(number);
    const text = isKept ? `${number}` : token;
    numbers.set(number, (numbers.get(number) ?? text) === text ? text : ROUNDING_COLLISION_MARKER);
  }
  for (const [number, text] of numbers) if (text === `${number}`) numbers.delete(number);
  return numbers.set(MINUS_ZERO_MAP_KEY, "-0");
}

/** Parses JSON, and replaces each member named `value` with the result of `take`. */
function parseReplacingValueFields(
  text: string,
  take: (raw: RawValue, holder: object) => unknown,
): unknown {
  const values: string[] = [];
  let rest = "";
  let done = 0;
  for (let at = text.indexOf('"'); at >= 0; at = text.indexOf('"', at)) {
    const end = endOfString(text, at);
    const name = text.slice(at, end);
    at = end;
    if (name !== '"value"' && !(name.includes("\\") && JSON.parse(name) === "value")) continue;
    at = skipSpace(text, at);
    if (text[at] !== ":") continue;
    const start = skipSpace(text, at + 1);
    at = endOfValue(text, start);
    // Replaces the value with its index, so that `JSON.parse` can read the rest.
    rest += text.slice(done, start) + (values.push(text.slice(start, at)) - 1);
    done = at;
  }
  if (values.length === 0) return JSON.parse(text);
  // A reviver would take three times as long.
  const restore = (part: unknown): void => {
    if (typeof part !== "object" || part === null) return;
    Object.values(part).forEach(restore);
    if (!Object.hasOwn(part, "value")) return;
    const holder = part as { value: unknown; readonly encoding?: unknown };
    const encoding = holder.encoding === "base64" ? "base64" : undefined;
    holder.value = take(new RawValue(values[holder.value as number] ?? "", encoding), holder);
  };
  const parsed: unknown = JSON.parse(rest + text.slice(done));
  restore(parsed);
  return parsed;
}
