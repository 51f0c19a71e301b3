// Ranges as newline-delimited JSON. The node reads the next slice of the range when the client has
// taken the last one, from a view that does not change. However large the range is, one slice is in
// memory, and other requests are served between two slices.

import type { Key, KvRecord, KvView, RangePage, RangeRequest } from "@raftkv/core/kv";
import { itemJsonParts } from "../json/kv_json.ts";
import { type Steps, WORK_UNITS_PER_STEP } from "../steps.ts";

/** A range at a revision, to be read in slices. */
export interface RangeInImmutableView {
  /** The view, which does not change. */
  readonly view: KvView;
  readonly range: RangeRequest & { readonly revision: number };
}

/**
 * Yields a JSON line for each record, and then one with the count and the revision. An empty string
 * follows each batch of records, so that the sender can pause there.
 */
export function* rangeToNdjson({ view, range }: RangeInImmutableView): Generator<string> {
  let count = 0;
  let more = false;
  for (const { records, next } of readRangePages({ view, range })) {
    for (const record of records) {
      const item = itemJsonParts(record, range);
      if (typeof item === "string") yield `${item}\n`;
      else {
        yield* item;
        yield "\n";
      }
    }
    count += records.length;
    more = next !== null;
    yield "";
  }
  yield `{"count":${count},"more":${more},"revision":${range.revision}}\n`;
}

/** Reads the records of a range in batches of limited size. A batch may be empty. */
export function* readRecordBatches(range: RangeInImmutableView): Generator<readonly KvRecord[]> {
  for (const { records } of readRangePages(range)) yield records;
}

function* readRangePages({ view, range }: RangeInImmutableView): Generator<RangePage> {
  let after: Key | null | undefined = range.after;
  let count = 0;
  while (after !== null && count < range.limit) {
    const page: RangePage | null = view.range({
      ...range,
      ...(after === undefined ? {} : { after }),
      limit: Math.min(RECORDS_PER_PAGE, range.limit - count),
      bytesMax: PAGE_BYTES,
    });
    if (page === null) {
      yield MISSED_PAGE;
      continue;
    }
    count += page.records.length;
    after = page.next;
    yield page;
  }
}

/** Counts the keys of a range at a past revision, in steps. */
export function* countAtRevision({ view, range }: RangeInImmutableView): Steps<number> {
  let count = 0;
  const keys = { ...range, keysOnly: true, limit: Infinity };
  for (const records of readRecordBatches({ view, range: keys })) {
    count += records.length;
    yield WORK_UNITS_PER_STEP;
  }
  return count;
}

/** Stands for a page that the view has yet to load. Another one follows. */
const MISSED_PAGE: RangePage = { records: [], next: null };
const RECORDS_PER_PAGE = 256;
const PAGE_BYTES = 131_072;
