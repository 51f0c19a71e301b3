// Shows keys and values as text. A pipe gets the forms that scripts rely on. A terminal also shows the
// readable parts of binary values, and which values are strings.

import type { RawValue } from "@raftkv/client";
import type { Sink } from "../context.ts";
import { jsonTokens } from "@raftkv/core/api/json-scanner";
import { printable, printableJson, printableJsonText } from "@raftkv/core/api/printable";
import {
  denoKeyOf,
  isSerialized,
  printKey,
  type PrintOptions,
  printValue,
  unwrapOpaque,
} from "@raftkv/core/deno-kv";
import { formatBytesPreview } from "./binary.ts";

export { printable, printableJson, printableJsonText, printKey as printableKey };

/** Returns a value in one line: text, bytes as `base64:` and their base64, or JSON. */
export function printableValue({ json, encoding }: Pick<RawValue, "json" | "encoding">): string {
  if (!json.startsWith('"')) return printableJsonText(minifyJson(json));
  const text: string = JSON.parse(json);
  if (encoding === "base64") return `base64:${text}`;
  return printable(text);
}

/** Returns the same JSON in one line and with the fewest escapes. */
function minifyJson(json: string): string {
  return Array.from(
    jsonTokens(json),
    (token) => token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : token,
  ).join("");
}

/** A key with its exact value. */
export interface Pair {
  readonly key: string;
  readonly raw: RawValue;
}

/** Returns the value of a key of Deno KV as programs see it; null for other keys, or invalid bytes. */
export function printableDenoValue({ key, raw }: Pair, options: PrintOptions = {}): string | null {
  if (denoKeyOf(key) === null) return null;
  const stored = raw.encoding === undefined
    ? { encoding: "json", value: new TextEncoder().encode(raw.json) } as const
    : { encoding: "bytes", value: raw.bytes } as const;
  return printValue(stored, options);
}

/** Returns `key = value` for a pipe. */
export function formatPairForPipe(pair: Pair): string {
  return `${printKey(pair.key)} = ${printableDenoValue(pair) ?? printableValue(pair.raw)}`;
}

/** Returns `key = value` for a terminal or a pipe. The options apply to a terminal. */
export function formatPairForSink(pair: Pair, sink: Sink, options: PrintOptions = {}): string {
  if (!sink.isTerminal) return formatPairForPipe(pair);
  return `${printKey(pair.key)} = ${formatValueForTerminal(pair, options)}`;
}

/** Returns a value for a terminal: a string that looks like another value has quotes. */
export function formatValueForTerminal(pair: Pair, options: PrintOptions = {}): string {
  const { raw } = pair;
  const bytes = binaryValueOrNull(pair);
  if (bytes !== null) return formatBytesPreview(bytes, options.lengthMax);
  const notation = printableDenoValue(pair, options);
  if (notation !== null) return notation;
  if (raw.encoding !== undefined) return formatBytesPreview(raw.bytes, options.lengthMax);
  return raw.json.startsWith('"') ? quoteIfAmbiguous(JSON.parse(raw.json)) : printableValue(raw);
}

/** Returns the bytes of a value that is neither text, JSON nor an object of Deno KV; otherwise null. */
export function binaryValueOrNull({ key, raw }: Pair): Uint8Array | null {
  const isOfDenoKv = denoKeyOf(key) !== null;
  if (raw.encoding === undefined) return !isOfDenoKv && isBinaryString(raw) ? raw.bytes : null;
  const value = raw.bytes;
  if (!isOfDenoKv) return value;
  return isSerialized({ encoding: "bytes", value }) ? null : unwrapOpaque(value).data;
}

/**
 * Whether a string value is probably binary data. etcd's API stores bytes such as Protocol Buffers
 * as a string if they happen to be valid UTF-8.
 */
function isBinaryString({ json }: RawValue): boolean {
  const text: string = json.startsWith('"') ? JSON.parse(json) : "";
  // deno-lint-ignore no-control-regex -- text has no controls but white space and the escape of colours
  return /[\x00-\x08\x0e-\x1a\x1c-\x1f]/.test(text) && text.isWellFormed();
}

function quoteIfAmbiguous(text: string): string {
  if (printable(text) !== text) return printableJson(text);
  const isPlain = text !== "" && text.trim() === text && !/^(?:["']|\d+ bytes?\b)/.test(text);
  if (isPlain && !isJson(text)) return text;
  // A JSON document would be full of backslashes.
  return text.includes('"') && !text.includes("'") ? `'${text}'` : printableJson(text);
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Returns a text of fewer than `length` characters; it ends with `…` if it was cut. */
export function shortened(text: string, length: number): string {
  return text.length < length ? text : `${text.slice(0, length - 2).toWellFormed()}…`;
}

/** Returns `key = value` for a list. On a terminal the value is cut to the rest of the line. */
export function formatPairForList(pair: Pair, sink: Sink): string {
  if (!sink.isTerminal) return formatPairForPipe(pair);
  const lengthMax = Math.max(sink.columns, printKey(pair.key).length + VALUE_COLUMNS_MIN);
  return shortened(formatPairForSink(pair, sink, { lengthMax }), lengthMax);
}

const VALUE_COLUMNS_MIN = 24;
