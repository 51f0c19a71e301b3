// The keys and their history at one point in time, for reads that outlast an entry.

import type { Steps } from "../../steps.ts";
import { ArenaView, type PageValues } from "../records/arena_view.ts";
import { KEY_FIRST, keyAfter } from "../records/key.ts";
import type { StoredRecord } from "../records/stored_record.ts";
import type { KvState } from "../state.ts";
import type { HistoryView, PastRecord } from "./history.ts";
import { findRangePage, type KeyRange, type RangePage, type RangeRequest } from "./range.ts";
import type { RecordReader } from "./record_table.ts";
import type { RevisionTimesReader } from "./revision_times.ts";

/** A request for one page of a range in a view. */
export interface ViewRangeRequest extends Omit<RangeRequest, "asViews"> {
  /** Longer values are cut to this size. */
  readonly valueBytesMax?: number;
  /** Default: `kept`. */
  readonly values?: PageValues;
}

/** Goes through the records of a view, or through its old versions, in several calls. */
export interface ViewCursor<Item> {
  /** The number of all items. */
  readonly size: number;
  /** Whether all items have been visited. */
  readonly isDone: boolean;
  /**
   * Visits the next items until `visit` returns false, or the view misses one. An item is valid only
   * during its visit.
   */
  advance(visit: (item: Item) => boolean): void;
}

/**
 * An immutable view of the store at one revision, including its history. Its owner must dispose of it.
 * A read returns null if it must be repeated after `loading`.
 */
export class KvView extends ArenaView {
  /** The revision of the state. */
  readonly revision: number;
  /** The first readable revision, or 0 if all are readable. */
  readonly compactRevision: number;
  /** The wall-clock times at which the readable revisions were written, from state version 4 on. */
  readonly times: RevisionTimesReader;
  /** The current records. They may be read only in an `attempt`. */
  readonly records: RecordReader;
  /** The old versions. They may be read only in an `attempt`. */
  readonly history: HistoryView;
  /** The size of all values that `range` has returned. */
  returnedBytes = 0;

  /**
   * Opens a view in constant time.
   *
   * @param otherHeapBytes The size of the further tables that the owner keeps with the view.
   */
  constructor(state: KvState, otherHeapBytes = 0) {
    const { arena, records, history } = state;
    super(arena.views, records.heapBytes + history.indexBytes + otherHeapBytes);
    this.revision = state.revision;
    this.compactRevision = state.compactRevision;
    this.times = state.times.view();
    this.records = records.view(this);
    this.history = history.view(this);
  }

  /** Reads one page of a range. It may be short even if more records follow. */
  range(request: ViewRangeRequest): RangePage | null {
    const page = this.attempt(() => findRangePage(this, request));
    if (page === null) return null;
    const bytesMax = request.keysOnly ? 0 : request.valueBytesMax;
    const values = this.valuesOf(page.records, { values: request.values, bytesMax });
    for (const { length } of values) this.returnedBytes += length;
    const records = page.records.map((record, at) => record.withValue(values[at]!));
    return { records, next: page.next };
  }

  /** Returns the number of keys in a range, without visiting each key. */
  count({ start, end }: KeyRange): number | null {
    return this.attempt(() => this.records.count(start, end));
  }

  /** Repeats a read until it does not miss. */
  *untilRead<Result>(read: () => Result): Steps<Result> {
    for (;;) {
      const found = this.attempt(() => [read()] as const);
      if (found !== null) return found[0];
      yield 0;
    }
  }

  /** Returns a cursor over the current records, in the order of their keys. */
  recordCursor(): ViewCursor<StoredRecord> {
    let start = KEY_FIRST;
    return this.#cursor(this.records.size, {
      scan: (visit) => this.records.scanRecords(start, visit),
      resumeAfter: ({ key }) => start = keyAfter(key),
    });
  }

  /** Returns a cursor over the old versions, in the order of their keys and revisions. */
  historyCursor(): ViewCursor<PastRecord> {
    let after: PastRecord | null = null;
    return this.#cursor(this.history.size, {
      scan: (visit) => this.history.scan(after, visit),
      resumeAfter: (past) => after = past,
    });
  }

  #cursor<Item>(
    size: number,
    { scan, resumeAfter }: {
      readonly scan: (visit: (item: Item) => boolean) => void;
      readonly resumeAfter: (item: Item) => void;
    },
  ): ViewCursor<Item> {
    let left = size;
    return {
      size,
      get isDone() {
        return left <= 0;
      },
      advance: (visit) => {
        let last: Item | undefined;
        const hasMissed = null === this.attempt(() =>
          scan((item) => {
            left--;
            return visit(last = item);
          })
        );
        // A corrupt key or revision can make a scan jump back, or past the end. So the cursor ends
        // after as many items as the view has, or at a scan that finds none.
        if (last === undefined) return void (left = hasMissed ? left : 0);
        resumeAfter(last);
        this.onAdvanced();
      },
    };
  }
}
