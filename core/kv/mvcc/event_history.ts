// The events that the watches of one node can read: those of the history, and for a short time those that a
// compaction has taken from a watch that was up to date. The latter are in views, which are no part of the
// replicated state. Compaction and applying therefore never wait for a watch.

import { LIMITS } from "../../limits.ts";
import type { Steps } from "../../steps.ts";
import { agingRevisionOf, type RetentionPolicy } from "../apply/compaction.ts";
import { type Key, KEY_FIRST } from "../records/key.ts";
import type { KvState } from "../state.ts";
import { eventOf, type EventSource, type KvEvent } from "./events.ts";
import { type QuietSpan, quietSpanOf } from "./resumption.ts";
import type { WatchScope } from "./watch_cursor.ts";

/** The key under which a store shows its history. */
export const HISTORY: unique symbol = Symbol("history");

/** A store, as its watches read it. */
interface Store {
  readonly [HISTORY]: { readonly state: KvState; readonly policy: RetentionPolicy };
}

/** Some events of one revision. */
export interface EventQuery {
  readonly revision: number;
  /** Keys that the revision has changed, in order. */
  readonly keys: readonly Key[];
  /** The previous values to read: none, the first MiB of them, or all. */
  readonly previous: "none" | "first" | "all";
}

/** Returns the positions of readers that are up to date. `next` is the revision that one reads next. */
type Readers = () => Iterable<{ readonly next: number }>;

/** The state from just before a compaction took effect. */
interface View extends EventSource {
  /** The last revision that the compaction has taken. */
  readonly lastRevision: number;
  readonly expiresMs: number;
}

/** The most views at a time. Each keeps the memory that the store has freed since. */
export const VIEWS_MAX = 2;

/** The longest life of a view. */
export const VIEW_MS_MAX = 30_000;

/** The history of a store, and the views of its last compactions. */
export class EventHistory {
  readonly #store: Store;
  readonly #readers: Readers;
  #views: View[] = [];

  /** Creates the history of a store. A compaction leaves a view for `readers`. */
  constructor(store: Store, readers: Readers) {
    this.#store = store;
    this.#readers = readers;
  }

  get viewCount(): number {
    return this.#views.length;
  }

  /** Takes a view if a reader needs it; to be called after a compaction, before its sweep. */
  onCompacted(nowMs: number): void {
    this.release(nowMs);
    const { state } = this.#store[HISTORY];
    const compactRevision = state.sweptRevision + (state.sweptKey === KEY_FIRST ? 0 : 1);
    const lastRevision = state.compactRevision;
    if (this.#views.length === VIEWS_MAX || !this.#isNeeded({ compactRevision, lastRevision })) {
      return;
    }
    this.#views.push({
      revision: state.revision,
      compactRevision,
      lastRevision,
      records: state.records.view(),
      history: state.history.view(),
      changes: state.changes.view(),
      expiresMs: nowMs + VIEW_MS_MAX,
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

  /** Computes events on demand, while the store goes on. It ends early if they are gone meanwhile. */
  *events({ revision, keys, previous }: EventQuery): Generator<KvEvent, undefined> {
    const left = { beforeBytes: previous === "none" ? 0 : LIMITS.listBytesMax };
    for (const key of keys) {
      const source = this.#sourceOf(revision);
      if (source === undefined) return;
      const event = eventOf(source, key, { revision, left });
      yield previous === "all" && event.isBeforeCut ? this.#uncut(event, revision) : event;
    }
  }

  /** The first revision at which a watch may resume after a compaction. */
  get resumeFloor(): number {
    return this.#store[HISTORY].state.resumeFloor;
  }

  /** Returns the revisions around the compaction in which a scope has no event. */
  quietSpanOf(scope: WatchScope): Steps<QuietSpan> {
    return quietSpanOf(this.#store[HISTORY].state, scope);
  }

  /** Returns the revision from which a client can resume a watch for a long time yet. */
  agingRevision(now: { readonly idleMs: number; readonly quotaBytes: number }): number {
    const { state, policy } = this.#store[HISTORY];
    return agingRevisionOf(state, { policy, ...now });
  }

  /** Adds the previous value without copying it. A view keeps the store from reusing its memory. */
  #uncut({ isBeforeCut: _, ...event }: KvEvent, revision: number): KvEvent {
    const history = this.#viewOf(revision)?.history ?? this.#store[HISTORY].state.history.view();
    const before = history.at(event.before!.key, revision - 1)!.toRecord({ asViews: true });
    return { ...event, before };
  }

  #sourceOf(revision: number): EventSource | undefined {
    const { state } = this.#store[HISTORY];
    return revision > state.compactRevision ? state : this.#viewOf(revision);
  }

  #viewOf(revision: number): View | undefined {
    return this.#views.find((view) =>
      revision > view.compactRevision && revision <= view.lastRevision
    );
  }

  /** Whether a reader is in the revisions of a view, or in those of an earlier one. */
  #isNeeded(view: Pick<View, "compactRevision" | "lastRevision">): boolean {
    for (const { next } of this.#readers()) {
      const isKept = next > view.compactRevision || this.#sourceOf(next) !== undefined;
      if (next <= view.lastRevision && isKept) return true;
    }
    return false;
  }
}
