// Converts the entries of responses into those of the interface.

import { toHex } from "@raftkv/core/bytes";
import type { KvEntry as EncodedEntry } from "@raftkv/core/kv-connect";
import type { KvEntry, KvEntryMaybe, KvKey, KvKeyEntry } from "./deno_kv.ts";
import { decodeKey } from "./key_codec.ts";
import { decodeValue } from "./value_codec.ts";

/** Decodes the key and versionstamp of an entry in a response. */
export function decodeKeyAndVersionstamp(
  { key = "", versionstamp = "" }: EncodedEntry,
): KvKeyEntry {
  return { key: decodeKey(key), versionstamp: toHex(versionstamp) };
}

/** Decodes the key, value and versionstamp of an entry in a response. */
export function decodeEntry<T>(entry: EncodedEntry): KvEntry<T> {
  const { key, versionstamp } = decodeKeyAndVersionstamp(entry);
  const { value = new Uint8Array(), encoding } = entry;
  return { key, value: decodeValue(value, encoding) as T, versionstamp };
}

/** Decodes the entry of a key that may not exist. */
export function decodeOptionalEntry<T>(
  key: KvKey,
  entry: EncodedEntry | undefined,
): KvEntryMaybe<T> {
  return entry === undefined ? { key, value: null, versionstamp: null } : decodeEntry<T>(entry);
}
