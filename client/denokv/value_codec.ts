// Values in the three encodings of Deno KV.

import { Buffer } from "node:buffer";
import { types } from "node:util";
import { asFormat15 } from "@raftkv/core/deno-kv";
import { ENCODING, type KvValue } from "@raftkv/core/kv-connect";
import { isKvU64, KvU64 } from "./kv_u64.ts";
import { deserialize, inlineBlobBytes, mayHaveBlob, serialize } from "./serializer.ts";
import { trimViews } from "./trim_views.ts";

/** An encoded value. It is a promise only if the value holds a `Blob`, whose bytes must be read. */
export type EncodedValueOrPromise = Required<KvValue> | Promise<Required<KvValue>>;

/** The tag of an `ArrayBuffer` view in V8's format, and the subtag of a typed array or `DataView`. */
const V8_BUFFER_VIEW = /V[bBCwWdDhfFqQ?]/;

/**
 * Encodes a copy of a value.
 *
 * @throws {TypeError} if it has a part that cannot be cloned, such as a function
 */
export function encodeValue(value: unknown): EncodedValueOrPromise {
  if (types.isUint8Array(value)) return { data: new Uint8Array(value), encoding: ENCODING.bytes };
  if (!isKvU64(value)) return encodeV8(value);
  const data = new Uint8Array(8);
  new DataView(data.buffer).setBigUint64(0, value.value, true);
  return { data, encoding: ENCODING.u64 };
}

/** Decodes a stored value. The result shares no memory with `data`. */
export function decodeValue(data: Uint8Array, encoding: number | undefined): unknown {
  const copy = new Uint8Array(data);
  if (encoding === ENCODING.bytes) return copy;
  if (encoding === ENCODING.u64) return new KvU64(new DataView(copy.buffer).getBigUint64(0, true));
  return deserialize(asFormat15(copy));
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
