// The position of a watch. It can continue on any node. It buffers only the events of a revision that
// is being read: a slow watch reads the missed events from the history, and gets a notice if they are
// compacted. No event is skipped silently.

import type { KvEvent } from "./events.ts";
import type { Key } from "../records/key.ts";
import type { KeyRange } from "./range.ts";

/** What a watch observes: a key range, and the kinds of events in it. */
export interface WatchScope extends KeyRange {
  /** The kinds of events to report: puts, deletions or both. */
  readonly kinds: readonly KvEvent["kind"][];
}

/** What a watch cursor reports: the events of a revision, a bookmark, or that events were compacted. */
export type WatchNotice = EventsNotice | ProgressNotice;

/** The events of one revision. */
export interface EventsNotice {
  /** The kind of notice. */
  readonly kind: "events";
  /** The revision at which the events happened. */
  readonly revision: number;
  /** The events, ordered by key. */
  readonly events: readonly KvEvent[];
}

/** A notice without events: how far the watch has got, or that it is behind a compaction. */
export interface ProgressNotice {
  /**
   * `bookmark`: the watch has received all events up to the revision. `compacted`: the events up to the
   * revision are compacted.
   */
  readonly kind: "bookmark" | "compacted";
  /** The revision up to which events were received or compacted. */
  readonly revision: number;
}

/** The source of a watch's events. */
export interface WatchSource {
  /** The current revision. */
  readonly revision: number;
  /** The events up to this revision are compacted. */
  readonly compactRevision: number;
  /**
   * Returns the events of a revision for the wanted keys, ordered by key. Each is computed on demand,
   * which must happen before the revision is compacted.
   */
  eventsAt(revision: number, isWanted: (key: Key) => boolean): Iterator<KvEvent, undefined>;
}

/** Reads the events of one watch, revision by revision, and remembers how far it has got. */
export class WatchCursor {
  readonly #scope: WatchScope;
  readonly #isWanted: (key: Key) => boolean;
  #next: number;
  /**
   * A partly read revision: the events so far, and an iterator over the rest. Null between
   * revisions.
   */
  #partial: {
    readonly events: KvEvent[];
    readonly rest: Iterator<KvEvent, undefined>;
  } | null = null;
  /** The work done so far. Each visited revision, changed key and read event is one step. */
  #steps = 0;

  /**
   * Creates a cursor.
   *
   * @param revision The first revision to read. It may be in the future.
   */
  constructor(scope: WatchScope, revision: number) {
    const { start, end } = scope;
    this.#scope = scope;
    this.#isWanted = (key) => {
      this.#steps++;
      return key >= start && (end === null || key < end);
    };
    this.#next = revision;
  }

  /** The next revision to read. */
  get next(): number {
    return this.#next;
  }

  /** Whether the next revision is partly read. */
  get isMidway(): boolean {
    return this.#partial !== null;
  }

  /**
   * Returns the next notice. Returns null if there is none, or if about `stepsMax` steps did not
   * suffice. Each revision, changed key and read event is a step. A revision may take several calls and
   * is returned as a whole. After `compacted`, the cursor cannot continue.
   */
  take(source: WatchSource, stepsMax: number): WatchNotice | null {
    const lastStep = this.#steps + stepsMax;
    while (this.#steps < lastStep && this.#next <= source.revision) {
      const { compactRevision } = source;
      if (this.#next <= compactRevision) {
        this.#partial = null;
        return { kind: "compacted", revision: compactRevision };
      }
      const events = this.#read(source, lastStep);
      if (events === null) return null;
      const revision = this.#next++;
      if (events.length > 0) return { kind: "events", revision, events };
    }
    return null;
  }

  /** Returns the events of the next revision, or null if the steps did not suffice. */
  #read(source: WatchSource, lastStep: number): readonly KvEvent[] | null {
    this.#steps++;
    this.#partial ??= { events: [], rest: source.eventsAt(this.#next, this.#isWanted) };
    const { events, rest } = this.#partial;
    for (let read = rest.next(); read.done !== true; read = rest.next()) {
      this.#steps++;
      if (this.#scope.kinds.includes(read.value.kind)) events.push(read.value);
      if (this.#steps >= lastStep) return null;
    }
    this.#partial = null;
    return events;
  }

  /**
   * Returns a bookmark for the revision just before `next`, or null if the source has not reached
   * that revision yet.
   */
  bookmark({ revision }: WatchSource): ProgressNotice | null {
    return this.#next - 1 > revision ? null : { kind: "bookmark", revision: this.#next - 1 };
  }
}
