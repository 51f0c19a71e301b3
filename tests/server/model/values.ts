// Keys, values and ranges as a client of the interface writes them, and as the store has them. The
// conversions are the test's own, since those of the server are under test.

import type { Key, KeyRange, KvRecord, ValueEncoding } from "@raftkv/core/kv";

/** A value: what is sent, and what is stored. */
export interface Value {
  /** The members of a body that say it. */
  readonly sent: string;
  /** The stored bytes. */
  readonly bytes: Uint8Array;
  readonly encoding: ValueEncoding;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** A string, which is kept as its text. */
export function textValue(text: string): Value {
  return { sent: `"value":${JSON.stringify(text)}`, bytes: encoder.encode(text), encoding: "text" };
}

/** Any other JSON, which is kept as it is but for white space. */
export function jsonValue(sent: string, kept = sent): Value {
  return { sent: `"value":${sent}`, bytes: encoder.encode(kept), encoding: "json" };
}

/** Bytes, in base64. */
export function bytesValue(bytes: Uint8Array): Value {
  return { sent: `"value":"${bytes.toBase64()}","encoding":"base64"`, bytes, encoding: "bytes" };
}

/** Returns the members of a response that show a stored value. */
export function valueJson({ value, encoding }: KvRecord): string {
  switch (encoding) {
    case "text":
      return textValue(decoder.decode(value)).sent;
    case "json":
      return jsonValue(decoder.decode(value)).sent;
    case "bytes":
      return bytesValue(value).sent;
  }
}

/** Returns the key of a text: one character for each byte of its UTF-8. */
export function keyOf(text: string): Key {
  return String.fromCharCode(...encoder.encode(text)) as Key;
}

/** Returns the text of a key as a JSON string. */
export function keyJson(key: Key): string {
  return JSON.stringify(decoder.decode(Uint8Array.from(key, (char) => char.charCodeAt(0))));
}

/** The selected keys. */
export type Range =
  | { readonly key: string }
  | { readonly prefix: string }
  | { readonly start?: string; readonly end?: string };

/** Returns the first key of a range, and the first behind it. */
export function boundsOf(range: Range): KeyRange {
  if ("key" in range) return { start: keyOf(range.key), end: keyOf(`${range.key}\0`) };
  if (!("prefix" in range)) {
    return {
      start: keyOf(range.start ?? ""),
      end: range.end === undefined ? null : keyOf(range.end),
    };
  }
  const start = keyOf(range.prefix);
  if (start === "") return { start, end: null };
  // No UTF-8 ends with the last of all bytes.
  const next = String.fromCharCode(start.charCodeAt(start.length - 1) + 1);
  return { start, end: `${start.slice(0, -1)}${next}` as Key };
}

/** Returns the fields with which a request deletes a range: `all` if it has every key. */
export function deletionOf(range: Range): Range | { readonly all: true } {
  const { start, end } = boundsOf(range);
  return end === null && start <= "\0" ? { all: true } : range;
}

/** Whether two ranges have a key in common that anyone could write. */
export function overlap(a: Range, b: Range): boolean {
  const beginsBeforeEnd = ({ start }: KeyRange, { end }: KeyRange) => end === null || start < end;
  return beginsBeforeEnd(boundsOf(a), boundsOf(b)) && beginsBeforeEnd(boundsOf(b), boundsOf(a));
}
