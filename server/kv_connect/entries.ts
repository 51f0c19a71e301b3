// Translates values and versionstamps between KV Connect and the store. `deno_value.ts` in the core lists
// the forms of values.

import { Buffer, isUtf8 } from "node:buffer";
import { LIMITS, VALUE_DEPTH_MAX } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import { toBinaryString } from "@raftkv/core/codec";
import {
  asFormat15,
  isSerialized,
  readableOfV8,
  STEP_BYTES,
  withoutNodeForms,
} from "@raftkv/core/deno-kv";
import {
  type EncodedValue,
  encodeNumeric,
  type KvRecord,
  u64In,
  unwrapOpaque,
  wrapOpaque,
} from "@raftkv/core/kv";
import { ENCODING, type KvEntry, type KvValue } from "@raftkv/core/kv-connect";
import { PARSE_SLICE_CHARACTERS } from "../json/json_input.ts";
import { JsonValidator } from "../json/json_validator.ts";
import { encodeUtf8InSlab } from "../json/stored_value.ts";
import type { DatabaseCall } from "./call.ts";
import { type Steps, WORK_UNITS_PER_STEP, workUnitsForBytes } from "../steps.ts";
import { v8OfJsonTextInSteps, v8OfParsedJson } from "./v8_of_json.ts";

/**
 * Converts a KV Connect value into the form in which the store keeps it.
 *
 * @param options `isOpaque` keeps V8's format instead of converting to text or JSON, which may be
 *   longer.
 * @throws {ApiError} if the value is malformed or too large
 */
export function* toStoredValue(
  { data = NO_BYTES, encoding = 0 }: KvValue,
  { isOpaque }: { readonly isOpaque: boolean },
): Steps<EncodedValue> {
  const isStoredForm = encoding === ENCODING.json || encoding === ENCODING.text;
  yield workUnitsForBytes(data.length) * (isStoredForm ? VALIDATION_WORK_SHARE : 1);
  if (encoding === ENCODING.u64 && data.length === 8) {
    return encodeNumeric({ type: "KvU64", value: Buffer.from(data).readBigUInt64LE() });
  }
  if (isStoredForm) {
    if (data.length > LIMITS.valueBytesMax) throw new ApiError("value_too_large");
    const isText = encoding === ENCODING.text;
    if (isUtf8(data) && (isText || (yield* isCompactJson(data)))) {
      return { encoding: isText ? "text" : "json", value: data };
    }
    throw new ApiError("invalid_body", "A value is not in the form that its encoding names.");
  }
  if (encoding !== ENCODING.v8 && encoding !== ENCODING.bytes) {
    throw new ApiError("invalid_body", "A value has no valid encoding.");
  }
  const stored = (encoding === ENCODING.v8 && !isOpaque ? yield* v8ToTextOrJson(data) : null) ??
    wrapOpaque(data, encoding);
  if (stored.value.length > LIMITS.valueBytesMax) throw new ApiError("value_too_large");
  return stored;
}

/** Whether UTF-8 is a value of the encoding `json`. */
function* isCompactJson(data: Uint8Array): Steps<boolean> {
  if (!isJsonContainer(data)) return false;
  const text = decoder.decode(data);
  const validator = new JsonValidator(text, { start: 0, depthMax: VALUE_DEPTH_MAX });
  let result;
  while ((result = validator.read(validator.at + PARSE_SLICE_CHARACTERS)) === "incomplete") {
    yield WORK_UNITS_PER_STEP;
  }
  return result === "complete" && validator.at === text.length && validator.result.isCompact;
}

/** Whether JSON begins like an object or array, and is not the stored form of a `KvU64`. */
function isJsonContainer(json: Uint8Array): boolean {
  return (json[0] === OPEN_BRACE || json[0] === OPEN_BRACKET) && u64In(json) === null;
}

/**
 * Returns the KV Connect entry of a record for a client that takes JSON; null if its value must be
 * converted.
 */
export function storedKvEntryOf(key: string, record: KvRecord): KvEntry | null {
  const { value, encoding, modRevision } = record;
  if (encoding === "bytes" || (encoding === "json" && !isJsonContainer(value))) return null;
  return { key, value, encoding: ENCODING[encoding], versionstamp: versionstampOf(modRevision) };
}

/**
 * Converts a store record into a KV Connect entry for `key`, with the value in a format that the
 * client's runtime can read.
 */
export function* toKvEntry(
  key: string,
  record: KvRecord,
  { isDenoClient, takesJson }: Pick<DatabaseCall, "isDenoClient" | "takesJson">,
): Steps<KvEntry> {
  yield workUnitsForBytes(record.value.length);
  const stored = takesJson ? storedKvEntryOf(key, record) : null;
  if (stored !== null) return stored;
  const { data, encoding } = record.encoding === "json" && record.value.length > 2 * STEP_BYTES
    ? { data: yield* v8OfJsonTextInSteps(decoder.decode(record.value)), encoding: ENCODING.v8 }
    : toKvConnectValue(record);
  let value = data;
  if (isSerialized(record)) value = asFormat15(isDenoClient ? yield* withoutNodeForms(data) : data);
  return { key, value, encoding, versionstamp: versionstampOf(record.modRevision) };
}

/** Returns the versionstamp of a revision: 64 bits, big-endian, and two zeros. */
export function versionstampOf(revision: number): string {
  const high = Math.floor(revision / 2 ** 32);
  return String.fromCharCode(
    0,
    high >>> 16,
    high >>> 8 & 255,
    high & 255,
    revision >>> 24,
    revision >>> 16 & 255,
    revision >>> 8 & 255,
    revision & 255,
    0,
    0,
  );
}

/**
 * Returns the last revision whose versionstamp is at most this one.
 *
 * @throws {ApiError} if it is malformed
 */
export function revisionOf(versionstamp: string): number {
  if (versionstamp.length !== 10) {
    throw new ApiError("invalid_body", "A versionstamp must have ten bytes.");
  }
  let revision = 0;
  for (let at = 0; at < 8; at++) revision = revision * 256 + versionstamp.charCodeAt(at);
  return Math.min(revision, Number.MAX_SAFE_INTEGER - 1);
}

/**
 * Converts a V8-serialized value to text or JSON. Returns null if it would not convert back to the
 * same value, or would be too large.
 */
function* v8ToTextOrJson(v8: Uint8Array): Steps<EncodedValue | null> {
  const readable = yield* readableOfV8(v8, decodeLatin1);
  if (readable === null || readable.text.length > LIMITS.valueBytesMax) return null;
  const { encoding, text } = readable;
  const value = encodeUtf8InSlab(text);
  if (value.length > LIMITS.valueBytesMax) return null;
  return encoding === "text" || u64In(value) === null ? { encoding, value } : null;
}

function decodeLatin1(bytes: Uint8Array): string {
  if (bytes.length < NATIVE_DECODING_BYTES_MIN) return toBinaryString(bytes);
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
}

function toKvConnectValue({ encoding, value }: EncodedValue): Required<KvValue> {
  if (encoding === "bytes") return unwrapOpaque(value);
  const u64 = encoding === "json" ? u64In(value) : null;
  if (u64 !== null) {
    const data = Buffer.allocUnsafe(8);
    data.writeBigUInt64LE(u64);
    return { data, encoding: ENCODING.u64 };
  }
  const text = decoder.decode(value);
  return {
    data: v8OfParsedJson(encoding === "json" ? JSON.parse(text) : text, value.length),
    encoding: ENCODING.v8,
  };
}

/** For a shorter string, a call into the runtime costs more than it saves. */
const NATIVE_DECODING_BYTES_MIN = 256;
/** The work of validating a value, relative to that of converting it. */
const VALIDATION_WORK_SHARE = 1 / 8;
const OPEN_BRACE = 0x7b;
const OPEN_BRACKET = 0x5b;
const NO_BYTES = new Uint8Array();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
