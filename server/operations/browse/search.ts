/**
 * Finds keys by a part of their name or value.
 *
 * @module
 */

import { type Key, type KvRecord, prefixEnd } from "@raftkv/core/kv";
import { Matcher, type Wanted } from "./matcher.ts";
import type { Scan } from "./scan.ts";

/** A request for one page of matches. */
export interface SearchRequest extends Wanted {
  readonly revision: number;
  /** The last key of the previous page. */
  readonly after?: Key | undefined;
  readonly limit: number;
}

/** Returns one page of matches, without their values. */
export async function searchKeys(
  scan: Scan,
  { revision, after, limit, ...wanted }: SearchRequest,
): Promise<{ readonly records: readonly KvRecord[]; readonly next: Key | null }> {
  const { prefix, values } = wanted;
  const matcher = new Matcher(wanted);
  const range = { start: prefix, end: prefixEnd(prefix), ...after === undefined ? {} : { after } };
  const records: KvRecord[] = [];
  for await (const page of scan.pages({ ...range, revision, keysOnly: !values, limit: 1_000 })) {
    for (const record of page) {
      const matches = matcher.matchesStored(record) ||
        (matcher.isShownOtherwise(record) && await matcher.matchesShown(record, scan));
      if (!matches) continue;
      if (records.length === limit) return { records, next: records.at(-1)!.key };
      records.push({ ...record, value: new Uint8Array() });
    }
  }
  return { records, next: null };
}
