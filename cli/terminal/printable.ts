/**
 * Shows keys and values in one line of text.
 *
 * @module
 */

import type { RawValue } from "@raftkv/client";
import type { Sink } from "../context.ts";
import { jsonTokens } from "@raftkv/core/api/json-scanner";
import { printable, printableJson, printableJsonText } from "@raftkv/core/api/printable";
import { denoKeyOf, printKey, type PrintOptions, printValue } from "@raftkv/core/deno-kv";

export { printable, printableJson, printableJsonText, printKey as printableKey };

/** Returns a value in one line: text, bytes as `base64:` and their base64, or JSON. */
export function printableValue({ json, encoding }: Pick<RawValue, "json" | "encoding">): string {
  if (!json.startsWith('"')) return printableJsonText(readableJson(json));
  const text: string = JSON.parse(json);
  if (encoding === "base64") return `base64:${text}`;
  return printable(text);
}

/** Returns the same JSON in one line and with the fewest escapes. */
function readableJson(json: string): string {
  return Array.from(
    jsonTokens(json),
    (token) => token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : token,
  ).join("");
}

/** Returns the value of a key of Deno KV as programs see it; null for other keys, or invalid bytes. */
export function printableDenoValue(
  { key, raw }: { key: string; raw: RawValue },
  options: PrintOptions = {},
): string | null {
  if (denoKeyOf(key) === null) return null;
  const stored = raw.encoding === undefined
    ? { encoding: "json", value: new TextEncoder().encode(raw.json) } as const
    : { encoding: "bytes", value: raw.bytes } as const;
  return printValue(stored, options);
}

/** Returns `key = value`. The options apply to a value of Deno KV. */
export function printablePair(
  pair: { key: string; raw: RawValue },
  options: PrintOptions = {},
): string {
  return `${printKey(pair.key)} = ${printableDenoValue(pair, options) ?? printableValue(pair.raw)}`;
}

/** Returns a text of fewer than `length` characters; it ends with `…` if it was cut. */
export function shortened(text: string, length: number): string {
  return text.length < length ? text : `${text.slice(0, length - 2).toWellFormed()}…`;
}

/** Returns `key = value` for a list. On a terminal the value is cut to the rest of the line. */
export function listedPair(pair: { key: string; raw: RawValue }, sink: Sink): string {
  if (!sink.isTerminal) return printablePair(pair);
  const lengthMax = Math.max(sink.columns, printKey(pair.key).length + VALUE_COLUMNS_MIN);
  return shortened(printablePair(pair, { lengthMax }), lengthMax);
}

const VALUE_COLUMNS_MIN = 24;
