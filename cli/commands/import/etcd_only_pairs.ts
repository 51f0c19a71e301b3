// Pairs of an export that only etcd's API can write: larger ones, and keys that are not UTF-8.

import { LIMITS } from "@raftkv/core";
import { bytesOf, unescapeBytes, varintBytes } from "@raftkv/core/codec";
import { STORED_KEY_BYTES_MAX } from "@raftkv/core/kv";
import type { EtcdPair } from "@raftkv/server/etcd-client";
import type { Format } from "../../sources/format_names.ts";
import type { Pair } from "../../sources/pair.ts";

/**
 * The size of a value's JSON above which etcd's API is preferred to the native one. It leaves space
 * for the key in the request.
 */
const NATIVE_VALUE_JSON_BYTES_MAX = 1_500_000;

/** Whether an import writes a pair through etcd's API. Only exports of stores have such pairs. */
export function needsEtcdApi(pair: Pair, format: Format): boolean {
  return (format === "raftkv" || format === "etcd") && asEtcdOnlyPair(pair) !== null;
}

/**
 * Converts a pair for etcd's API if it is too large for the native one, or its key is not UTF-8.
 * Returns null otherwise, or if the value is neither text nor bytes, or the pair cannot be encoded.
 */
export function asEtcdOnlyPair({ key: name, value: raw }: Pair): EtcdPair | null {
  // UTF-8 takes at most three bytes for each UTF-16 code unit.
  const isSmall = 3 * name.length <= LIMITS.keyBytesMax &&
    3 * raw.json.length <= LIMITS.valueBytesMax;
  if ((isSmall && name.isWellFormed()) || !raw.json.startsWith('"')) return null;
  const key = unescapeBytes(name);
  const encoder = new TextEncoder();
  const text: string = JSON.parse(raw.json);
  if (key === null || !text.isWellFormed()) return null;
  const value = raw.encoding === undefined ? encoder.encode(text) : raw.bytes;
  const fits = name.isWellFormed() && key.length <= LIMITS.keyBytesMax &&
    value.length <= LIMITS.valueBytesMax &&
    encoder.encode(raw.json).length <= NATIVE_VALUE_JSON_BYTES_MAX;
  return fits ? null : { key: bytesOf(key), value, createRevision: 0, lease: 0 };
}

/** Returns why etcd's API of a node with default settings refuses a put; null if it does not. */
export function whyEtcdApiWouldReject({ key, value, lease }: EtcdPair): string | null {
  if (key.length > STORED_KEY_BYTES_MAX) return "The key is longer than 16 KiB";
  // In Protocol Buffers, bytes follow a tag and their length, and the id of a lease takes up to ten.
  const sizeOf = ({ length }: Uint8Array) => 1 + varintBytes(length) + length;
  const sizeBytes = sizeOf(key) + sizeOf(value) + (lease === 0 ? 0 : 11);
  return sizeBytes > LIMITS.requestBytesMax ? "The key and value are larger than 1.5 MiB" : null;
}
