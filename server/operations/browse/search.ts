/**
 * Finds keys by a part of their name or value.
 *
 * @module
 */

import { type Key, keyToBytes, type KvRecord, prefixEnd } from "@raftkv/core/kv";
import { finderOf } from "./finder.ts";
import type { Scan } from "./scan.ts";

/** A request for one page of matches. */
export interface SearchRequest {
  readonly prefix: Key;
  /** The bytes to find in the part of a key behind the prefix. */
  readonly contains: Key;
  /** Whether a key also matches by its value. */
  readonly values: boolean;
  readonly revision: number;
  /** The last key of the previous page. */
  readonly after?: Key | undefined;
  readonly limit: number;
}

/** Returns one page of matches, without their values. */
export async function searchKeys(
  scan: Scan,
  { prefix, contains, values, revision, after, limit }: SearchRequest,
): Promise<{ readonly records: readonly KvRecord[]; readonly next: Key | null }> {
  const isFoundIn = finderOf(keyToBytes(contains));
  const matches = ({ key, value }: KvRecord) =>
    key.includes(contains, prefix.length) ||
    (values && isFoundIn(value));
  const range = { start: prefix, end: prefixEnd(prefix), ...after === undefined ? {} : { after } };
  const records: KvRecord[] = [];
  for await (const page of scan.pages({ ...range, revision, keysOnly: !values, limit: 1_000 })) {
    for (const record of page.filter(matches)) {
      if (records.length === limit) return { records, next: records.at(-1)!.key };
      records.push({ ...record, value: new Uint8Array() });
    }
  }
  return { records, next: null };
}
