// Writes the JSON of keys and their values. It builds text directly, so that a stored JSON value is
// copied without being parsed. That keeps all its digits, and takes half the time.

import { Buffer, isUtf8 } from "node:buffer";
import { escapeBytes } from "@raftkv/core/codec";
import { type Key, keyToBytes, type KvRecord } from "@raftkv/core/kv";
import { WORK_UNITS_PER_STEP } from "../steps.ts";
import {
  type ChunkedText,
  joinWithCommas,
  type TextBuildingSteps,
  withPrefixAndSuffix,
} from "./chunked_text.ts";

/** Returns the JSON response to the read of a key (`GetAnswer`). */
export function keyResponseJson(record: KvRecord, revision: number): ChunkedText {
  return keyValueJson(record, `,"revision":${revision}`);
}

/** Like `keyResponseJson`, but yields the JSON in short parts, for streaming. */
export function keyResponseJsonParts(record: KvRecord, revision: number): Iterable<string> {
  return keyValueJsonParts(record, `,"revision":${revision}`);
}

/**
 * Returns the JSON response to the read of a key (`GetAnswer`) and a line feed, as byte arrays. The
 * value must be stored as JSON, and is passed on without decoding.
 *
 * @throws {TypeError} if the value is corrupt, so that it is not UTF-8
 */
export function keyResponseBytesForJsonValue(record: KvRecord, revision: number): Uint8Array[] {
  if (!isUtf8(record.value)) throw new TypeError("Cannot send a value: It is not UTF-8");
  return [
    Buffer.from(`{"key":${keyToJsonString(record.key)},"value":`),
    record.value,
    Buffer.from(`,${revisionAndLeaseJsonFields(record)},"revision":${revision}}\n`),
  ];
}

/**
 * Returns a key (`KeyValueJson`) as an object for the node's own process. Its `value` is still JSON,
 * which the client keeps for its digits.
 */
export function entryObjectOf(
  record: KvRecord,
  { keysOnly = false } = {},
): Record<string, unknown> {
  const { value, encoding, lease } = record;
  const entry: Record<string, unknown> = { key: keyText(record.key) };
  if (!keysOnly) {
    const text = encoding === "bytes" ? value.toBase64() : decodeUtf8OrThrow(value);
    entry.value = encoding === "json" ? text : JSON.stringify(text);
    if (encoding === "bytes") entry.encoding = "base64";
  }
  entry.createRevision = record.createRevision;
  entry.modRevision = record.modRevision;
  entry.version = record.version;
  if (lease !== undefined) entry.lease = `${lease}`;
  return entry;
}

/** What the JSON of a page of a range needs besides the records. */
interface ListPageMetadata {
  readonly cursor: string | null;
  readonly revision: number;
  readonly keysOnly?: boolean;
}

/** Writes the JSON response for a page of a range (`ListAnswer`), in steps. */
export function* listJson(
  records: readonly KvRecord[],
  page: ListPageMetadata,
): TextBuildingSteps {
  const { keysOnly = false } = page;
  const items = yield* joinWithCommas(records, (record) => itemJson(record, { keysOnly }));
  return `{"items":[${items}${listJsonSuffix(page)}`;
}

/**
 * Yields the JSON response for a page of a range (`ListAnswer`) in short parts. An empty string
 * follows each batch of records, so that the sender can pause there.
 */
export function* listJsonParts(
  slices: Iterable<readonly KvRecord[]>,
  page: ListPageMetadata,
): Generator<string> {
  yield '{"items":[';
  let count = 0;
  for (const records of slices) {
    for (const record of records) {
      if (count++ > 0) yield ",";
      const item = itemJsonParts(record, page);
      if (typeof item === "string") yield item;
      else yield* item;
    }
    yield "";
  }
  yield listJsonSuffix(page);
}

function listJsonSuffix({ cursor, revision }: ListPageMetadata): string {
  return `],"cursor":${JSON.stringify(cursor)},"revision":${revision}}`;
}

/**
 * Returns the JSON of a key (`KeyValueJson`), without its value if `keysOnly` is set. For a long
 * value it returns a generator of short parts.
 */
export function itemJsonParts(
  record: KvRecord,
  { keysOnly = false }: { readonly keysOnly?: boolean },
): string | Generator<string> {
  if (record.value.length > VALUE_PART_BYTES && !keysOnly) return keyValueJsonParts(record, "");
  return itemJson(record, { keysOnly }) as string;
}

/** Returns the JSON of a key (`KeyValueJson`), without its value if `keysOnly` is set. */
export function itemJson(record: KvRecord, options: { readonly keysOnly: boolean }): ChunkedText {
  return options.keysOnly ? keyOnlyItemJson(record) : keyValueJson(record, "");
}

/** Returns the JSON of a key (`KeyValueJson`) without its value. */
export function keyOnlyItemJson(record: KvRecord): string {
  return `{"key":${keyToJsonString(record.key)},${revisionAndLeaseJsonFields(record)}}`;
}

function keyValueJson(record: KvRecord, moreFields: string): ChunkedText {
  return withPrefixAndSuffix(valueFields(record), [
    `{"key":${keyToJsonString(record.key)},`,
    `,${revisionAndLeaseJsonFields(record)}${moreFields}}`,
  ]);
}

function* keyValueJsonParts(record: KvRecord, moreFields: string): Generator<string> {
  yield `{"key":${keyToJsonString(record.key)},`;
  yield* valueFieldJsonParts(record);
  yield `,${revisionAndLeaseJsonFields(record)}${moreFields}}`;
}

function revisionAndLeaseJsonFields(
  { createRevision, modRevision, version, lease }: KvRecord,
): string {
  return `"createRevision":${createRevision},"modRevision":${modRevision},"version":${version}` +
    leaseField(lease);
}

/**
 * Returns the JSON member `lease` with a leading comma; empty without a lease. The id is written as
 * a string, since it may have 53 bits.
 */
export function leaseField(lease: number | undefined): string {
  return lease === undefined ? "" : `,"lease":"${lease}"`;
}

function valueFields({ value, encoding }: KvRecord): ChunkedText {
  switch (encoding) {
    case "text":
      if (value.length > LONG_TEXT_BYTES) return longTextValueFieldInSteps(value);
      return `"value":${JSON.stringify(decodeUtf8OrThrow(value))}`;
    case "json":
      return `"value":${decodeUtf8OrThrow(value)}`;
    case "bytes":
      return `"value":"${value.toBase64()}","encoding":"base64"`;
  }
}

/**
 * Writes the JSON member `value` of a long string in steps, since escaping takes ten times as long
 * as copying.
 */
function* longTextValueFieldInSteps(value: Uint8Array): TextBuildingSteps {
  let json = "";
  for (const part of valueFieldJsonParts({ value, encoding: "text" })) {
    yield WORK_UNITS_PER_STEP;
    json += part;
  }
  return json;
}

function* valueFieldJsonParts(
  { value, encoding }: Pick<KvRecord, "value" | "encoding">,
): Generator<string> {
  yield encoding === "json" ? '"value":' : '"value":"';
  for (let start = 0, end; start < value.length; start = end) {
    end = start + VALUE_PART_BYTES;
    // A part ends between two characters.
    while (encoding !== "bytes" && ((value[end] ?? 0) & 0xc0) === 0x80) end--;
    const part = value.subarray(start, end);
    if (encoding === "text") yield JSON.stringify(decodeUtf8OrThrow(part)).slice(1, -1);
    else yield encoding === "json" ? decodeUtf8OrThrow(part) : part.toBase64();
  }
  if (encoding !== "json") yield encoding === "text" ? '"' : '","encoding":"base64"';
}

const LONG_TEXT_BYTES = 131_072;
/**
 * How many bytes of a value go into one part of its JSON. It is a multiple of three, so that base64
 * needs no padding. Escapes can make a part six times as long.
 */
const VALUE_PART_BYTES = 12_288;

/** Returns a key as a quoted JSON string. */
export function keyToJsonString(key: Key): string {
  return JSON.stringify(keyText(key));
}

/**
 * Converts a key to text. Only etcd's clients can write keys that are not UTF-8. The invalid bytes
 * of such a key are escaped, so that none is lost.
 */
export function keyText(key: Key): string {
  if (ONLY_ASCII_PATTERN.test(key)) return key;
  const text = lenientDecoder.decode(keyToBytes(key));
  return text.includes("\ufffd") ? escapeBytes(key) : text;
}

function decodeUtf8OrThrow(bytes: Uint8Array): string {
  // The strict decoder takes twice as long. It is needed only if the text has a replacement
  // character, which may stand for corrupt bytes.
  const text = lenientDecoder.decode(bytes);
  return text.includes("\ufffd") ? strictDecoder.decode(bytes) : text;
}

// A stored text may begin with U+FEFF, which the decoder removes by default.
const lenientDecoder = new TextDecoder("utf-8", { ignoreBOM: true });
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
// deno-lint-ignore no-control-regex -- the range of ASCII begins with them
const ONLY_ASCII_PATTERN = /^[\x00-\x7f]*$/;
