// Wakes reads and watches when the store reaches a revision. A write costs only the calls that it wakes, and
// wakes many of them in slices.

import {
  type EventFreeRevisionSpan,
  EventHistory,
  type EventQuery,
  type Key,
  type KvEvent,
  type KvStateMachine,
  type WatchScope,
} from "@raftkv/core/kv";
import { RangeIndex } from "@raftkv/core/range-index";
import type { Host } from "../../host/host.ts";
import { randomlySeededPrng } from "../../host/random.ts";
import type { WatchOwner } from "../../monitor/client_monitor.ts";
import { type RunOptions, runSteps, type Steps, WORK_UNITS_PER_STEP } from "../../steps.ts";
import { ChangeIndex } from "./change_index.ts";
import { SharedComputationCache } from "./shared_work.ts";

/**
 * A watch as the feed sees it: its key range, the kinds of events that it wants, and its position.
 * Each protocol adds its own fields.
 */
export interface RangeWatch extends WatchScope, Pick<EventQuery, "previous"> {
  /** Identifies the watch within its session. */
  readonly id: number | bigint;
  readonly session: { onWoken(watch: RangeWatch): void };
  /**
   * The next revision to read. While the watch sleeps, it has in effect also read all revisions up
   * to the feed's `wokenRevision`.
   */
  next: number;
  /**
   * Whether the watch has ever been up to date. If so, a compaction may leave it a view of the
   * revisions that it still has to read. `EventHistory` limits the number and age of such views.
   */
  isCurrent: boolean;
}

/** Wakes the watches and reads that wait for new revisions of one state machine. */
export class RevisionFeed {
  readonly history: EventHistory;
  /** The index of changed keys that watches share while they catch up. */
  readonly changes: ChangeIndex;
  /** The cache of built messages, which watches of the same events share. */
  readonly shared: SharedComputationCache;
  /**
   * The open watch sessions. The feed calls their `recheck` when the tokens change or the node stops.
   */
  readonly sessions = new Set<WatchOwner & { recheck(): void; checkToken(): void }>();
  /** The last revision for which all affected watches have been woken. */
  wokenRevision: number;
  isStopped = false;
  /** Called when a revision wakes a watch. */
  onWatchWoken: () => void = () => {};
  readonly #machine: KvStateMachine;
  readonly #host: Host;
  /**
   * Caches the results of `quietSpanOf`. It is separate from `shared`, where messages would
   * displace them.
   */
  readonly #quietSpans: SharedComputationCache;
  readonly #reads = new Map<number, Set<() => void>>();
  /**
   * The sleeping watches, by key range. A woken watch stays here until a further revision finds it
   * still awake.
   */
  readonly #index: RangeIndex<RangeWatch>;
  /** The watches that have been up to date, and are not asleep. */
  readonly #awake = new Set<RangeWatch>();
  /** The last revision for which the waiting reads have been woken. */
  #readRevision: number;
  #authGeneration: object;
  /** The calls resumed since the last cycle of the replica. */
  #resumedCount = 0;
  /** The callbacks that the most recently deferred time slice will run; null once it has run. */
  #group: (() => void)[] | null = null;
  #isWaking = false;
  #trimAtMs = 0;
  #tokenCheckAtMs = 0;

  constructor(machine: KvStateMachine, host: Host, builds: Pick<RunOptions, "largeReads"> = {}) {
    this.#machine = machine;
    this.#host = host;
    this.#index = new RangeIndex(randomlySeededPrng(host));
    this.#readRevision = this.wokenRevision = machine.revision;
    this.#authGeneration = machine.auth.generation;
    this.shared = new SharedComputationCache({ scheduler: host.scheduler, ...builds });
    this.#quietSpans = new SharedComputationCache({ scheduler: host.scheduler, ...builds });
    this.history = new EventHistory(machine, () => this.#currentReaders());
    this.changes = new ChangeIndex(this.history);
    machine.onCompacted = () => this.history.onCompacted(host.clock.nowMs());
  }

  /** The number of watches that wait for a change. */
  get waitingCount(): number {
    return this.#index.items().reduce(
      (count, watch) => count + (this.#awake.has(watch) ? 0 : 1),
      0,
    );
  }

  get revision(): number {
    return this.#machine.revision;
  }

  get compactRevision(): number {
    return this.#machine.compactRevision;
  }

  /** Returns the events of a revision for the wanted keys, as `EventHistory.events` does. */
  eventsAt(
    revision: number,
    isWanted: (key: Key) => boolean,
  ): Iterable<KvEvent | Promise<void>> {
    const keys = this.history.keysAt(revision)?.filter(isWanted) ?? [];
    return this.history.events({ revision, keys, previous: "first" });
  }

  /**
   * Returns the span of revisions around the last compaction in which a watch's range has no event.
   * Watches of the same scope share one scan.
   */
  async quietSpanOf(scope: WatchScope): Promise<EventFreeRevisionSpan> {
    const { history, compactRevision } = this;
    const { start, end, kinds } = scope;
    const name = JSON.stringify([history.resumeFloor, compactRevision, start, end, kinds]);
    return (await this.#quietSpans.run(name, history.quietSpanOf(scope))).result;
  }

  /** Resolves when the node has applied a revision or stops, and at the latest after `waitMsMax`. */
  reached(revision: number, { waitMsMax }: { readonly waitMsMax: number }): Promise<void> {
    if (this.isStopped || this.revision >= revision) return Promise.resolve();
    return new Promise((resolve) => {
      const reads = this.#reads.getOrInsertComputed(revision, () => new Set());
      const wake = () => {
        timer.cancel();
        reads.delete(wake);
        if (reads.size === 0) this.#reads.delete(revision);
        this.#resumeInGroup(resolve);
      };
      const timer = this.#host.clock.setTimer(waitMsMax, wake);
      reads.add(wake);
    });
  }

  /**
   * Runs the callback of a waiting call. The first few after each cycle of the replica run at once,
   * and further ones in time slices of the scheduler.
   */
  resume(call: () => void): void {
    if (++this.#resumedCount <= CALLS_RESUMED_AT_ONCE_MAX) call();
    else this.#host.scheduler.defer(call);
  }

  /**
   * Like `resume`, but lets several short callbacks share one time slice, so that their responses
   * to one connection share a socket write.
   */
  #resumeInGroup(call: () => void): void {
    if (this.#group !== null && this.#group.length < CALLS_RESUMED_AT_ONCE_MAX) {
      return void this.#group.push(call);
    }
    const group = this.#group = [call];
    this.resume(() => {
      if (this.#group === group) this.#group = null;
      for (const each of group) each();
    });
  }

  /**
   * Puts a watch to sleep if it has read all revisions, and returns whether it did. No watch falls
   * asleep while waking is more than one revision behind, so the feed catches up however fast the
   * store changes.
   */
  maybeSleep(watch: RangeWatch): boolean {
    if (watch.next <= this.revision) return false;
    this.wakeWatches();
    watch.isCurrent = true;
    if (this.wokenRevision + 1 < this.revision) {
      this.#awake.add(watch);
      return false;
    }
    this.#awake.delete(watch);
    this.#index.add(watch, watch);
    return true;
  }

  /** Forgets a watch. */
  remove(watch: RangeWatch): void {
    this.#awake.delete(watch);
    this.#index.delete(watch);
  }

  /** Begins to wake the watches that new revisions concern. */
  wakeWatches(): void {
    if (this.#isWaking || this.wokenRevision === this.revision) return;
    if (this.#index.size === 0) this.wokenRevision = this.revision;
    else void runSteps(this.#wake(), { scheduler: this.#host.scheduler });
  }

  /**
   * Called after each cycle of the replica's loop. Wakes the reads and watches that new revisions
   * concern, rechecks tokens, and trims the caches.
   */
  onCycle(): void {
    const { revision, compactRevision, auth: { generation } } = this.#machine;
    this.#resumedCount = 0;
    if (this.#readRevision < compactRevision) this.#wakeReadsUpTo(revision);
    while (this.#reads.size > 0 && this.#readRevision < revision) {
      this.#reads.get(++this.#readRevision)?.forEach((wake) => wake());
    }
    this.#readRevision = revision;
    // The generation changes with tokens and roles, and also when a snapshot is installed.
    if (generation !== this.#authGeneration) this.sessions.forEach((session) => session.recheck());
    this.#authGeneration = generation;
    this.wakeWatches();
    const nowMs = this.#host.clock.nowMs();
    this.history.release(nowMs);
    if (nowMs >= this.#tokenCheckAtMs) {
      this.#tokenCheckAtMs = nowMs + TOKEN_EXPIRY_CHECK_MS;
      for (const session of this.sessions) session.checkToken();
    }
    if (nowMs < this.#trimAtMs) return;
    this.#trimAtMs = nowMs + SHARED_CACHE_CLEAR_INTERVAL_MS;
    this.shared.trim(0);
    this.#quietSpans.trim(0);
    this.changes.clear();
  }

  /** Wakes all waiting reads and watches, so that they end. Called when the node stops. */
  stop(): void {
    this.isStopped = true;
    this.#wakeReadsUpTo(Infinity);
    this.history.release(Infinity);
    for (const session of this.sessions) session.recheck();
  }

  *#currentReaders(): Generator<{ readonly next: number }> {
    if (this.#index.size > 0) yield { next: this.wokenRevision + 1 };
    yield* this.#awake;
  }

  #wakeReadsUpTo(revision: number): void {
    for (const [at, reads] of this.#reads) if (at <= revision) reads.forEach((wake) => wake());
    this.#readRevision = revision;
  }

  *#wake(): Steps<void> {
    this.#isWaking = true;
    while (this.#index.size > 0 && this.wokenRevision < this.revision) {
      const revision = this.wokenRevision + 1;
      for (
        const page of this.#index.matching(this.history.keysAt(revision), WATCHES_WOKEN_PER_STEP)
      ) {
        for (const watch of page) this.#wakeWatch(watch, revision);
        yield 1 + WORK_UNITS_PER_STEP * page.length / WATCHES_WOKEN_PER_STEP;
      }
      this.wokenRevision = revision;
    }
    this.wokenRevision = this.revision;
    this.#isWaking = false;
  }

  #wakeWatch(watch: RangeWatch, revision: number): void {
    if (this.#awake.has(watch)) return this.#index.delete(watch);
    if (watch.next > revision) return;
    this.#awake.add(watch);
    watch.next = revision;
    watch.session.onWoken(watch);
    this.onWatchWoken();
  }
}

/** The longest time for which a finished message, or a pass over the history, is shared. */
const SHARED_CACHE_CLEAR_INTERVAL_MS = 5_000;
/** The interval of the check for expired tokens. */
const TOKEN_EXPIRY_CHECK_MS = 500;
const CALLS_RESUMED_AT_ONCE_MAX = 32;
/** The maximum number of watches that are woken in one step. */
const WATCHES_WOKEN_PER_STEP = 256;
