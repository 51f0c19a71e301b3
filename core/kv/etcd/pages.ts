// Reads of any size, in steps. Each is a generator that yields its work, in visits of a key. A node pauses
// between the steps, and the state machine counts them against a limit.

import { isOneKey, type KvReader, type RangeRequest } from "../mvcc/range.ts";
import type { Key } from "../records/key.ts";
import type { KvRecord } from "../records/record.ts";

export type { Steps } from "../../steps.ts";

/** A state that does not change while it is read. */
export interface EtcdReader extends Pick<KvReader, "revision" | "range" | "count"> {
  /** The first revision that etcd's clients may read, or 0. */
  readonly compactRevision: number;
  /** Returns the keys that a revision changed, or null once it is compacted. It makes counting faster. */
  readonly keysAt?: (revision: number) => readonly Key[] | null;
}

/** The most keys that the store visits for one page. */
export const PAGE_KEYS = 1_024;

/** A part of a range. */
export interface Page {
  /** The records. Their values are views of the store's memory. */
  readonly records: readonly KvRecord[];
  /** The work of reading them. */
  readonly work: number;
  /** Whether the range ends here. */
  readonly isLast: boolean;
}

/** Returns the first `limit` records of a range. */
export function* pagesOf(
  reader: EtcdReader,
  request: Omit<RangeRequest, "after" | "asViews" | "bytesMax">,
  { pageKeys = PAGE_KEYS }: { readonly pageKeys?: number } = {},
): Generator<Page, undefined> {
  const { start, end, revision = reader.revision, descending = false, keysOnly = false } = request;
  // A page of the past also visits keys that did not exist then.
  const mayHaveGaps = revision < reader.revision && !isOneKey(request);
  let left = request.limit;
  const limit = Math.min(left, pageKeys);
  const first = { start, end, revision, descending, keysOnly, limit, asViews: true, bytesMax };
  for (let page = reader.range(first);;) {
    const { records, next: after } = page;
    yield { records, work: mayHaveGaps ? PAGE_KEYS : records.length + 1, isLast: after === null };
    left -= records.length;
    if (after === null || left === 0) return;
    page = reader.range({ ...first, after, limit: Math.min(left, pageKeys) });
  }
}

/** A view costs the same whatever its size. */
const bytesMax = Infinity;
