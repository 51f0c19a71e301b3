// Builds a one-line preview of a value for people: its beginning, or the part around a search match.

import { denoKeyOf, piecesOfValue } from "@raftkv/core/deno-kv";
import type { KvRecord } from "@raftkv/core/kv";
import { keyText } from "../../json/kv_json.ts";
import { PARSED_BYTES_MAX } from "./matcher.ts";
import { ESCAPE_BYTES, readableJsonOf } from "./readable_json.ts";

const LENGTH_MAX = 120;
/**
 * How many bytes of a value a preview looks at: enough for the longest preview, even of four-byte
 * characters.
 */
const SAMPLE_BYTES = 512;
/**
 * The shortest run of readable characters that a preview of binary data shows. Shorter runs are
 * mostly chance.
 */
const RUN_LENGTH_MIN = 3;
/**
 * Binary data is previewed in hexadecimal if less than this fraction of it is readable, and it has no
 * search match.
 */
const READABLE_PART_MIN = 1 / 3;
const HEX_BYTES = 12;
/** How many bytes before a search match a preview shows. */
const CONTEXT_BYTES = 20;

// deno-lint-ignore no-control-regex -- control characters other than white space mark binary data
const UNREADABLE = /[\x00-\x08\x0e-\x1f\x7f-\x9f\ufffd]/;
const decoder = new TextDecoder();

/**
 * Returns a one-line preview of a value. Text is shown as stored, JSON without needless escapes,
 * and a Deno KV value as programs see it. Binary data is shown by its readable parts, or else by
 * its first bytes in hexadecimal. The preview ends with `…` if the value is longer.
 *
 * @param indexIn Finds the match of a search in a value. The preview shows that place, unless it is
 *   in Deno KV's notation.
 */
export function previewOf(record: KvRecord, indexIn?: (value: Uint8Array) => number): string {
  const notation = denoValuePreview(record);
  if (notation !== "") return lineOf(notation, { isCut: false });
  const { value, encoding } = record;
  if (indexIn === undefined) {
    const start = value.subarray(0, (SAMPLE_BYTES + 1) * ESCAPE_BYTES);
    return sampleOf(readableJsonOf({ value: start, encoding }) ?? value, { hasMatch: false });
  }
  const readable = readableJsonOf(record);
  for (const form of readable === null ? [value] : [readable, value]) {
    const matchAt = indexIn(form);
    if (matchAt >= 0) return sampleAround(form, matchAt);
  }
  return sampleOf(readable ?? value, { hasMatch: false });
}

function sampleAround(value: Uint8Array, matchAt: number): string {
  if (matchAt <= 2 * CONTEXT_BYTES) return sampleOf(value, { hasMatch: true });
  let start = matchAt - CONTEXT_BYTES;
  while (start < matchAt && (value[start]! & 0xc0) === 0x80) start++;
  return `…${sampleOf(value.subarray(start), { hasMatch: true })}`;
}

function sampleOf(value: Uint8Array, { hasMatch }: { readonly hasMatch: boolean }): string {
  let end = Math.min(value.length, SAMPLE_BYTES);
  // The sample ends between two characters, if it is text.
  while (end > SAMPLE_BYTES - 3 && ((value[end] ?? 0) & 0xc0) === 0x80) end--;
  const sample = decoder.decode(value.subarray(0, end));
  const isCut = end < value.length;
  if (!UNREADABLE.test(sample)) return lineOf(sample, { isCut });
  const readable = sample.split(/[\p{Cc}\ufffd]/u).filter((run) => run.length >= RUN_LENGTH_MIN);
  if (hasMatch || readable.join("").length >= sample.length * READABLE_PART_MIN) {
    return lineOf(readable.join(" "), { isCut });
  }
  const hex = value.subarray(0, HEX_BYTES).toHex().replace(/../g, "$& ");
  return lineOf(hex, { isCut: value.length > HEX_BYTES });
}

/**
 * Returns the beginning of a Deno KV value in its display notation; empty for other values, for plain
 * bytes, and above `PARSED_BYTES_MAX`.
 */
function denoValuePreview(record: KvRecord): string {
  const { key, value } = record;
  if (value.length > PARSED_BYTES_MAX || denoKeyOf(keyText(key)) === null) return "";
  let text = "";
  for (const chunk of piecesOfValue(record)) if ((text += chunk).length > SAMPLE_BYTES) break;
  return text.startsWith("Uint8Array") ? "" : text.slice(0, SAMPLE_BYTES);
}

function lineOf(text: string, { isCut }: { readonly isCut: boolean }): string {
  const line = text.replace(/\s+/g, " ").trim();
  if (!isCut && line.length <= LENGTH_MAX) return line;
  return `${line.slice(0, LENGTH_MAX).toWellFormed()}…`;
}
