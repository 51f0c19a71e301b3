/**
 * Finds keys by a part of their name or value.
 *
 * @module
 */

import { type Key, keyToBytes, type KvRecord, prefixEnd } from "@raftkv/core/kv";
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

/**
 * Returns a test of whether a value contains `part`, which is not empty. It takes linear time (Knuth,
 * Morris and Pratt). The searches of the platform can take the product of both lengths: seconds for
 * one value, in which a leader sends no heartbeat.
 */
export function finderOf(part: Uint8Array): (value: Uint8Array) => boolean {
  // For each length of a partial match, the length of the next shorter one that ends with it.
  const fallbacks = new Int32Array(part.length + 1);
  function extend(matched: number, byte: number): number {
    while (matched > 0 && part[matched] !== byte) matched = fallbacks[matched]!;
    return part[matched] === byte ? matched + 1 : 0;
  }
  for (let at = 1; at < part.length; at++) fallbacks[at + 1] = extend(fallbacks[at]!, part[at]!);
  return (value) => {
    let matched = 0;
    for (let at = 0; at < value.length && matched < part.length; at++) {
      matched = extend(matched, value[at]!);
    }
    return matched === part.length;
  };
}
