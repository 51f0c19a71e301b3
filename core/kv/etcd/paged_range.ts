// Reads the ranges of one request so that few of their records are in memory at a time.

import { InvariantViolation } from "../../assert.ts";
import { workUnitsForBytes } from "../../steps.ts";
import type { RangeResult } from "../commands/operation_result.ts";
import { compareBytes } from "../apply/compare.ts";
import type { KvView, ViewRangeRequest } from "../mvcc/store_view.ts";
import type { PageValues } from "../records/arena_view.ts";
import { keyAfter } from "../records/key.ts";
import type { KvRecord } from "../records/record.ts";
import { type EtcdReader, PAGE_KEYS, pagesOf, type Steps } from "./pages.ts";
import { filterPredicateOf, readEtcdRange } from "./range.ts";
import type { EtcdRange } from "./txn.ts";

/**
 * The page size of a long range that is streamed in key order. So many records stay in memory while
 * the client reads.
 */
const STREAMED_PAGE_KEYS = 256;

/** A page of a view ends once it has this size, since its values are copies. */
const VIEW_PAGE_BYTES = 131_072;

/** A sort by value keeps this much of each value, and reads the rest only to break a tie. */
const SORTED_VALUE_BYTES = 32;

/** Reads the ranges of one etcd request from a view. */
export interface EtcdViewReader extends EtcdReader {
  /** Reads one range. If that is long, the result has `pages`. */
  readRange(range: EtcdRange): Steps<PagedRangeResult>;
}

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
  readonly read: (values: PageValues) => Iterable<readonly KvRecord[]>;
  /**
   * How many records are in memory while the range is read: one page, or all results if they must
   * be sorted.
   */
  readonly heldCount: number;
}

/**
 * Returns the reader for one request, which keeps few records in memory.
 *
 * @param held How many records, and about how many bytes of values, all of its results may hold
 *   together. A range that would exceed this gets `pages` instead.
 */
export function createEtcdViewReader(
  view: KvView,
  store: Pick<EtcdReader, "compactRevision" | "keysAt">,
  held: { readonly recordsMax: number; readonly bytesMax: number },
): EtcdViewReader {
  const readerWith = (
    values: Pick<ViewRangeRequest, "valueBytesMax" | "values">,
  ): EtcdReader => ({
    ...store,
    revision: view.revision,
    count: (range) => view.count(range),
    range: (request) =>
      view.range({ ...request, bytesMax: Math.min(VIEW_PAGE_BYTES, held.bytesMax), ...values }),
  });
  const reader = readerWith({});
  const sorter = new CachingRangeSorter(reader, readerWith({ valueBytesMax: SORTED_VALUE_BYTES }));
  let leftCount = held.recordsMax;
  let leftBytes = held.bytesMax;

  /** Reads a whole range. Gives up, and returns null, before a page for which no bytes are left. */
  function* readIfSmall(range: EtcdRange): Steps<RangeResult | null> {
    const endBytes = view.returnedBytes + leftBytes;
    let isTooLarge = false;
    const steps = readEtcdRange({
      ...reader,
      range(request) {
        isTooLarge = !request.keysOnly && view.returnedBytes >= endBytes;
        return isTooLarge ? null : reader.range(request);
      },
    }, range);
    for (let step = steps.next(); !isTooLarge; step = steps.next()) {
      if (step.done === true) return step.value;
      yield step.value;
    }
    return null;
  }

  function* readRange(range: EtcdRange): Steps<PagedRangeResult> {
    const limit = range.limit || Infinity;
    const countOnly = () => readEtcdRange(reader, { ...range, countOnly: true });
    if (range.countOnly) return yield* countOnly();
    let counted = limit > leftCount ? yield* countOnly() : null;
    const whole = counted === null || counted.count <= leftCount ? yield* readIfSmall(range) : null;
    if (whole !== null) {
      leftCount -= whole.records.length;
      for (const { value } of whole.records) leftBytes -= value.length;
      return whole;
    }
    const { count } = counted ??= yield* countOnly();
    const more = count > limit && (yield* hasMoreMatchesThanLimit(reader, range));
    const isSorted = range.sortTarget !== "key";
    const read: RecordPages["read"] = (values) =>
      isSorted ? sorter.pages(range) : filteredPagesInKeyOrder(readerWith({ values }), range);
    const heldCount = Math.min(count, limit, isSorted ? Infinity : STREAMED_PAGE_KEYS);
    return { ...counted, more, pages: { read, heldCount } };
  }

  return { ...reader, readRange };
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
 * Sorts the records of a request's ranges without their whole values, which it reads page by page
 * afterwards. It caches only the last sorted range, because the response encoder reads each range twice.
 */
class CachingRangeSorter {
  readonly #reader: EtcdReader;
  readonly #shortValues: EtcdReader;
  #last: { readonly range: EtcdRange; readonly records: readonly KvRecord[] } | null = null;

  /** @param shortValues A reader that cuts values to `SORTED_VALUE_BYTES`. */
  constructor(reader: EtcdReader, shortValues: EtcdReader) {
    this.#reader = reader;
    this.#shortValues = shortValues;
  }

  *pages(range: EtcdRange): Generator<readonly KvRecord[]> {
    if (this.#last?.range !== range) {
      this.#last = null;
      const breakTie = (a: KvRecord, b: KvRecord) => this.#compareValues(a, b, range);
      const { records } = yield* asEmptyPages(readEtcdRange(this.#shortValues, range, breakTie));
      this.#last = { range, records };
    }
    let page: KvRecord[] = [];
    let sizeBytes = 0;
    for (const record of this.#last.records) {
      const whole = yield* asEmptyPages(this.#withWholeValue(record, range));
      sizeBytes += whole.value.length;
      if (page.push(whole) < PAGE_KEYS && sizeBytes < VIEW_PAGE_BYTES) continue;
      yield page;
      page = [];
      sizeBytes = 0;
    }
    yield page;
  }

  *#compareValues(a: KvRecord, b: KvRecord, range: EtcdRange): Steps<number> {
    const { value: first } = yield* this.#withWholeValue(a, range);
    const { value: second } = yield* this.#withWholeValue(b, range);
    if (first.length > SORTED_VALUE_BYTES) yield workUnitsForBytes(first.length + second.length);
    return compareBytes(first, second);
  }

  *#withWholeValue(record: KvRecord, range: EtcdRange): Steps<KvRecord> {
    if (record.value.length < SORTED_VALUE_BYTES) return record;
    const { key: start } = record;
    const revision = range.revision || this.#reader.revision;
    for (const page of pagesOf(this.#reader, { start, end: keyAfter(start), revision, limit: 1 })) {
      if (page.records.length > 0) return page.records[0]!;
      yield 0;
    }
    throw new InvariantViolation("a view keeps the records that it has returned");
  }
}

/** Runs steps among the pages of a list, with an empty page in the place of each. */
function* asEmptyPages<Result>(steps: Steps<Result>): Generator<readonly KvRecord[], Result> {
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) yield [];
  return step.value;
}
