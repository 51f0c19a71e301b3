// The watch of a range, for all interfaces. It keeps only its position and reads its events from the
// history, so a slow client costs no more memory than a fast one. While it is up to date it sleeps in the
// feed, and costs nothing.

import type { ApiError } from "@raftkv/core/api";
import type { EventQuery } from "@raftkv/core/internal";
import type { Caller, KvEvent } from "@raftkv/core/kv";
import { runSteps, STEP_WORK, type Steps, workOfBytes } from "../steps.ts";
import type { KvService } from "./kv_service.ts";
import { countBefore } from "./range_index.ts";
import type { RangeWatch } from "./revision_feed.ts";

/** The form in which an interface sends events. */
export interface WatchFormat<Message> {
  /** Names the form of a message. Watches of the same events in the same form share it. */
  nameOf(revision: number, watch: RangeWatch): string;
  /** Whether a notice may have the messages of several revisions. */
  readonly isBatched: boolean;
  /** Builds the message for the events of one revision. */
  build(events: readonly KvEvent[], revision: number, watch: RangeWatch): Steps<Message>;
}

/**
 * The next thing to tell a client. `events`: the watch has had all revisions up to `revision`. `compacted`
 * and `denied`: it cannot go on. `idle`: the wait is over. `ended`: the session is closed, or the node stops.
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

/** The watches of one client's stream. They take turns, and the client pulls one notice at a time. */
export class WatchSession<Message, Watch extends RangeWatch = RangeWatch> {
  /** The watches by their ids. */
  readonly watches = new Map<RangeWatch["id"], Watch>();
  readonly #node: KvService;
  #caller: Caller;
  readonly #format: WatchFormat<Message>;
  /** The watches that are not asleep, and their turns. */
  readonly #ready = new Set<Watch>();
  #turns = this.#ready.values();
  /** The watches whose permission is still to be checked. */
  #unchecked: Iterator<Watch, undefined> | null = null;
  /** The work since the session last waited. */
  #work = 0;
  #wake: (() => void) | null = null;
  #isInterrupted = false;

  constructor(node: KvService, caller: Caller, format: WatchFormat<Message>) {
    this.#node = node;
    this.#caller = caller;
    this.#format = format;
    node.events.sessions.add(this);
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
    for (const watch of this.#ready) watch.next = this.#node.events.revision + 1;
  }

  /** Returns the revision up to which a watch has had all its events. */
  revisionOf(watch: Watch): number {
    return Math.max(watch.next - 1, this.#ready.has(watch) ? 0 : this.#node.events.wokenRevision);
  }

  /** Ends the present or the next wait with `idle`. */
  interrupt(): void {
    this.#isInterrupted = true;
    this.#resume();
  }

  /** Checks the permissions of all watches before the next events. A client may have become another caller. */
  recheck(caller = this.#caller): void {
    this.#caller = caller;
    this.#unchecked = this.watches.values();
    this.#resume();
  }

  /** Gives a watch a turn. The feed calls it. */
  onWoken(watch: Watch): void {
    this.#ready.add(watch);
    this.#resume();
  }

  /** Returns the next notice. After `idleMs` without one, it checks the permissions and returns `idle`. */
  async next(idleMs?: number): Promise<WatchNotice<Message, Watch>> {
    const { clock } = this.#node.host;
    const timer = idleMs === undefined ? null : clock.setTimer(idleMs, () => {
      this.recheck();
      this.interrupt();
    });
    let notice: WatchNotice<Message, Watch> | null = null;
    while (notice === null && !this.isEnded) {
      if (this.#work >= STEP_WORK) await this.#pause();
      else if (this.#unchecked !== null) notice = this.#checkNext(this.#unchecked);
      else {
        if (this.#ready.size > 0) notice = await this.#read(this.#nextTurn(), Infinity);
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
    for (const watch of [...this.#ready]) {
      while (this.#ready.has(watch) && watch.next <= revision && !this.isEnded) {
        if (this.#work >= STEP_WORK) await this.#pause();
        const notice = await this.#read(watch, revision);
        if (notice !== null) yield notice;
      }
    }
    return revision;
  }

  /** Reads some whole revisions up to `through`. There may be no notice, though more follow. */
  async #read(watch: Watch, through: number): Promise<WatchNotice<Message, Watch> | null> {
    const { events: feed, host: { scheduler } } = this.#node;
    const { nameOf, isBatched } = this.#format;
    const messages: Message[] = [];
    this.#work += TURN_WORK;
    while (watch.next <= Math.min(through, feed.revision) && this.#work < BATCH_WORK) {
      const { next: revision, kinds, previous, isCurrent } = watch;
      const all = isCurrent || revision > feed.compactRevision
        ? feed.history.keysAt(revision)
        : null;
      if (all === null && messages.length === 0) return { kind: "compacted", watch };
      if (all === null) break;
      const from = countBefore(all, watch.start);
      const to = countBefore(all, watch.end);
      this.#work += Math.min(all.length, TURN_WORK) + 1;
      if (from < to) {
        const only = kinds.length === 1 ? kinds[0] : kinds.length;
        const name = `${nameOf(revision, watch)} ${revision} ${from} ${to} ${only} ${previous}`;
        const { result, work } = feed.shared.finished<Message[] | null>(name) ??
          await feed.shared.run(
            name,
            this.#build(watch, { revision, previous, keys: all.slice(from, to) }),
          );
        this.#work += work;
        // The client may have cancelled the watch meanwhile.
        if (!this.#ready.has(watch)) return null;
        if (result === null) continue;
        messages.push(...result);
      }
      watch.next++;
      if (messages.length > 0 && !isBatched) break;
    }
    if (this.isEnded) return null;
    const revision = watch.next - 1;
    if (feed.maybeSleep(watch)) this.#ready.delete(watch);
    // The feed is still waking other watches.
    else if (messages.length === 0 && watch.next > feed.revision) await scheduler.pause();
    if (messages.length === 0) return null;
    return this.#denialOf(watch) ?? { kind: "events", watch, messages, revision };
  }

  /** Returns the message of a revision, none if the watch wants no event of it, or null if they are gone. */
  *#build(watch: Watch, query: EventQuery): Steps<Message[] | null> {
    const events: KvEvent[] = [];
    let leftCount = query.keys.length;
    for (const event of this.#node.events.history.events(query)) {
      leftCount--;
      if (watch.kinds.includes(event.kind)) events.push(event);
      const valueBytes = event.kind === "put" ? event.record.value.length : 0;
      yield EVENT_WORK + workOfBytes(valueBytes + (event.before?.value.length ?? 0));
    }
    if (leftCount > 0) return null;
    return events.length === 0 ? [] : [yield* this.#format.build(events, query.revision, watch)];
  }

  #checkNext(unchecked: Iterator<Watch, undefined>): WatchNotice<Message, Watch> | null {
    const { value: watch } = unchecked.next();
    this.#work += EVENT_WORK;
    if (watch === undefined) this.#unchecked = null;
    return watch === undefined ? null : this.#denialOf(watch);
  }

  #denialOf(watch: Watch): WatchNotice<Message, Watch> | null {
    const denial = this.#node.guard.check(this.#caller, [{
      kind: "range",
      mode: "read",
      range: watch,
    }]);
    return denial && { kind: "denied", watch, denial };
  }

  #nextTurn(): Watch {
    return this.#turns.next().value ?? (this.#turns = this.#ready.values()).next().value!;
  }

  *#removeAll(): Steps<void> {
    for (const watch of this.watches.values()) {
      this.remove(watch);
      yield EVENT_WORK;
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

/** The work of a watch's turn, and that of reading an event, or checking or ending a watch. */
const TURN_WORK = 16;
const EVENT_WORK = 4;
/** The work after which a notice takes no further revision. */
const BATCH_WORK = 4 * STEP_WORK;
