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

import {
  type Steps,
  waitingFor,
  type WaitingSteps,
  WORK_UNITS_PER_STEP,
  workUnitsForBytes,
} from "../../steps.ts";
import { type Key, KEY_FIRST, keyAfter } from "../records/key.ts";
import type { KvRecord } from "../records/record.ts";
import type { DeletedRange } from "./compacted_deletions.ts";
import type { StoredRecord } from "../records/stored_record.ts";
import type { KvState } from "../state.ts";
import { isOneKey, recordAtRevision } from "./range.ts";
import { KvView } from "./store_view.ts";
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
 * no event. It reads the state as it is at the first step. Returns null if its view fails.
 */
export function* findEventFreeSpan(
  state: KvState,
  scope: WatchScope,
): WaitingSteps<EventFreeRevisionSpan | null> {
  if (state.resumeFloor > state.compactRevision) {
    return { after: state.compactRevision, events: null, next: state.compactRevision + 1 };
  }
  using view = new KvView(state);
  const finder = new EventFreeSpanFinder(view, scope, state.resumeFloor);
  try {
    return yield* waitingFor(view, finder.find(state.deletions.overlapping(scope)));
  } catch (thrown) {
    if (thrown === view.failure) return null;
    throw thrown;
  }
}

/**
 * Collects the evidence of changes in a watch scope: compacted deletions, old versions and current
 * records. Each change that it finds narrows the span of revisions without events.
 */
class EventFreeSpanFinder {
  readonly #scope: WatchScope;
  readonly #compactRevision: number;
  readonly #view: KvView;
  #after: number;
  /** The changes of the revision `#after`, with the `modRevision` of each put; null if not certain. */
  #changes: [Key, number | null][] | null = null;
  #next: number;

  constructor(view: KvView, scope: WatchScope, resumeFloor: number) {
    this.#scope = scope;
    this.#compactRevision = view.compactRevision;
    this.#view = view;
    this.#after = resumeFloor - 1;
    this.#next = view.revision + 1;
  }

  *find(deletions: readonly DeletedRange[]): Steps<EventFreeRevisionSpan> {
    yield* this.#readDeletions(deletions);
    yield* this.#readOldVersions();
    yield* this.#readRecords();
    return yield* this.#finish();
  }

  *#readDeletions(deletions: readonly DeletedRange[]): Steps<void> {
    const scope = this.#scope;
    // If the watched key existed at the compaction point, it was not deleted between its creation
    // and that point, even if a merged range around it shows later deletions.
    const only = isOneKey(scope)
      ? yield* this.#view.untilRead(() => this.#recordAt(scope.start, this.#compactRevision))
      : undefined;
    const revisionMax = (only?.createRevision ?? Infinity) - 1;
    for (const { start, deleteRevision, putRevision, isExact } of deletions) {
      this.#addUncertain("put", Math.min(putRevision, revisionMax));
      if (isExact) this.#addDeletion(start, deleteRevision);
      else this.#addUncertain("delete", Math.min(deleteRevision, revisionMax));
    }
  }

  *#readOldVersions(): Steps<void> {
    const { history } = this.#view;
    const { start, end } = this.#scope;
    let key = history.ceilingKey(start);
    while (key !== undefined && (end === null || key < end)) {
      yield* this.#readOldVersionsOf(key);
      key = history.ceilingKey(keyAfter(key));
    }
  }

  *#readOldVersionsOf(key: Key): Steps<void> {
    const view = this.#view;
    for (let revision = Infinity;;) {
      const past = yield* view.untilRead(() => view.history.last(key, revision));
      if (past === undefined) return;
      const { record: { modRevision }, endRevision } = past;
      const successor = yield* view.untilRead(() => this.#recordAt(key, endRevision));
      if (successor === undefined) this.#addDeletion(key, endRevision);
      this.#addPut(key, modRevision);
      revision = modRevision - 1;
      yield WORK_PER_OLD_VERSION;
    }
  }

  *#readRecords(): Steps<void> {
    const { start, end } = this.#scope;
    const all = { start, end, keysOnly: true, limit: WORK_UNITS_PER_STEP, bytesMax: Infinity };
    for (let after: Key | null = KEY_FIRST; after !== null;) {
      const page = this.#view.range({ ...all, after });
      for (const { key, modRevision } of page?.records ?? []) this.#addPut(key, modRevision);
      if (page !== null) after = page.next;
      yield page?.records.length ?? 0;
    }
  }

  *#finish(): Steps<EventFreeRevisionSpan> {
    const view = this.#view;
    const events = [];
    for (const [key, revision] of this.#changes?.sort(([a], [b]) => a < b ? -1 : 1) ?? []) {
      const record = revision === null
        ? null
        : yield* view.untilRead(() => this.#recordAt(key, revision)!.toRecord());
      events.push({ key, record });
      yield 1 + workUnitsForBytes(key.length + (record?.value.length ?? 0));
    }
    return { after: this.#after, events: this.#changes && events, next: this.#next };
  }

  #addPut(key: Key, modRevision: number): void {
    if (this.#narrow("put", modRevision)) this.#changes?.push([key, modRevision]);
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
    return recordAtRevision(this.#view, { key, live: this.#view.records.get(key), revision });
  }
}

const WORK_PER_OLD_VERSION = 4;
