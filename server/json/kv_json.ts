// The JSON of keys. It is written as text: a stored JSON value is copied without being parsed,
// which keeps all its digits and takes half of the time.

import { escapeBytes } from "@raftkv/core/codec";
import { type Key, keyToBytes, type KvRecord } from "@raftkv/core/kv";
import { STEP_WORK } from "../steps.ts";
import { type ChunkedText, enclosed, joined, type TextChunks } from "./chunked_text.ts";

/** A `GetAnswer`. */
export function getJson(record: KvRecord, revision: number): ChunkedText {
  return keyValueJson(record, `,"revision":${revision}`);
}

/** A `ListAnswer`. */
export function* listJson(
  records: readonly KvRecord[],
  page: {
    readonly cursor: string | null;
    readonly revision: number;
    readonly keysOnly?: boolean;
  },
): TextChunks {
  const { keysOnly = false } = page;
  const items = yield* joined(records, (record) => itemJson(record, { keysOnly }));
  const cursor = JSON.stringify(page.cursor);
  return `{"items":[${items}],"cursor":${cursor},"revision":${page.revision}}`;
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
      if (value.length > 2 * ESCAPED_BYTES) return longTextField(value);
      return `"value":${JSON.stringify(textOf(value))}`;
    case "json":
      return `"value":${textOf(value)}`;
    case "bytes":
      return `"value":"${value.toBase64()}","encoding":"base64"`;
  }
}

/** Escapes a long string in pieces, since that takes ten times as long as copying it. */
function* longTextField(value: Uint8Array): TextChunks {
  let json = '"value":"';
  for (let start = 0, end; start < value.length; start = end) {
    yield STEP_WORK;
    end = start + ESCAPED_BYTES;
    // A piece ends between two characters.
    while (((value[end] ?? 0) & 0xc0) === 0x80) end--;
    json += JSON.stringify(textOf(value.subarray(start, end))).slice(1, -1);
  }
  yield STEP_WORK;
  return `${json}"`;
}

const ESCAPED_BYTES = 65_536;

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
