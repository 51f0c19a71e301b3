// Builds a one-line preview of a value for people: its beginning, or the part around a search match.

import { denoKeyOf, piecesOfValue } from "@raftkv/core/deno-kv";
import type { KvRecord } from "@raftkv/core/kv";
import { keyText } from "../../json/kv_json.ts";
import { PARSED_VALUE_BYTES_MAX } from "./matcher.ts";
import { UNICODE_ESCAPE_BYTES, withoutNeedlessEscapes } from "./readable_json.ts";

const PREVIEW_LENGTH_MAX = 120;
/**
 * How many bytes of a value a preview looks at: enough for the longest preview, even of four-byte
 * characters.
 */
const PREVIEW_INPUT_BYTES = 512;
/**
 * The shortest run of readable characters that a preview of binary data shows. Shorter runs are
 * mostly chance.
 */
const READABLE_RUN_LENGTH_MIN = 3;
/**
 * Binary data is previewed in hexadecimal if less than this fraction of it is readable, and it has no
 * search match.
 */
const READABLE_FRACTION_MIN = 1 / 3;
const HEX_PREVIEW_BYTES = 12;
/** How many bytes before a search match a preview shows. */
const BYTES_SHOWN_BEFORE_MATCH = 20;

// deno-lint-ignore no-control-regex -- control characters other than white space mark binary data
const UNREADABLE_CHARACTER_PATTERN = /[\x00-\x08\x0e-\x1f\x7f-\x9f\ufffd]/;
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
  if (notation !== "") return toTruncatedLine(notation, { isCut: false });
  const { value, encoding } = record;
  if (indexIn === undefined) {
    const start = value.subarray(0, (PREVIEW_INPUT_BYTES + 1) * UNICODE_ESCAPE_BYTES);
    return previewLeadingBytes(withoutNeedlessEscapes({ value: start, encoding }) ?? value, {
      hasMatch: false,
    });
  }
  const readable = withoutNeedlessEscapes(record);
  for (const form of readable === null ? [value] : [readable, value]) {
    const matchAt = indexIn(form);
    if (matchAt >= 0) return previewAroundMatch(form, matchAt);
  }
  return previewLeadingBytes(readable ?? value, { hasMatch: false });
}

function previewAroundMatch(value: Uint8Array, matchAt: number): string {
  if (matchAt <= 2 * BYTES_SHOWN_BEFORE_MATCH) {
    return previewLeadingBytes(value, { hasMatch: true });
  }
  let start = matchAt - BYTES_SHOWN_BEFORE_MATCH;
  while (start < matchAt && (value[start]! & 0xc0) === 0x80) start++;
  return `…${previewLeadingBytes(value.subarray(start), { hasMatch: true })}`;
}

function previewLeadingBytes(
  value: Uint8Array,
  { hasMatch }: { readonly hasMatch: boolean },
): string {
  let end = Math.min(value.length, PREVIEW_INPUT_BYTES);
  // The sample ends between two characters, if it is text.
  while (end > PREVIEW_INPUT_BYTES - 3 && ((value[end] ?? 0) & 0xc0) === 0x80) end--;
  const sample = decoder.decode(value.subarray(0, end));
  const isCut = end < value.length;
  if (!UNREADABLE_CHARACTER_PATTERN.test(sample)) return toTruncatedLine(sample, { isCut });
  const readable = sample.split(/[\p{Cc}\ufffd]/u).filter((run) =>
    run.length >= READABLE_RUN_LENGTH_MIN
  );
  if (hasMatch || readable.join("").length >= sample.length * READABLE_FRACTION_MIN) {
    return toTruncatedLine(readable.join(" "), { isCut });
  }
  const hex = value.subarray(0, HEX_PREVIEW_BYTES).toHex().replace(/../g, "$& ");
  return toTruncatedLine(hex, { isCut: value.length > HEX_PREVIEW_BYTES });
}

/**
 * Returns the beginning of a Deno KV value in its display notation; empty for other values, for plain
 * bytes, and above `PARSED_VALUE_BYTES_MAX`.
 */
function denoValuePreview(record: KvRecord): string {
  const { key, value } = record;
  if (value.length > PARSED_VALUE_BYTES_MAX || denoKeyOf(keyText(key)) === null) return "";
  let text = "";
  for (const chunk of piecesOfValue(record, { showsBytes: true })) {
    if ((text += chunk).length > PREVIEW_INPUT_BYTES) break;
  }
  return text.startsWith("Uint8Array") ? "" : text.slice(0, PREVIEW_INPUT_BYTES);
}

function toTruncatedLine(text: string, { isCut }: { readonly isCut: boolean }): string {
  const line = text.replace(/\s+/g, " ").trim();
  if (!isCut && line.length <= PREVIEW_LENGTH_MAX) return line;
  return `${line.slice(0, PREVIEW_LENGTH_MAX).toWellFormed()}…`;
}
