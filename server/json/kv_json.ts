// The JSON of keys. It is written as text: a stored JSON value is copied without being parsed,
// which keeps all its digits and takes half of the time.

import { Buffer, isUtf8 } from "node:buffer";
import { escapeBytes } from "@raftkv/core/codec";
import { type Key, keyToBytes, type KvRecord } from "@raftkv/core/kv";
import { STEP_WORK } from "../steps.ts";
import { type ChunkedText, enclosed, joined, type TextSteps } from "./chunked_text.ts";

/** A `GetAnswer`. */
export function getJson(record: KvRecord, revision: number): ChunkedText {
  return keyValueJson(record, `,"revision":${revision}`);
}

/** A `GetAnswer` in short parts. */
export function getParts(record: KvRecord, revision: number): Iterable<string> {
  return keyValueParts(record, `,"revision":${revision}`);
}

/**
 * The bytes of a `GetAnswer` and a line feed, for a value that is JSON. The value is not decoded.
 *
 * @throws {TypeError} if it is damaged, so that it is no UTF-8
 */
export function getDocumentParts(record: KvRecord, revision: number): Uint8Array[] {
  if (!isUtf8(record.value)) throw new TypeError("Cannot send a value: It is not UTF-8");
  return [
    Buffer.from(`{"key":${keyJson(record.key)},"value":`),
    record.value,
    Buffer.from(`,${historyFields(record)},"revision":${revision}}\n`),
  ];
}

/** A page of a range, besides its records. */
export interface ListedPage {
  readonly cursor: string | null;
  readonly revision: number;
  readonly keysOnly?: boolean;
}

/** A `ListAnswer`. */
export function* listJson(
  records: readonly KvRecord[],
  page: ListedPage,
): TextSteps {
  const { keysOnly = false } = page;
  const items = yield* joined(records, (record) => itemJson(record, { keysOnly }));
  return `{"items":[${items}${listEnd(page)}`;
}

/** A `ListAnswer` in short parts. An empty one follows each slice of its records. */
export function* listParts(
  slices: Iterable<readonly KvRecord[]>,
  page: ListedPage,
): Generator<string> {
  yield '{"items":[';
  let count = 0;
  for (const records of slices) {
    for (const record of records) {
      if (count++ > 0) yield ",";
      const item = itemParts(record, page);
      if (typeof item === "string") yield item;
      else yield* item;
    }
    yield "";
  }
  yield listEnd(page);
}

function listEnd({ cursor, revision }: ListedPage): string {
  return `],"cursor":${JSON.stringify(cursor)},"revision":${revision}}`;
}

/** A `KeyValueJson`, perhaps without its value. A long one comes in short parts. */
export function itemParts(
  record: KvRecord,
  { keysOnly = false }: { readonly keysOnly?: boolean },
): string | Generator<string> {
  if (record.value.length > PART_BYTES && !keysOnly) return keyValueParts(record, "");
  return itemJson(record, { keysOnly }) as string;
}

/** A `KeyValueJson`, perhaps without its value. */
export function itemJson(record: KvRecord, options: { readonly keysOnly: boolean }): ChunkedText {
  return options.keysOnly ? keyItemJson(record) : keyValueJson(record, "");
}

/** A `KeyValueJson` without its value. */
export function keyItemJson(record: KvRecord): string {
  return `{"key":${keyJson(record.key)},${historyFields(record)}}`;
}

function keyValueJson(record: KvRecord, moreFields: string): ChunkedText {
  return enclosed(valueFields(record), [
    `{"key":${keyJson(record.key)},`,
    `,${historyFields(record)}${moreFields}}`,
  ]);
}

function* keyValueParts(record: KvRecord, moreFields: string): Generator<string> {
  yield `{"key":${keyJson(record.key)},`;
  yield* valueParts(record);
  yield `,${historyFields(record)}${moreFields}}`;
}

function historyFields({ createRevision, modRevision, version, lease }: KvRecord): string {
  return `"createRevision":${createRevision},"modRevision":${modRevision},"version":${version}` +
    leaseField(lease);
}

/** The field `lease` after a comma. It is a string, since ids may have 53 bits. */
export function leaseField(lease: number | undefined): string {
  return lease === undefined ? "" : `,"lease":"${lease}"`;
}

function valueFields({ value, encoding }: KvRecord): ChunkedText {
  switch (encoding) {
    case "text":
      if (value.length > LONG_TEXT_BYTES) return longTextField(value);
      return `"value":${JSON.stringify(textOf(value))}`;
    case "json":
      return `"value":${textOf(value)}`;
    case "bytes":
      return `"value":"${value.toBase64()}","encoding":"base64"`;
  }
}

/** Escapes a long string in pieces, since that takes ten times as long as copying it. */
function* longTextField(value: Uint8Array): TextSteps {
  let json = "";
  for (const part of valueParts({ value, encoding: "text" })) {
    yield STEP_WORK;
    json += part;
  }
  return json;
}

function* valueParts({ value, encoding }: Pick<KvRecord, "value" | "encoding">): Generator<string> {
  yield encoding === "json" ? '"value":' : '"value":"';
  for (let start = 0, end; start < value.length; start = end) {
    end = start + PART_BYTES;
    // A part ends between two characters.
    while (encoding !== "bytes" && ((value[end] ?? 0) & 0xc0) === 0x80) end--;
    const part = value.subarray(start, end);
    if (encoding === "text") yield JSON.stringify(textOf(part)).slice(1, -1);
    else yield encoding === "json" ? textOf(part) : part.toBase64();
  }
  if (encoding !== "json") yield encoding === "text" ? '"' : '","encoding":"base64"';
}

const LONG_TEXT_BYTES = 131_072;
/** A multiple of three, so that base64 needs no padding. Escapes can make a part six times as long. */
const PART_BYTES = 12_288;

/** A key as JSON. */
export function keyJson(key: Key): string {
  return JSON.stringify(keyText(key));
}

/** A key as text. Only etcd's clients write keys that are not UTF-8, and those keep every byte. */
export function keyText(key: Key): string {
  if (ASCII.test(key)) return key;
  const text = lenient.decode(keyToBytes(key));
  return text.includes("\ufffd") ? escapeBytes(key) : text;
}

function textOf(bytes: Uint8Array): string {
  // The strict decoder takes twice as long, and only a replacement character can hide damage.
  const text = lenient.decode(bytes);
  return text.includes("\ufffd") ? strict.decode(bytes) : text;
}

// A stored text may begin with U+FEFF, which the decoder removes by default.
const lenient = new TextDecoder("utf-8", { ignoreBOM: true });
const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
// deno-lint-ignore no-control-regex -- the range of ASCII begins with them
const ASCII = /^[\x00-\x7f]*$/;
