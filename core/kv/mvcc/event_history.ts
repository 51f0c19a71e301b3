// The events that the watches of one node can read. They come from the store's history. If a
// compaction removes events that an up-to-date watch has not read yet, they stay readable for a
// short time in a view of the state from before the compaction. Views are local, not replicated
// state. Compaction and applying therefore never wait for a watch.

import { LIMITS } from "../../limits.ts";
import type { Steps } from "../../steps.ts";
import { oldestRevisionFarFromCompaction, type RetentionPolicy } from "../apply/compaction.ts";
import { type Key, KEY_FIRST } from "../records/key.ts";
import type { KvState } from "../state.ts";
import { buildKeyEvent, type EventSourceState, type KvEvent } from "./events.ts";
import { type EventFreeRevisionSpan, findEventFreeSpan } from "./resumption.ts";
import type { WatchScope } from "./watch_cursor.ts";

/**
 * The symbol of the property through which `KvStateMachine` exposes its state and retention policy
 * to `EventHistory`.
 */
export const HISTORY: unique symbol = Symbol("history");

/** The part of `KvStateMachine` that `EventHistory` reads. */
interface Store {
  readonly [HISTORY]: {
    readonly state: KvState;
    readonly policy: RetentionPolicy;
  };
}

/** A request for the events of certain keys at one revision. */
export interface EventQuery {
  readonly revision: number;
  /** Keys that the revision has changed, in order. */
  readonly keys: readonly Key[];
  /**
   * Which events include the key's previous value: none, only those within the first MiB of
   * previous values, or all.
   */
  readonly previous: "none" | "first" | "all";
}

/**
 * Returns the positions of the watches that have been up to date, though some may have fallen
 * behind since. `next` is the revision that a watch reads next.
 */
type GetWatchPositions = () => Iterable<{ readonly next: number }>;

/**
 * A view of the state from just before a compaction took effect, from which watches can still read
 * the compacted events.
 */
interface PreCompactionView extends EventSourceState {
  /** The last revision whose events the compaction removed. */
  readonly lastRevision: number;
  readonly expiresMs: number;
}

/**
 * Maximum number of pre-compaction views that are kept at a time. Each one keeps the records that
 * existed when it was taken in memory, even after the store has freed them.
 */
export const PRE_COMPACTION_VIEWS_MAX = 2;

/** How long a pre-compaction view is kept at most, even if a watch still needs it. */
export const PRE_COMPACTION_VIEW_AGE_MS_MAX = 30_000;

/**
 * Serves events to a node's watches: from the store's history, and briefly after a compaction from
 * a view of the earlier state.
 */
export class EventHistory {
  readonly #store: Store;
  readonly #readers: GetWatchPositions;
  #views: PreCompactionView[] = [];

  /**
   * `readers` returns the watches for which a view is kept when a compaction removes their unread
   * events.
   */
  constructor(store: Store, readers: GetWatchPositions) {
    this.#store = store;
    this.#readers = readers;
  }

  get viewCount(): number {
    return this.#views.length;
  }

  /**
   * Takes a view of the state if a watch has yet to read events that were just compacted, unless
   * there are `PRE_COMPACTION_VIEWS_MAX` views already. Must be called after a compaction, before the sweep frees
   * the old versions.
   */
  onCompacted(nowMs: number): void {
    this.release(nowMs);
    const { state } = this.#store[HISTORY];
    const compactRevision = state.sweptRevision + (state.sweptKey === KEY_FIRST ? 0 : 1);
    const lastRevision = state.compactRevision;
    if (
      this.#views.length === PRE_COMPACTION_VIEWS_MAX ||
      !this.#isNeeded({ compactRevision, lastRevision })
    ) {
      return;
    }
    this.#views.push({
      revision: state.revision,
      compactRevision,
      lastRevision,
      records: state.records.view(),
      history: state.history.view(),
      changes: state.changes.view(),
      expiresMs: nowMs + PRE_COMPACTION_VIEW_AGE_MS_MAX,
    });
  }

  /** Drops the views that have expired, or that all readers have passed. */
  release(nowMs: number): void {
    if (this.#views.length === 0) return;
    this.#views = this.#views.filter((view) => nowMs < view.expiresMs && this.#isNeeded(view));
  }

  /** Returns the keys that a revision has changed, in order; null if its events are gone. */
  keysAt(revision: number): readonly Key[] | null {
    return this.#sourceOf(revision)?.changes.keysAt(revision) ?? null;
  }

  /** Returns the date at which a revision was written; undefined if it is not known. */
  timeOf(revision: number): number | undefined {
    return this.#store[HISTORY].state.times.timeOf(revision);
  }

  /**
   * Yields the requested events lazily, while the store keeps applying entries. It stops early if
   * the revision becomes unreadable in the meantime.
   */
  *events({ revision, keys, previous }: EventQuery): Generator<KvEvent, undefined> {
    const left = { beforeBytes: previous === "none" ? 0 : LIMITS.listBytesMax };
    for (const key of keys) {
      const source = this.#sourceOf(revision);
      if (source === undefined) return;
      const event = buildKeyEvent(source, key, { revision, left });
      yield previous === "all" && event.isBeforeCut
        ? this.#withPreviousValue(event, revision)
        : event;
    }
  }

  /** The first revision at which a watch may resume after a compaction. */
  get resumeFloor(): number {
    return this.#store[HISTORY].state.resumeFloor;
  }

  /**
   * Computes the span of revisions around the compaction point in which a watch with this scope has
   * no event.
   */
  quietSpanOf(scope: WatchScope): Steps<EventFreeRevisionSpan> {
    return findEventFreeSpan(this.#store[HISTORY].state, scope);
  }

  /**
   * Returns the oldest revision that is still far from being compacted automatically. A watch that
   * would resume from before it should be sent a newer revision. See `oldestRevisionFarFromCompaction`.
   */
  agingRevision(now: { readonly idleMs: number; readonly quotaBytes: number }): number {
    const { state, policy } = this.#store[HISTORY];
    return oldestRevisionFarFromCompaction(state, { policy, ...now });
  }

  /**
   * Adds the previous value to an event from which it was left out. The value is not copied: taking
   * a view keeps the store from reusing its memory.
   */
  #withPreviousValue({ isBeforeCut: _, ...event }: KvEvent, revision: number): KvEvent {
    const history = this.#viewOf(revision)?.history ??
      this.#store[HISTORY].state.history.view();
    const before = history.at(event.before!.key, revision - 1)!.toRecord({ asViews: true });
    return { ...event, before };
  }

  #sourceOf(revision: number): EventSourceState | undefined {
    const { state } = this.#store[HISTORY];
    return revision > state.compactRevision ? state : this.#viewOf(revision);
  }

  #viewOf(revision: number): PreCompactionView | undefined {
    return this.#views.find((view) =>
      revision > view.compactRevision && revision <= view.lastRevision
    );
  }

  /**
   * Whether some watch has yet to read revisions of this view. A watch that is further behind
   * counts only if an earlier view still has its next revision.
   */
  #isNeeded(view: Pick<PreCompactionView, "compactRevision" | "lastRevision">): boolean {
    for (const { next } of this.#readers()) {
      const isKept = next > view.compactRevision || this.#sourceOf(next) !== undefined;
      if (next <= view.lastRevision && isKept) return true;
    }
    return false;
  }
}
