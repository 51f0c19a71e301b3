/**
 * Values in the three encodings of Deno KV.
 *
 * @module
 */

import { deserialize, Serializer } from "node:v8";
import { ENCODING, type KvValue } from "@raftkv/core/kv-connect";
import { isKvU64, KvU64 } from "./kv_u64.ts";
import { partsOf, trimViews } from "./trim_views.ts";

/** The bytes of `{}` in V8's format. */
const EMPTY_OBJECT = "o{\0";
/** The tag of a view, and those of its types: the typed arrays and `DataView`. */
const VIEW = 0x56;
const VIEW_TYPES = "bBCwWdDhfFqQ?";
const HOST_TYPES = ["Blob", "File", "CryptoKey"];

/**
 * Encodes a copy of a value.
 *
 * @throws {TypeError} if it has a part that cannot be cloned, such as a function
 */
export function encodeValue(value: unknown): Required<KvValue> {
  if (value instanceof Uint8Array) return { data: new Uint8Array(value), encoding: ENCODING.bytes };
  if (!isKvU64(value)) return { data: serialize(value), encoding: ENCODING.v8 };
  const data = new Uint8Array(8);
  new DataView(data.buffer).setBigUint64(0, value.value, true);
  return { data, encoding: ENCODING.u64 };
}

/** Decodes a value. It shares no memory with its message. */
export function decodeValue(data: Uint8Array, encoding: number | undefined): unknown {
  const copy = new Uint8Array(data);
  if (encoding === ENCODING.bytes) return copy;
  if (encoding === ENCODING.u64) return new KvU64(new DataView(copy.buffer).getBigUint64(0, true));
  return deserialize(asFormat15(copy));
}

function serialize(value: unknown): Uint8Array {
  const serialized = serializeAsIs(value);
  if (serialized.includes(EMPTY_OBJECT)) refuseHostObjects(value);
  if (typeof value !== "object" || !mayHaveView(serialized)) return asFormat15(serialized);
  // The clone is what V8 has seen, whatever getters and classes the value has, and may be changed.
  return asFormat15(serializeAsIs(trimViews(deserialize(serialized))));
}

function mayHaveView(serialized: Uint8Array): boolean {
  for (let at = serialized.indexOf(VIEW); at >= 0; at = serialized.indexOf(VIEW, at + 1)) {
    if (VIEW_TYPES.includes(String.fromCharCode(serialized[at + 1] ?? 0))) return true;
  }
  return false;
}

function serializeAsIs(value: unknown): ReturnType<Serializer["releaseBuffer"]> {
  // `v8.serialize` writes typed arrays in a form of Node's own, which Deno KV cannot read.
  const serializer = new Serializer();
  serializer.writeHeader();
  try {
    serializer.writeValue(value);
  } catch (cause) {
    throw new TypeError(cause instanceof Error ? cause.message : String(cause), { cause });
  }
  return serializer.releaseBuffer();
}

/** Finds the objects that `Deno.Kv` keeps, but that `node:v8` in Deno writes as empty ones. */
function refuseHostObjects(value: unknown): void {
  for (const part of partsOf(value)) {
    const type = Reflect.get(part, Symbol.toStringTag);
    if (HOST_TYPES.includes(type)) {
      throw new TypeError(`Cannot store a ${type}: Convert it to bytes`);
    }
  }
}

/** Relabels V8's format 16, which Node 20 refuses. The two differ only in buffers beyond 4 GiB. */
function asFormat15(serialized: Uint8Array): Uint8Array {
  if (serialized[1] === 16) serialized[1] = 15;
  return serialized;
}
