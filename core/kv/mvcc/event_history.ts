// The events that the watches of one node can read. They come from the store's history. If a
// compaction removes events that an up-to-date watch has not read yet, they stay readable for a
// short time in a view of the state from before the compaction. Views are local, not replicated
// state. Compaction and applying therefore never wait for a watch.

import { LIMITS } from "../../limits.ts";
import type { WaitingSteps } from "../../steps.ts";
import { oldestRevisionFarFromCompaction, type RetentionPolicy } from "../apply/compaction.ts";
import { type Key, KEY_FIRST } from "../records/key.ts";
import type { KvState } from "../state.ts";
import type { ChangeLog } from "./change_log.ts";
import { buildKeyEvent, type KvEvent } from "./events.ts";
import { KvView } from "./store_view.ts";
import { type EventFreeRevisionSpan, findEventFreeSpan } from "./resumption.ts";
import type { WatchScope } from "./watch_cursor.ts";

/**
 * The symbol of the property through which `KvStateMachine` exposes its state and retention policy
 * to `EventHistory`.
 */
export const HISTORY: unique symbol = Symbol("history");

/** The part of `KvStateMachine` that `EventHistory` reads. */
interface Store {
  readonly restoring: Promise<void> | null;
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
   * The events that include the key's previous value: none, or those within the first MiB of previous
   * values.
   */
  readonly previous: "none" | "first";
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
interface PreCompactionView {
  readonly view: KvView;
  readonly changes: Pick<ChangeLog, "keysAt">;
  /** The last revision whose events were gone before the compaction. */
  readonly compactRevision: number;
  /** The last revision whose events the compaction removed. */
  readonly lastRevision: number;
  readonly expiresMs: number;
  /** The number of responses that read the view, and the history itself while it keeps it. */
  owners: number;
}

/**
 * Maximum number of pre-compaction views that are kept at a time. Each one keeps the records that
 * existed when it was taken, even after the store has freed them.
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
      view: new KvView(state, state.changes.memoryBytes),
      compactRevision,
      lastRevision,
      changes: state.changes.view(),
      expiresMs: nowMs + PRE_COMPACTION_VIEW_AGE_MS_MAX,
      owners: 1,
    });
  }

  /** Drops the views that have expired or failed, or that all readers have passed. */
  release(nowMs: number): void {
    if (this.#views.length === 0) return;
    const kept = this.#views.filter((each) =>
      nowMs < each.expiresMs && each.view.failure === null && this.#isNeeded(each)
    );
    for (const each of this.#views) if (!kept.includes(each)) releaseOwner(each);
    this.#views = kept;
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
   * the revision becomes unreadable in the meantime. If it yields a promise, the caller must wait for
   * that.
   */
  *events(query: EventQuery): Generator<KvEvent | Promise<void>, undefined> {
    const { revision, keys, previous } = query;
    const left = { beforeBytes: previous === "none" ? 0 : LIMITS.listBytesMax };
    for (let at = 0; at < keys.length;) {
      const source = this.#sourceOf(revision);
      if (source === undefined) return;
      const key = keys[at]!;
      const event = "view" in source
        ? source.view.attempt(() => buildKeyEvent(source.view, key, { revision, left })) ??
          source.view.loading!
        : this.#store.restoring ?? buildKeyEvent(source, key, { revision, left });
      if (!(event instanceof Promise)) at++;
      yield event;
    }
  }

  /**
   * Returns a view that has the previous records of a revision, for as long as the result is not
   * disposed of. Null if they are gone. The store must not be `restoring`.
   */
  viewBefore(revision: number): (Disposable & { readonly view: KvView }) | null {
    const source = this.#sourceOf(revision);
    if (source === undefined) return null;
    const shared = "view" in source ? source : { view: new KvView(source), owners: 0 };
    shared.owners++;
    return { view: shared.view, [Symbol.dispose]: () => releaseOwner(shared) };
  }

  /** The first revision at which a watch may resume after a compaction. */
  get resumeFloor(): number {
    return this.#store[HISTORY].state.resumeFloor;
  }

  /**
   * Computes the span of revisions around the compaction point in which a watch with this scope has
   * no event.
   */
  *quietSpanOf(scope: WatchScope): WaitingSteps<EventFreeRevisionSpan> {
    for (;;) {
      while (this.#store.restoring !== null) yield this.#store.restoring;
      const span = yield* findEventFreeSpan(this.#store[HISTORY].state, scope);
      if (span !== null) return span;
    }
  }

  /**
   * Returns the oldest revision that is still far from being compacted automatically. A watch that
   * would resume from before it should be sent a newer revision. See `oldestRevisionFarFromCompaction`.
   */
  agingRevision(now: { readonly idleMs: number; readonly quotaBytes: number }): number {
    const { state, policy } = this.#store[HISTORY];
    return oldestRevisionFarFromCompaction(state, { policy, ...now });
  }

  #sourceOf(revision: number): KvState | PreCompactionView | undefined {
    const { state } = this.#store[HISTORY];
    return revision > state.compactRevision ? state : this.#viewOf(revision);
  }

  #viewOf(revision: number): PreCompactionView | undefined {
    return this.#views.find(({ view, compactRevision, lastRevision }) =>
      revision > compactRevision && revision <= lastRevision && view.failure === null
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

function releaseOwner(shared: Pick<PreCompactionView, "view" | "owners">): void {
  if (--shared.owners === 0) shared.view[Symbol.dispose]();
}
