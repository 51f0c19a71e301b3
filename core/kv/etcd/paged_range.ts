// Reads the ranges of one request so that few of their records are in memory at a time.

import type { RangeResult } from "../commands/operation_result.ts";
import type { KvRecord } from "../records/record.ts";
import { type EtcdReader, PAGE_KEYS, pagesOf, type Steps } from "./pages.ts";
import { filterPredicateOf, readEtcdRange } from "./range.ts";
import type { EtcdRange } from "./txn.ts";

/**
 * The page size of a long range that is streamed in key order. So many records stay in memory while
 * the client reads.
 */
const STREAMED_PAGE_KEYS = 256;

/**
 * The result of an etcd range read. If the range is long, `records` is empty, and `pages` reads the
 * records on demand.
 */
export interface PagedRangeResult extends RangeResult {
  readonly pages?: RecordPages;
}

/** Reads the records of a long range on demand, page by page. */
interface RecordPages {
  /** Returns the records from the start of the range, one page per iteration. A page may be empty. */
  readonly read: () => Iterable<readonly KvRecord[]>;
  /**
   * How many records are in memory while the range is read: one page, or all results if they must
   * be sorted.
   */
  readonly heldCount: number;
}

/**
 * Returns a function that reads the etcd ranges of one request, with few records in memory. The
 * state must not change while the results are read.
 *
 * @param recordsMax How many records all of its results may hold together. A range that would
 *   exceed this gets `pages` instead.
 */
export function createPagedRangeReader(
  recordsMax: number,
): (reader: EtcdReader, range: EtcdRange) => Steps<PagedRangeResult> {
  let left = recordsMax;
  const sorter = new CachingRangeSorter();
  return function* (reader, range) {
    const limit = range.limit || Infinity;
    if (!range.countOnly && limit > left) {
      const counted = yield* readEtcdRange(reader, { ...range, countOnly: true });
      const { count } = counted;
      if (count > left) {
        const more = count > limit && (yield* hasMoreMatchesThanLimit(reader, range));
        const isSorted = range.sortTarget !== "key";
        const read = () =>
          isSorted ? sorter.pages(reader, range) : filteredPagesInKeyOrder(reader, range);
        const heldCount = Math.min(count, limit, isSorted ? Infinity : STREAMED_PAGE_KEYS);
        return { ...counted, more, pages: { read, heldCount } };
      }
    }
    const result = yield* readEtcdRange(reader, range);
    left -= result.records.length;
    return result;
  };
}

/**
 * Whether more than `range.limit` records pass the range's filter. The caller has checked that the
 * range has more keys than that.
 */
function* hasMoreMatchesThanLimit(reader: EtcdReader, range: EtcdRange): Steps<boolean> {
  if (range.filter === null) return true;
  let count = 0;
  for (
    const page of filteredPagesInKeyOrder(reader, {
      ...range,
      keysOnly: true,
      limit: range.limit + 1,
    })
  ) {
    count += page.length;
    yield PAGE_KEYS;
  }
  return count > range.limit;
}

function* filteredPagesInKeyOrder(
  reader: EtcdReader,
  range: EtcdRange,
): Generator<readonly KvRecord[]> {
  const { start, end, keysOnly, filter } = range;
  let left = range.limit || Infinity;
  const pages = pagesOf(reader, {
    start,
    end,
    revision: range.revision || reader.revision,
    descending: range.sortOrder === "descend",
    keysOnly,
    limit: filter === null ? left : Infinity,
  }, { pageKeys: STREAMED_PAGE_KEYS });
  for (const { records } of pages) {
    const passed = filter === null
      ? records
      : records.filter(filterPredicateOf(filter)).slice(0, left);
    yield passed;
    left -= passed.length;
    if (left === 0) return;
  }
}

/**
 * Sorts the records of a request's ranges. It caches only the last sorted range, because the
 * response encoder reads each range twice.
 */
class CachingRangeSorter {
  #last: { readonly range: EtcdRange; readonly records: readonly KvRecord[] } | null = null;

  *pages(reader: EtcdReader, range: EtcdRange): Generator<readonly KvRecord[]> {
    if (this.#last?.range !== range) {
      this.#last = null;
      const steps = readEtcdRange(reader, range);
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) yield [];
      this.#last = { range, records: step.value.records };
    }
    const { records } = this.#last;
    for (let at = 0; at < records.length; at += PAGE_KEYS) yield records.slice(at, at + PAGE_KEYS);
  }
}
