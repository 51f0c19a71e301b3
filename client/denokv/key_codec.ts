/**
 * Keys as the binary strings of KV Connect, with the errors of `Deno.Kv`.
 *
 * @module
 */

import { decodeTuple, encodePart, type KeyPart } from "@raftkv/core/kv-connect";
import type { KvKey, KvKeyPart } from "./deno_kv.ts";
import { invalidRequestError } from "./refusal.ts";

/**
 * Encodes a key.
 *
 * @throws {TypeError} if it is no array, or has a part of another type
 */
export function encodeKey(key: KvKey): string {
  if (!Array.isArray(key)) throw invalidRequestError("keyType");
  let tuple = "";
  for (const part of key) {
    const encoded = encodePart(parseKeyPart(part));
    if (encoded === null) throw invalidRequestError("integerSize");
    tuple += encoded;
  }
  return tuple;
}

/**
 * Decodes a key.
 *
 * @throws {TypeError} if the bytes are not in this encoding
 */
export function decodeKey(encoded: string): KeyPart[] {
  const key = decodeTuple(encoded);
  if (key === null) throw new TypeError("Cannot decode the key: A part is truncated or invalid");
  return key;
}

function parseKeyPart(part: KvKeyPart): KeyPart {
  if (SCALAR_TYPES.includes(typeof part)) return part as KeyPart;
  if (!ArrayBuffer.isView(part)) throw invalidRequestError("partType");
  return new Uint8Array(part.buffer, part.byteOffset, part.byteLength);
}

const SCALAR_TYPES = ["string", "number", "bigint", "boolean"];
