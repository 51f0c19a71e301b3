// Values in the three encodings of Deno KV, and in the two that RaftKV adds.

import { Buffer } from "node:buffer";
import { types } from "node:util";
import { asFormat15 } from "@raftkv/core/deno-kv";
import { ENCODING, type KvValue } from "@raftkv/core/kv-connect";
import { isKvU64, KvU64 } from "./kv_u64.ts";
import { jsonTextOf } from "./plain_json.ts";
import { KV_LIMITS } from "./refusal.ts";
import { deserialize, inlineBlobBytes, mayHaveBlob, serialize } from "./serializer.ts";
import { trimViews } from "./trim_views.ts";

/** An encoded value. It is a promise only if the value holds a `Blob`, whose bytes must be read. */
export type EncodedValueOrPromise = Required<KvValue> | Promise<Required<KvValue>>;

/** The tag of an `ArrayBuffer` view in V8's format, and the subtag of a typed array or `DataView`. */
const V8_BUFFER_VIEW = /V[bBCwWdDhfFqQ?]/;

/** A value is at most this many times as large in V8's format as in JSON, as with an array of zeros. */
const V8_TO_JSON_SIZE_RATIO_MAX = 5;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * Encodes a copy of a value.
 *
 * @param bytesMax The limit on its size, which counts V8's format. So a value that may be near it
 *   always has that format.
 * @throws {TypeError} if it has a part that cannot be cloned, such as a function
 */
export function encodeValue(
  value: unknown,
  bytesMax: number = KV_LIMITS.valueBytes,
): EncodedValueOrPromise {
  if (types.isUint8Array(value)) return { data: new Uint8Array(value), encoding: ENCODING.bytes };
  if (!isKvU64(value)) {
    return encodeJson(value, bytesMax / V8_TO_JSON_SIZE_RATIO_MAX) ?? encodeV8(value);
  }
  const data = new Uint8Array(8);
  new DataView(data.buffer).setBigUint64(0, value.value, true);
  return { data, encoding: ENCODING.u64 };
}

/** Decodes a stored value. The result shares no memory with `data`. */
export function decodeValue(data: Uint8Array, encoding: number | undefined): unknown {
  if (encoding === ENCODING.json) return JSON.parse(decoder.decode(data));
  if (encoding === ENCODING.text) return decoder.decode(data);
  const copy = new Uint8Array(data);
  if (encoding === ENCODING.bytes) return copy;
  if (encoding === ENCODING.u64) return new KvU64(new DataView(copy.buffer).getBigUint64(0, true));
  return deserialize(asFormat15(copy));
}

/** Returns a value in an encoding that every node takes. */
export function inDenoEncoding(value: KvValue): KvValue {
  const { data, encoding } = value;
  if (encoding !== ENCODING.json && encoding !== ENCODING.text) return value;
  return { data: asFormat15(serialize(decodeValue(data!, encoding))), encoding: ENCODING.v8 };
}

function encodeJson(value: unknown, bytesMax: number): Required<KvValue> | null {
  const isText = typeof value === "string";
  const text = isText ? value : jsonTextOf(value);
  if (text === null || text.length > bytesMax || (isText && !text.isWellFormed())) return null;
  return { data: encoder.encode(text), encoding: isText ? ENCODING.text : ENCODING.json };
}

function encodeV8(value: unknown): EncodedValueOrPromise {
  const encodedOf = (data: Uint8Array) => ({ data: asFormat15(data), encoding: ENCODING.v8 });
  const serialized = serialize(value);
  if (typeof value !== "object") return encodedOf(serialized);
  // Deno searches a string natively, but a buffer in JavaScript.
  const text = Buffer.from(serialized.buffer, serialized.byteOffset, serialized.length)
    .toString("latin1");
  const hasBlobs = mayHaveBlob(text);
  if (!hasBlobs && !V8_BUFFER_VIEW.test(text)) return encodedOf(serialized);
  // The clone has exactly what V8 serialized, whatever getters and classes the original has, and is
  // safe to change.
  const clone = trimViews(deserialize(serialized, { isClone: true }));
  const reading = hasBlobs ? inlineBlobBytes(clone) : null;
  return reading?.then(() => encodedOf(serialize(clone))) ?? encodedOf(serialize(clone));
}
