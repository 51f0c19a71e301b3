// Watches: how the changes of a range of keys reach a client.
//
// A node may have many thousands of watches, whose clients read at any speed. A queue of events for
// each would grow without bound behind a slow client. A write that looked at each watch would slow
// down with their number.
//
// So a watch has no queue, only a position: the next revision to read. When its client can take
// more, it computes that revision's events from the store's history
// (core/kv/mvcc/event_history.ts). HTTP, WebSockets, etcd's API and Deno KV share this code, and
// only format the events. A watch is in one of two states:
//
// - Asleep: it has read all revisions. The feed (revision_feed.ts) keeps it in an interval tree
//   (core/kv/mvcc/range_index.ts), so a write finds the watches of its keys without visiting others.
//   Sleeping watches share the feed's position.
// - Awake: it has revisions to read, and is queued with the other watches of its stream
//   (watch_queue.ts).
//
// Watches of the same events share one message (shared_work.ts). Watches that catch up share one
// pass over the history (change_index.ts).
//
// Invariants:
//
// - A watch gets each revision that concerns it once, complete and in order. If the history lacks
//   one, the watch ends as `compacted`. An etcd watch may begin in compacted revisions only if they
//   provably have no event for it (core/kv/mvcc/resumption.ts).
// - A bookmark never passes an event that is still to come.
// - The watches of one stream that are up to date get their events in the order of the revisions.
// - The session checks the caller's permission before each notice of events, and when tokens or
//   roles change.
// - Waking, reading and closing run in slices of the scheduler, however many watches there are.

import type { ApiError } from "@raftkv/core/api";
import type { Caller, Key, KvEvent } from "@raftkv/core/kv";
import { countKeysBefore } from "@raftkv/core/range-index";
import {
  runSteps,
  type Steps,
  type WaitingSteps,
  WORK_UNITS_PER_STEP,
  workUnitsForBytes,
} from "../../steps.ts";
import type { Guard } from "../../auth/guard.ts";
import type { Host } from "../../host/host.ts";
import type { RangeWatch, RevisionFeed } from "./revision_feed.ts";
import { WatchQueue } from "./watch_queue.ts";

/** The parts of a node that its watches use. */
export interface WatchDependencies {
  readonly events: RevisionFeed;
  readonly guard: Guard;
  readonly host: Host;
}

/** How one protocol turns the events of a watch into its messages. */
export interface WatchFormat<Message> {
  /**
   * Returns a cache key for the format of a message. Watches of the same events with the same key
   * share one message.
   */
  nameOf(revision: number, watch: RangeWatch): string;
  /** Whether a watch that is behind gets the messages of several revisions in one notice. */
  readonly isBatched: boolean;
  /** Builds the message for the events of one revision. */
  build(events: readonly KvEvent[], revision: number, watch: RangeWatch): Steps<Message>;
}

/**
 * The next thing to tell a client. `events`: the watch now has all revisions up to `revision`.
 * `compacted` and `denied`: the watch cannot go on. `idle`: the wait timed out or was interrupted.
 * `ended`: the session is closed, or the node stops.
 */
export type WatchNotice<Message, Watch> =
  | {
    readonly kind: "events";
    readonly watch: Watch;
    readonly messages: Message[];
    readonly revision: number;
  }
  | { readonly kind: "compacted"; readonly watch: Watch }
  | { readonly kind: "denied"; readonly watch: Watch; readonly denial: ApiError }
  | { readonly kind: "idle" | "ended" };

/**
 * The sorted keys that a revision has changed. Those at the indexes from `from` to before `to` are
 * in the range of a watch.
 */
interface RevisionChangedKeys {
  readonly revision: number;
  readonly keys: readonly Key[];
  readonly from: number;
  readonly to: number;
}

/**
 * The watches of one client's stream. The client pulls one notice at a time. The watches that are
 * up to date get their events in the order of the revisions.
 */
export class MultiWatchSession<Message, Watch extends RangeWatch = RangeWatch> {
  /** The watches by their ids. */
  readonly watches = new Map<RangeWatch["id"], Watch>();
  /**
   * Returns the number of watches as the client sees them. A protocol that groups or splits watches
   * replaces this function.
   */
  countWatches = (): number => this.watches.size;
  readonly #node: WatchDependencies;
  #caller: Caller;
  readonly #format: WatchFormat<Message>;
  /** The watches that are awake, which may have revisions to read. */
  readonly #ready = new WatchQueue<Watch>();
  /** The watches whose permission is still to be checked. */
  #unchecked: Iterator<Watch, undefined> | null = null;
  /** The work units done since the session last paused or waited. */
  #work = 0;
  #wake: (() => void) | null = null;
  #isInterrupted = false;

  constructor(node: WatchDependencies, caller: Caller, format: WatchFormat<Message>) {
    this.#node = node;
    this.#caller = caller;
    this.#format = format;
    node.events.sessions.add(this);
  }

  get caller(): Caller {
    return this.#caller;
  }

  get isClosed(): boolean {
    return !this.#node.events.sessions.has(this);
  }

  /** Whether the session is closed, or the node stops. */
  get isEnded(): boolean {
    return this.#node.events.isStopped || this.isClosed;
  }

  /** Starts a watch. */
  add(watch: Watch): void {
    if (this.isEnded) return;
    this.watches.set(watch.id, watch);
    if (!this.#node.events.maybeSleep(watch)) this.onWoken(watch);
  }

  /** Ends a watch. */
  remove(watch: Watch): void {
    this.watches.delete(watch.id);
    this.#ready.delete(watch);
    this.#node.events.remove(watch);
  }

  /** Ends all watches, in slices. Returns whether the session was open. */
  close(): boolean {
    if (!this.#node.events.sessions.delete(this)) return false;
    this.#resume();
    void runSteps(this.#removeAll(), { scheduler: this.#node.host.scheduler });
    return true;
  }

  /** Lets all watches skip the revisions that they have not read. */
  skip(): void {
    for (const watch of this.#ready.watches()) this.moveTo(watch, this.#node.events.revision + 1);
  }

  /** Sets the next revision of a watch that is awake. */
  moveTo(watch: Watch, next: number): void {
    if (!this.#ready.has(watch)) return;
    watch.next = next;
    if (this.#node.events.maybeSleep(watch)) this.#ready.delete(watch);
    else this.#enqueue(watch);
  }

  /** Returns the revision up to which a watch has had all its events. */
  revisionOf(watch: Watch): number {
    return Math.max(watch.next - 1, this.#ready.has(watch) ? 0 : this.#node.events.wokenRevision);
  }

  /** Makes the pending or the next call of `next` return `idle` instead of waiting. */
  interrupt(): void {
    this.#isInterrupted = true;
    this.#resume();
  }

  /**
   * Schedules a permission check of all watches before the next events. Pass `caller` if the client
   * has authenticated anew.
   */
  recheck(caller = this.#caller): void {
    this.#caller = caller;
    this.#unchecked = this.watches.values();
    this.#resume();
  }

  /** Returns a `denied` notice if the caller may not read the keys of a watch, and else null. */
  denialOf(watch: Watch): WatchNotice<Message, Watch> | null {
    const denial = this.#node.guard.check(this.#caller, [{
      kind: "range",
      mode: "read",
      range: watch,
    }]);
    return denial && { kind: "denied", watch, denial };
  }

  /**
   * Schedules a permission check of all watches if the caller's token is no longer valid.
   * `RevisionFeed` calls it periodically.
   */
  checkToken(): void {
    const { guard } = this.#node;
    if (guard.isEnforced && guard.tokenOf(this.#caller) === undefined) this.recheck();
  }

  /** Queues a watch that has a new revision to read. `RevisionFeed` calls it. */
  onWoken(watch: Watch): void {
    this.#enqueue(watch);
    this.#resume();
  }

  /** Returns the next notice. After `idleMs` without one, it returns `idle`. */
  async next(idleMs?: number): Promise<WatchNotice<Message, Watch>> {
    const { clock } = this.#node.host;
    const timer = idleMs === undefined ? null : clock.setTimer(idleMs, () => this.interrupt());
    let notice: WatchNotice<Message, Watch> | null = null;
    while (notice === null && !this.isEnded) {
      if (this.#work >= WORK_UNITS_PER_STEP) await this.#pause();
      else if (this.#unchecked !== null) notice = this.#checkNext(this.#unchecked);
      else {
        if (this.#ready.size > 0) notice = await this.#read(this.#ready.nextWatch(), Infinity);
        else if (!this.#isInterrupted) await this.#wait();
        if (this.#isInterrupted && this.#unchecked === null) notice ??= { kind: "idle" };
      }
    }
    timer?.cancel();
    if (notice?.kind === "idle") this.#isInterrupted = false;
    return notice ?? { kind: "ended" };
  }

  /** Yields all notices up to the present revision and no later one. Returns that revision. */
  async *catchUp(): AsyncGenerator<WatchNotice<Message, Watch>, number> {
    const { events, host: { scheduler } } = this.#node;
    const { revision } = events;
    events.wakeWatches();
    while (events.wokenRevision < revision) await scheduler.pause();
    for (const watch of this.#ready.watches()) {
      while (this.#ready.has(watch) && watch.next <= revision && !this.isEnded) {
        if (this.#work >= WORK_UNITS_PER_STEP) await this.#pause();
        const notice = await this.#read(watch, revision);
        if (notice !== null) yield notice;
      }
    }
    return revision;
  }

  #enqueue(watch: Watch): void {
    this.#ready.set(watch, { isBehind: this.#isBehind(watch) });
  }

  /** Whether a watch has never been up to date, or needs batches to catch up again. */
  #isBehind({ isCurrent, next }: Watch): boolean {
    return !isCurrent ||
      (this.#format.isBatched && this.#node.events.revision - next > UNBATCHED_LAG_REVISIONS_MAX);
  }

  /**
   * Reads the next events of one watch, up to the revision `through`. It may return null even
   * though the watch has more to read.
   */
  async #read(watch: Watch, through: number): Promise<WatchNotice<Message, Watch> | null> {
    const { events: feed, host: { scheduler } } = this.#node;
    const isBehind = this.#isBehind(watch);
    const isBatch = isBehind && this.#format.isBatched;
    // An up-to-date watch reads only its next revision. Another watch may have events before any
    // later one, and so may a watch that is still to be woken.
    const last = isBehind ? Infinity : Math.min(watch.next, feed.wokenRevision + 1);
    const isEarly = watch.next > Math.min(last, feed.revision);
    const messages: Message[] = [];
    let revision = 0;
    let found: RevisionChangedKeys | "none" | "compacted";
    this.#work += WATCH_VISIT_WORK_UNITS;
    while (typeof (found = this.#seek(watch, through)) === "object" && watch.next <= last) {
      if (messages.length > 0 && !isBatch) break;
      const name = this.#nameOf(watch, found);
      const { result, work } = feed.shared.finished<Message[] | null>(name) ??
        await feed.shared.run(name, this.#build(watch, found));
      this.#work += work;
      // The client may have cancelled the watch meanwhile.
      if (!this.#ready.has(watch)) return null;
      if (result === null) continue;
      messages.push(...result);
      revision = watch.next++;
    }
    if (this.isEnded) return null;
    if (isBatch) revision = watch.next - 1;
    this.moveTo(watch, watch.next);
    if (messages.length > 0) {
      return this.denialOf(watch) ?? { kind: "events", watch, messages, revision };
    }
    if (found === "compacted") return { kind: "compacted", watch };
    // The feed is still waking other watches.
    if (isEarly && this.#ready.has(watch)) await scheduler.pause();
    return null;
  }

  /**
   * Advances a watch to the next revision that has changed its range, and returns those changes.
   * Returns "none" if there are none, or if the work limit of one notice is reached first.
   */
  #seek(watch: Watch, throughMax: number): RevisionChangedKeys | "none" | "compacted" {
    const feed = this.#node.events;
    const through = Math.min(throughMax, feed.revision);
    while (watch.next <= through && this.#work < BATCH_WORK_UNITS_MAX) {
      const { next: revision } = watch;
      const mayRead = watch.isCurrent || revision > feed.compactRevision;
      const keys = mayRead ? feed.history.keysAt(revision) : null;
      if (keys === null) return "compacted";
      const from = countKeysBefore(keys, watch.start);
      const to = countKeysBefore(keys, watch.end);
      this.#work += Math.min(keys.length, WATCH_VISIT_WORK_UNITS) + 1;
      if (from < to) return { revision, keys, from, to };
      const { next, work } = feed.changes.skip(watch, { from: revision + 1, through });
      watch.next = next;
      this.#work += work;
    }
    return "none";
  }

  /**
   * Returns the cache key of a watch's message for one revision. Watches with the same key share
   * the message.
   */
  #nameOf(watch: Watch, { revision, from, to }: RevisionChangedKeys): string {
    const { kinds, previous } = watch;
    const only = kinds.length === 1 ? kinds[0] : kinds.length;
    return `${this.#format.nameOf(revision, watch)} ${revision} ${from} ${to} ${only} ${previous}`;
  }

  /**
   * Builds a watch's message for one revision. Returns an empty list if the watch wants none of the
   * events, and null if the history no longer has them.
   */
  *#build(
    watch: Watch,
    { revision, keys, from, to }: RevisionChangedKeys,
  ): WaitingSteps<Message[] | null> {
    const query = { revision, previous: watch.previous, keys: keys.slice(from, to) };
    const events: KvEvent[] = [];
    let leftCount = query.keys.length;
    for (const event of this.#node.events.history.events(query)) {
      if (event instanceof Promise) {
        yield event;
        continue;
      }
      leftCount--;
      if (watch.kinds.includes(event.kind)) events.push(event);
      const valueBytes = event.kind === "put" ? event.record.value.length : 0;
      yield EVENT_WORK_UNITS + workUnitsForBytes(valueBytes + (event.before?.value.length ?? 0));
    }
    if (leftCount > 0) return null;
    return events.length === 0 ? [] : [yield* this.#format.build(events, revision, watch)];
  }

  #checkNext(unchecked: Iterator<Watch, undefined>): WatchNotice<Message, Watch> | null {
    const { value: watch } = unchecked.next();
    this.#work += EVENT_WORK_UNITS;
    if (watch === undefined) this.#unchecked = null;
    return watch === undefined ? null : this.denialOf(watch);
  }

  *#removeAll(): Steps<void> {
    for (const watch of this.watches.values()) {
      this.remove(watch);
      yield EVENT_WORK_UNITS;
    }
  }

  #wait(): Promise<void> {
    this.#work = 0;
    return new Promise((resolve) => this.#wake = resolve);
  }

  #resume(): void {
    if (this.#wake !== null) this.#node.events.resume(this.#wake);
    this.#wake = null;
  }

  async #pause(): Promise<void> {
    this.#work = 0;
    if (this.#node.host.scheduler.isSpent) await this.#node.host.scheduler.pause();
  }
}

/**
 * The work units for visiting a watch (`WATCH_VISIT_WORK_UNITS`), and for reading an event or checking or
 * ending a watch (`EVENT_WORK_UNITS`).
 */
const WATCH_VISIT_WORK_UNITS = 16;
const EVENT_WORK_UNITS = 4;
/** The work units after which no further revision is added to a notice. */
const BATCH_WORK_UNITS_MAX = 4 * WORK_UNITS_PER_STEP;
/**
 * If its format is batched, a watch that was up to date gets its events in batches once it is more
 * than this many revisions behind.
 */
const UNBATCHED_LAG_REVISIONS_MAX = 1_024;
