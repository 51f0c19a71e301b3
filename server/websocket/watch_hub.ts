/**
 * All WebSocket watches of a node. As in etcd, a watcher is synced or unsynced. Synced watchers have
 * received every revision: the hub reads the next one once and sends it to all of them. An unsynced
 * watcher started in the past, or its client is slow: it reads old revisions by itself until it has
 * caught up. A watcher keeps nothing but its position, so a slow client costs no memory and misses
 * nothing.
 *
 * An event passes these files, in this order:
 *
 * 1. `service/revision_feed.ts` gives the revisions that the state machine has applied.
 * 2. `watch_hub.ts` sends them: `notifyWatchers` to synced watchers, `syncWatchers` to unsynced ones.
 * 3. `core/kv/mvcc/event_history.ts` reads the events of a revision.
 * 4. `watcher_group.ts` finds the watchers of their keys.
 * 5. `operations/watch_message.ts` writes the message.
 * 6. `connection_watches.ts` adds the id of the watch.
 * 7. `outgoing.ts` sends the frame.
 *
 * The watches of all other interfaces are in `service/range_watch.ts`.
 *
 * One revision may change thousands of keys. The hub reads it, and writes its message, in several turns
 * of the event loop, and then sends it as a whole. At most one message for synced watchers and one for
 * unsynced watchers are being written at any time.
 *
 * @module
 */

import type { KvEvent, WatchSource } from "@raftkv/core/kv";
import type { RevisionFeed } from "../service/kv_service.ts";
import { bookmarkAt, compactedAt, eventsMessage } from "../operations/watch_message.ts";
import { type Watcher, WatcherGroup } from "./watcher_group.ts";
import { BUDGET_MS, type Scheduler } from "../scheduler.ts";
import type { Clock, Host, Timer } from "../host/host.ts";
import { seededRandom } from "../host/random.ts";
import { runSteps, STEP_WORK, type Steps } from "../steps.ts";

/** The hub's share of the event loop. */
export interface WatchHubOptions {
  readonly host: Host;
  /**
   * The number of steps between two looks at the clock. A step is one changed key, one receiver of a
   * message, or one KiB that is sent.
   */
  readonly stepsPerLook?: number;
}

/** The watchers of a node. */
export class WatchHub {
  readonly #events: RevisionFeed;
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  readonly #stepsPerLook: number;
  readonly #synced: WatcherGroup;
  readonly #unsynced = new Set<Watcher>();
  /** The next revision for the synced watchers. */
  #next: number;
  /** The work left to send that revision to the synced watchers; null between two revisions. */
  #notifying: Steps<void> | null = null;
  /** The revisions that the synced watchers have received: unsynced watchers read no further. */
  readonly #sent: WatchSource;
  /** The number of unsynced watchers in a row that could not continue. */
  #blocked = 0;
  #isScheduled = false;
  #isStopped = false;
  #wake: { readonly timer: Timer; readonly atMs: number } | null = null;

  constructor(events: RevisionFeed, { host, stepsPerLook = 256 }: WatchHubOptions) {
    this.#events = events;
    this.#clock = host.clock;
    this.#scheduler = host.scheduler;
    this.#synced = new WatcherGroup(seededRandom(host));
    this.#stepsPerLook = stepsPerLook;
    this.#next = events.revision + 1;
    this.#sent = upTo(events, () => this.#next - 1);
    events.history.keepFor(() => this.#synced.size > 0 ? [{ next: this.#next }] : []);
  }

  /** The number of watchers. */
  get size(): number {
    return this.#synced.size + this.#unsynced.size;
  }

  /** Adds a watcher, which is unsynced at first. */
  add(watcher: Watcher): void {
    if (this.#isStopped) return;
    watcher.sentAtMs = this.#clock.nowMs();
    this.#unsynced.add(watcher);
    this.#blocked = 0;
    this.#armTimer(watcher.sentAtMs + watcher.watch.bookmarkMs);
    this.#schedule();
  }

  /** Removes a watcher, which receives no more messages. */
  remove(watcher: Watcher): void {
    this.#unsynced.delete(watcher);
    this.#synced.delete(watcher);
  }

  /** Sends new revisions, if the state machine has applied any. */
  onTurn(): void {
    if (this.#next <= this.#events.revision && this.size > 0) this.#schedule();
  }

  /** Continues with the watchers of a client that has read its messages. */
  onDrained(): void {
    this.#blocked = 0;
    if (this.#unsynced.size > 0) this.#schedule();
  }

  /** Removes all watchers, since the node stops. */
  stop(): void {
    this.#isStopped = true;
    this.#unsynced.clear();
    this.#synced.clear();
    this.#wake?.timer.cancel();
    this.#wake = null;
  }

  #schedule(): void {
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    this.#scheduler.defer(() => {
      this.#isScheduled = false;
      if (this.#isStopped) return;
      const nowMs = this.#clock.nowMs();
      this.#notifyWatchers(nowMs + BUDGET_MS);
      this.#syncWatchers(Math.max(nowMs + BUDGET_MS, this.#clock.nowMs() + SYNC_MS_MIN));
    }, "prompt");
  }

  /** Sends new revisions to the synced watchers until `untilMs`, then gives others a turn. */
  #notifyWatchers(untilMs: number): void {
    while (this.#notifying !== null || this.#next <= this.#events.revision) {
      if (this.#synced.size === 0) {
        this.#notifying = null;
        this.#next = this.#events.revision + 1;
        this.#blocked = 0;
        return;
      }
      // Unsynced watchers that waited for this revision can continue.
      this.#blocked = 0;
      this.#notifying ??= this.#notify(this.#next);
      if (this.#notifying.next().done === true) {
        this.#notifying = null;
        this.#next++;
      }
      if (this.#clock.nowMs() >= untilMs) return this.#schedule();
    }
  }

  /**
   * Brings unsynced watchers up to date, one revision each in turn, until `untilMs` or until none of
   * them can continue. A watcher that has caught up becomes synced.
   */
  #syncWatchers(untilMs: number): void {
    for (const watcher of this.#unsynced) {
      if (this.#blocked >= this.#unsynced.size) return;
      // In the middle of a revision the watcher stays first, for several turns if necessary: so no two
      // watchers hold a revision in memory.
      let continues = this.#syncWatcher(watcher);
      while (watcher.isMidway && this.#clock.nowMs() < untilMs) {
        continues = this.#syncWatcher(watcher);
      }
      if (watcher.isMidway) return this.#schedule();
      // A watcher that has just become synced does not count as blocked: the loop would end early.
      if (continues || !this.#unsynced.has(watcher)) this.#blocked = 0;
      else this.#blocked++;
      // Moves the watcher to the end of the set, which this loop reaches as well.
      if (this.#unsynced.delete(watcher)) this.#unsynced.add(watcher);
      if (this.#clock.nowMs() >= untilMs) return this.#schedule();
    }
  }

  /** Sends one revision to the synced watchers, some steps at a time. */
  *#notify(revision: number): Steps<void> {
    const all = yield* this.#read(revision);
    if (all === null) return this.#unsyncAll();
    let steps = 0;
    const isTimeToLook = (more: number) => {
      steps = steps >= this.#stepsPerLook ? more : steps + more;
      return steps >= this.#stepsPerLook;
    };
    for (const [{ watch, members }, events] of this.#synced.watchersOf(all)) {
      const message = yield* eventsMessage(events, { revision, watch });
      if (isTimeToLook(events.length)) yield STEP_WORK;
      if (message === null) continue;
      const nowMs = this.#clock.nowMs();
      const stepsEach = 1 + Math.floor(message.length / 1_024);
      for (const watcher of members) {
        if (revision < watcher.watch.revision) continue;
        if (watcher.sink.isCongested) {
          this.#synced.delete(watcher);
          watcher.goTo(revision);
          this.#unsynced.add(watcher);
        } else {
          watcher.sentAtMs = nowMs;
          watcher.sink.onMessage(message);
        }
        if (isTimeToLook(stepsEach)) yield STEP_WORK;
      }
    }
  }

  /** Reads the events of a revision, some steps at a time; null if they are gone. */
  *#read(revision: number): Steps<KvEvent[] | null> {
    const { history } = this.#events;
    const events: KvEvent[] = [];
    for (const event of Iterator.from(this.#events.eventsAt(revision, () => true))) {
      if (events.push(event) % this.#stepsPerLook === 0) yield STEP_WORK;
    }
    return history.has(revision) ? events : null;
  }

  /** Makes all watchers unsynced: the next revision was compacted, which each learns by itself. */
  #unsyncAll(): void {
    for (const watcher of this.#synced.watchers()) {
      watcher.goTo(this.#next);
      this.#unsynced.add(watcher);
    }
    this.#synced.clear();
  }

  /**
   * Sends at most one old revision to an unsynced watcher.
   *
   * @returns Whether there are more of them.
   */
  #syncWatcher(watcher: Watcher): boolean {
    const { watch, sink } = watcher;
    if (sink.isCongested) {
      if (watcher.isMidway) watcher.goTo(watcher.nextRevision);
      return false;
    }
    if (watcher.writing === null) {
      const notice = watcher.cursor.take(this.#sent, LOOK_STEPS);
      if (notice?.kind === "compacted") {
        this.#unsynced.delete(watcher);
        sink.onEnd(compactedAt(notice.revision));
        return false;
      }
      if (notice?.kind === "events") {
        const { revision, events } = notice;
        watcher.writing = { revision, slices: eventsMessage(events, { revision, watch }) };
      }
    }
    const written = watcher.writing?.slices.next();
    if (written !== undefined && written.done !== true) return true;
    watcher.writing = null;
    if (written !== undefined && written.value !== null) {
      watcher.sentAtMs = this.#clock.nowMs();
      sink.onMessage(written.value);
    }
    // While a revision is being sent, equal watchers may have received it already.
    const isCurrent = watcher.cursor.next >= this.#next && this.#notifying === null;
    if (isCurrent && this.#unsynced.has(watcher)) {
      this.#synced.add(watcher);
      this.#unsynced.delete(watcher);
    }
    return watcher.cursor.next < this.#next;
  }

  #armTimer(atMs: number): void {
    if (this.#isStopped) return;
    const nowMs = this.#clock.nowMs();
    const dueMs = Math.max(atMs, nowMs + BOOKMARK_EVERY_MS);
    if (this.#wake !== null) {
      if (this.#wake.atMs <= dueMs) return;
      this.#wake.timer.cancel();
    }
    const timer = this.#clock.setTimer(dueMs - nowMs, () => {
      void runSteps(this.#sendBookmarks(), { scheduler: this.#scheduler });
    });
    this.#wake = { timer, atMs: dueMs };
  }

  /** Sends a bookmark to every watcher that has received nothing for its `bookmarkMs`. */
  *#sendBookmarks(): Steps<void> {
    this.#wake = null;
    const nowMs = this.#clock.nowMs();
    let earliestMs = Infinity;
    let looked = 0;
    for (const watcher of [...this.#synced.watchers(), ...this.#unsynced]) {
      if (++looked % LOOK_STEPS === 0) yield STEP_WORK;
      const isSynced = this.#synced.has(watcher);
      if (!isSynced && !this.#unsynced.has(watcher)) continue;
      const { watch: { bookmarkMs, revision }, sink } = watcher;
      if (watcher.sentAtMs + bookmarkMs <= nowMs) {
        watcher.sentAtMs = nowMs;
        const next = isSynced ? Math.max(this.#next, revision) : watcher.nextRevision;
        const message = bookmarkAt(this.#events, next);
        if (message !== null && !sink.isCongested) sink.onMessage(message);
      }
      earliestMs = Math.min(earliestMs, watcher.sentAtMs + bookmarkMs);
    }
    if (earliestMs < Infinity) this.#armTimer(earliestMs);
  }
}

/** A feed that ends at some revision. */
function upTo(events: RevisionFeed, revision: () => number): WatchSource {
  return {
    get revision() {
      return revision();
    },
    get compactRevision() {
      return events.compactRevision;
    },
    eventsAt: (at, isWanted) => events.eventsAt(at, isWanted),
  };
}

/** The time that unsynced watchers get even if synced ones have spent the budget. */
const SYNC_MS_MIN = 1;
/** Old revisions, and keys that they changed, that one unsynced watcher reads in its turn. */
const LOOK_STEPS = 256;
/** The shortest time between two rounds of bookmarks. */
const BOOKMARK_EVERY_MS = 100;
