// Proves that a watch misses no event if it resumes from before an automatic compaction.
//
// etcd's clients resume a watch after its last event, however old that is, while the store compacts
// by itself. But each compacted change leaves evidence in the state, called a trace, with the same
// or a later revision. A put leaves its record, a later record of its key, or a deletion. A
// deletion leaves an old version until the sweep moves it to the table of compacted deletions. A
// range without a trace since a revision has therefore not changed since.
//
// Go's client resumes a watch that has had no event *at* the revision of its creation, which may have
// changed a watched key. The events of that first revision are rebuilt from their traces.
//
// There is no proof across a compaction that a client asked for, a restore, a recovery or an import
// of revisions. It may also fail for a prefix or an absent key among thousands of deleted ones, and
// for a first event whose `prev_kv` is compacted.

import { type Steps, WORK_UNITS_PER_STEP, workUnitsForBytes } from "../../steps.ts";
import { type Key, keyAfter } from "../records/key.ts";
import type { KvRecord } from "../records/record.ts";
import type { StoredRecord } from "../records/stored_record.ts";
import type { KvState } from "../state.ts";
import { isOneKey, recordAtRevision } from "./range.ts";
import type { HistoryReader } from "./history.ts";
import type { RecordReader } from "./record_table.ts";
import type { WatchScope } from "./watch_cursor.ts";

/**
 * A compacted event that was reconstructed from the state, without the previous record. `record` is
 * null for a deletion.
 */
export interface RebuiltEvent {
  readonly key: Key;
  readonly record: KvRecord | null;
}

/**
 * The revisions between `after` and `next`, around the compaction point, in which a watch scope is
 * known to have no event. All watches with that scope can share it.
 */
export interface EventFreeRevisionSpan {
  /** The last compacted revision that may have events. */
  readonly after: number;
  /**
   * The events of revision `after`, in the order of their keys; null if they cannot be
   * reconstructed with certainty.
   */
  readonly events: readonly RebuiltEvent[] | null;
  /** The first revision after the compaction point that may have events. */
  readonly next: number;
}

/**
 * Decides whether a watch whose `next` revision is compacted can resume. Returns the events to send
 * before it continues at the span's `next`. Returns null if it might miss an event, or a previous
 * record that it needs.
 */
export function missedEventsIfResumable(
  { after, events }: EventFreeRevisionSpan,
  { next, needsPrevious }: { readonly next: number; readonly needsPrevious: boolean },
): readonly RebuiltEvent[] | null {
  if (next !== after) return next > after ? [] : null;
  return needsPrevious && events?.some(({ record }) => record?.version !== 1) ? null : events;
}

/**
 * Computes, in steps, the span of revisions around the compaction point in which a watch scope has
 * no event. It reads the state as it is at the first step.
 */
export function* findEventFreeSpan(
  state: KvState,
  scope: WatchScope,
): Steps<EventFreeRevisionSpan> {
  if (state.resumeFloor > state.compactRevision) {
    return { after: state.compactRevision, events: null, next: state.compactRevision + 1 };
  }
  const evidence = new EventFreeSpanFinder(state, scope);
  evidence.readDeletions(state);
  yield* evidence.readOldVersions();
  yield* evidence.readRecords();
  return yield* evidence.finish();
}

/**
 * Collects the evidence of changes in a watch scope: compacted deletions, old versions and current
 * records. Each change that it finds narrows the span of revisions without events.
 */
class EventFreeSpanFinder {
  readonly #scope: WatchScope;
  readonly #compactRevision: number;
  readonly #records: RecordReader;
  readonly #history: HistoryReader;
  #after: number;
  /** The changes of the revision `#after`; null if they are not certain. */
  #changes: [Key, StoredRecord | null][] | null = null;
  #next: number;

  constructor(state: KvState, scope: WatchScope) {
    this.#scope = scope;
    this.#compactRevision = state.compactRevision;
    this.#records = state.records.view();
    this.#history = state.history.view();
    this.#after = state.resumeFloor - 1;
    this.#next = state.revision + 1;
  }

  readDeletions({ deletions }: KvState): void {
    const scope = this.#scope;
    // If the watched key existed at the compaction point, it was not deleted between its creation
    // and that point, even if a merged range around it shows later deletions.
    const only = isOneKey(scope) ? this.#recordAt(scope.start, this.#compactRevision) : undefined;
    const revisionMax = (only?.createRevision ?? Infinity) - 1;
    for (const { start, deleteRevision, putRevision, isExact } of deletions.overlapping(scope)) {
      this.#addUncertain("put", Math.min(putRevision, revisionMax));
      if (isExact) this.#addDeletion(start, deleteRevision);
      else this.#addUncertain("delete", Math.min(deleteRevision, revisionMax));
    }
  }

  *readOldVersions(): Steps<void> {
    const history = this.#history;
    const { start, end } = this.#scope;
    let key = history.ceilingKey(start);
    while (key !== undefined && (end === null || key < end)) {
      let past = history.last(key, Infinity);
      for (; past !== undefined; past = history.last(key, past.record.modRevision - 1)) {
        const { record, endRevision } = past;
        if (this.#recordAt(key, endRevision) === undefined) this.#addDeletion(key, endRevision);
        this.#addPut(record);
        yield WORK_PER_OLD_VERSION;
      }
      key = history.ceilingKey(keyAfter(key));
    }
  }

  *readRecords(): Steps<void> {
    let { start } = this.#scope;
    for (let left = this.#records.count(start, this.#scope.end); left > 0;) {
      const size = Math.min(left, WORK_UNITS_PER_STEP);
      const page: StoredRecord[] = [];
      this.#records.scanRecords(start, (record) => page.push(record) < size);
      for (const record of page) this.#addPut(record);
      start = keyAfter(page.at(-1)!.key);
      left -= size;
      yield size;
    }
  }

  *finish(): Steps<EventFreeRevisionSpan> {
    const events = [];
    for (const [key, stored] of this.#changes?.sort(([a], [b]) => a < b ? -1 : 1) ?? []) {
      events.push({ key, record: stored?.toRecord() ?? null });
      yield 1 + workUnitsForBytes(stored?.sizeBytes ?? 0);
    }
    return { after: this.#after, events: this.#changes && events, next: this.#next };
  }

  #addPut(record: StoredRecord): void {
    if (this.#narrow("put", record.modRevision)) this.#changes?.push([record.key, record]);
  }

  #addDeletion(key: Key, revision: number): void {
    if (this.#narrow("delete", revision)) this.#changes?.push([key, null]);
  }

  #addUncertain(kind: "put" | "delete", revision: number): void {
    if (this.#narrow(kind, revision)) this.#changes = null;
  }

  /**
   * Shrinks the span so that it excludes an event at `revision`. Returns whether that revision is
   * `#after`, whose changes are being collected.
   */
  #narrow(kind: "put" | "delete", revision: number): boolean {
    if (revision < this.#after || !this.#scope.kinds.includes(kind)) return false;
    if (revision > this.#compactRevision) this.#next = Math.min(this.#next, revision);
    else if (revision > this.#after) {
      this.#after = revision;
      this.#changes = [];
    }
    return revision === this.#after;
  }

  #recordAt(key: Key, revision: number): StoredRecord | undefined {
    return recordAtRevision({ history: this.#history }, {
      key,
      live: this.#records.get(key),
      revision,
    });
  }
}

const WORK_PER_OLD_VERSION = 4;
