// Reads ranges of any size, in steps. A read is a generator that yields the work of each step,
// where one unit is the visit of one key. A node pauses between the steps, and the state machine
// counts their work against a limit.

import { isOneKey, type KvReader, type RangeRequest } from "../mvcc/range.ts";
import type { Key } from "../records/key.ts";
import type { KvRecord } from "../records/record.ts";

export type { Steps } from "../../steps.ts";

/** Read access to the store for the etcd API. The state must not change during a read. */
export interface EtcdReader extends Pick<KvReader, "revision" | "range" | "count"> {
  /** The first revision that etcd's clients may read, or 0. */
  readonly compactRevision: number;
  /**
   * Returns the keys that a revision changed, or null once it is compacted. If present, it speeds
   * up counting the keys at a past revision.
   */
  readonly keysAt?: (revision: number) => readonly Key[] | null;
}

/** The most keys that the store visits for one page. */
export const PAGE_KEYS = 1_024;

/** One page of the records of a range. */
interface EtcdRangePage {
  /** The records. Their values are views of the store's memory. */
  readonly records: readonly KvRecord[];
  /** The work of reading this page, where one unit is the visit of one key. */
  readonly work: number;
  /** Whether the range ends here. */
  readonly isLast: boolean;
}

/** Yields the first `limit` records of a range, page by page. */
export function* pagesOf(
  reader: EtcdReader,
  request: Omit<RangeRequest, "after" | "asViews" | "bytesMax">,
  { pageKeys = PAGE_KEYS }: { readonly pageKeys?: number } = {},
): Generator<EtcdRangePage, undefined> {
  const { start, end, revision = reader.revision, descending = false, keysOnly = false } = request;
  // A read at a past revision also visits keys that did not exist then, so a page counts as full
  // work.
  const mayHaveGaps = revision < reader.revision && !isOneKey(request);
  let left = request.limit;
  const limit = Math.min(left, pageKeys);
  const first = {
    start,
    end,
    revision,
    descending,
    keysOnly,
    limit,
    asViews: true,
    bytesMax: PAGE_BYTES_MAX,
  };
  for (let page = reader.range(first);;) {
    const { records, next: after } = page;
    yield { records, work: mayHaveGaps ? PAGE_KEYS : records.length + 1, isLast: after === null };
    left -= records.length;
    if (after === null || left === 0) return;
    page = reader.range({ ...first, after, limit: Math.min(left, pageKeys) });
  }
}

/** Pages need no byte limit: their values are views, whose cost does not depend on their size. */
const PAGE_BYTES_MAX = Infinity;
