/**
 * Shows keys and values in one line of text.
 *
 * @module
 */

import type { RawValue } from "@raftkv/client";
import type { Sink } from "../context.ts";
import { jsonTokens } from "@raftkv/core/api/json-scanner";
import { printable, printableJson, printableJsonText } from "@raftkv/core/api/printable";

export { printable, printableJson, printableJsonText };

/** Returns a value in one line: text, bytes as `base64:` and their base64, or JSON. */
export function printableValue({ json, encoding }: Pick<RawValue, "json" | "encoding">): string {
  if (!json.startsWith('"')) return printableJsonText(readableJson(json));
  const text: string = JSON.parse(json);
  if (encoding === "base64") return `base64:${text}`;
  // Half a surrogate pair would be shown as another character.
  return text.isWellFormed() ? printable(text) : printableJsonText(json);
}

/** Returns the same JSON in one line and with the fewest escapes. */
function readableJson(json: string): string {
  return Array.from(
    jsonTokens(json),
    (token) => token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : token,
  ).join("");
}

/** Returns `key = value`. */
export function printablePair({ key, raw }: { key: string; raw: RawValue }): string {
  return `${printable(key)} = ${printableValue(raw)}`;
}

/** Returns a text of fewer than `length` characters; it ends with `…` if it was cut. */
export function shortened(text: string, length: number): string {
  return text.length < length ? text : `${text.slice(0, length - 2).toWellFormed()}…`;
}

/** Returns `key = value` for a list. On a terminal the value is cut to the rest of the line. */
export function listedPair(pair: { key: string; raw: RawValue }, sink: Sink): string {
  const line = printablePair(pair);
  if (!sink.isTerminal) return line;
  return shortened(line, Math.max(sink.columns, printable(pair.key).length + VALUE_COLUMNS_MIN));
}

const VALUE_COLUMNS_MIN = 24;
