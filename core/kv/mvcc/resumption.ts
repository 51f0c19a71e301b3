// Proves that a watch misses no event if it resumes from before an automatic compaction.
//
// etcd's clients resume a watch after its last event, however old that is, while the store compacts by
// itself. But each compacted change leaves a trace that is at least as new. A put leaves its record, a later
// record of its key, or a deletion. A deletion leaves an old version until the sweep moves it to the table of
// compacted deletions. A range without a trace since a revision has therefore not changed since.
//
// Go's client resumes a watch that has had no event *at* the revision of its creation, which may have
// changed a watched key. The events of that first revision are rebuilt from their traces.

import { STEP_WORK, type Steps, workOfBytes } from "../../steps.ts";
import { type Key, keyAfter } from "../records/key.ts";
import type { KvRecord } from "../records/record.ts";
import type { StoredRecord } from "../records/stored_record.ts";
import type { KvState } from "../state.ts";
import type { DeletedRange } from "./compacted_deletions.ts";
import type { HistoryReader } from "./history.ts";
import { isOneKey, storedAt } from "./range.ts";
import type { RecordReader } from "./record_table.ts";
import type { WatchScope } from "./watch_cursor.ts";

/** A watch whose next revision is compacted. */
export interface CompactedWatch extends WatchScope {
  readonly next: number;
  /** Whether its events need the previous record. No trace has that. */
  readonly needsPrevious: boolean;
}

/** The way of a watch through the compacted revisions. */
export interface Resumption {
  /** The events of its next revision, in the order of their keys. A deletion has no record. */
  readonly events: readonly { readonly key: Key; readonly record: KvRecord | null }[];
  /** The revision at which it goes on. It has no other event before that one. */
  readonly next: number;
}

/** Returns the way of a watch, or null if it might miss an event. The state may change between steps. */
export function* resumptionOf(state: KvState, watch: CompactedWatch): Steps<Resumption | null> {
  if (watch.next < state.resumeFloor) return null;
  const proof = new Proof(state, watch);
  const isProven = proof.checkDeletions() && (yield* proof.checkOldVersions()) &&
    (yield* proof.checkRecords());
  return isProven ? yield* proof.finish() : null;
}

/** The traces in the range of one watch, at one moment. Each check returns whether the watch may go on. */
class Proof {
  readonly #watch: CompactedWatch;
  readonly #compactRevision: number;
  readonly #records: RecordReader;
  readonly #history: HistoryReader;
  readonly #deletions: readonly DeletedRange[];
  /** The changes of the watch's next revision. */
  readonly #changes = new Map<Key, StoredRecord | null>();

  constructor(state: KvState, watch: CompactedWatch) {
    this.#watch = watch;
    this.#compactRevision = state.compactRevision;
    this.#records = state.records.view();
    this.#history = state.history.view();
    this.#deletions = state.deletions.overlapping(watch);
  }

  checkDeletions(): boolean {
    const { start, next } = this.#watch;
    // A key that has lived through these revisions was not deleted, however many of its neighbours were.
    const only = isOneKey(this.#watch) ? this.#recordAt(start, this.#compactRevision) : undefined;
    if (only !== undefined && only.createRevision <= next) return true;
    return this.#deletions.every(({ start, deleteRevision, putRevision, isExact }) =>
      !this.#isOwed("put", putRevision) &&
      (isExact
        ? this.#checkDeletion(start, deleteRevision)
        : !this.#isOwed("delete", deleteRevision))
    );
  }

  *checkOldVersions(): Steps<boolean> {
    const history = this.#history;
    let key = history.ceilingKey(this.#watch.start);
    for (; key !== undefined && this.#isWatched(key); key = history.ceilingKey(keyAfter(key))) {
      let past = history.last(key, this.#compactRevision);
      for (; past !== undefined; past = history.last(key, past.record.modRevision - 1)) {
        const isDeleted = this.#recordAt(key, past.endRevision) === undefined;
        if (isDeleted && !this.#checkDeletion(key, past.endRevision)) return false;
        if (!this.#checkPut(past.record)) return false;
        yield LOOKUP_WORK;
      }
      yield LOOKUP_WORK;
    }
    return true;
  }

  *checkRecords(): Steps<boolean> {
    for (let { start } = this.#watch;;) {
      const page: StoredRecord[] = [];
      this.#records.scan(
        start,
        (key, record) => this.#isWatched(key) && page.push(record) < STEP_WORK,
      );
      if (!page.every((record) => this.#checkPut(record))) return false;
      if (page.length < STEP_WORK) return true;
      start = keyAfter(page.at(-1)!.key);
      yield STEP_WORK;
    }
  }

  *finish(): Steps<Resumption> {
    const events = [];
    for (const key of [...this.#changes.keys()].sort()) {
      const record = this.#changes.get(key)?.toRecord() ?? null;
      events.push({ key, record });
      yield 1 + workOfBytes(record?.value.length ?? 0);
    }
    return { events, next: this.#compactRevision + 1 };
  }

  #checkPut(record: StoredRecord): boolean {
    const { modRevision } = record;
    if (!this.#isOwed("put", modRevision)) return true;
    this.#changes.set(record.key, record);
    const lacksPrevious = this.#watch.needsPrevious && record.createRevision < modRevision;
    return modRevision === this.#watch.next && !lacksPrevious;
  }

  #checkDeletion(key: Key, revision: number): boolean {
    if (!this.#isOwed("delete", revision)) return true;
    this.#changes.set(key, null);
    return revision === this.#watch.next && !this.#watch.needsPrevious;
  }

  /** Whether the watch must get such an event, and the history has lost it. */
  #isOwed(kind: "put" | "delete", revision: number): boolean {
    const { next, kinds } = this.#watch;
    return revision >= next && revision <= this.#compactRevision && kinds.includes(kind);
  }

  #isWatched(key: Key): boolean {
    return this.#watch.end === null || key < this.#watch.end;
  }

  #recordAt(key: Key, revision: number): StoredRecord | undefined {
    return storedAt({ history: this.#history }, { key, live: this.#records.get(key), revision });
  }
}

const LOOKUP_WORK = 4;
