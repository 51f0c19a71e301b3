// Reads ranges of any size, in steps. A read is a generator that yields the work of each step,
// where one unit is the visit of one key. A node pauses between the steps, and the state machine
// counts their work against a limit.

import type { Steps } from "../../steps.ts";
import { isOneKey, type KeyRange, type RangePage, type RangeRequest } from "../mvcc/range.ts";
import type { Key } from "../records/key.ts";
import type { KvRecord } from "../records/record.ts";

export type { Steps };

/**
 * Read access to the store for the etcd API. The state must not change during a read. A view returns
 * null if it misses, and the read is then repeated in a later step.
 */
export interface EtcdReader {
  readonly revision: number;
  /** Reads one page of a range. A view copies the values, whatever `asViews` says. */
  range(request: RangeRequest): RangePage | null;
  /** Returns the number of keys in a range. */
  count(range: KeyRange): number | null;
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
  /** The records. Unless they come from a view, their values are parts of the store's memory. */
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
    bytesMax: Infinity,
  };
  for (let next: RangeRequest = first;;) {
    const page = reader.range(next);
    if (page === null) {
      yield { records: [], work: 0, isLast: false };
      continue;
    }
    const { records, next: after } = page;
    yield { records, work: mayHaveGaps ? PAGE_KEYS : records.length + 1, isLast: after === null };
    left -= records.length;
    if (after === null || left === 0) return;
    next = { ...first, after, limit: Math.min(left, pageKeys) };
  }
}

/** Returns the number of keys in a range. */
export function* countOf(reader: EtcdReader, range: KeyRange): Steps<number> {
  for (;;) {
    const count = reader.count(range);
    if (count !== null) return count;
    yield 0;
  }
}
