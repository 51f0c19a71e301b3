// The watches of one connection, by the id of the message that requested each. Their messages are pulled
// from a session for as long as the client reads them. Watches of the same events at the same revision form a
// group, which the session reads as one.

import type { Caller } from "@raftkv/core/kv";
import type { Timer } from "../host/host.ts";
import {
  bookmarkJson,
  eventsMessage,
  type Watch,
  watchEndJson,
} from "../operations/watch_message.ts";
import {
  MultiWatchSession,
  type WatchDependencies,
  type WatchFormat,
  type WatchNotice,
} from "../service/watches/range_watch.ts";
import type { RangeWatch } from "../service/watches/revision_feed.ts";
import { WORK_UNITS_PER_STEP, workUnitsForBytes } from "../steps.ts";
import type { OutgoingMessages } from "./outgoing.ts";

/** The part of a connection's `OutgoingMessages` that its watches use to send messages. */
export type WatchSink = Pick<OutgoingMessages, "isCongested" | "drained" | "sendWithOthers">;

interface SocketWatch extends Pick<Watch, "bookmarkMs"> {
  readonly id: number;
  group: SameScopeWatchGroup;
  /**
   * The revision that the watch had already received when it joined its group. It gets only later ones.
   */
  joinRevision: number;
  /** When the watch was last sent a message, for timing its bookmarks. */
  sentAtMs: number;
}

interface SameScopeWatchGroup extends RangeWatch {
  /**
   * A string that encodes the group's key range and event options. Groups with the same string can
   * be merged.
   */
  readonly scope: string;
  readonly watches: Set<SocketWatch>;
}

/** The watches of one connection. */
export class ConnectionWatches {
  readonly #service: WatchDependencies;
  readonly #outgoing: WatchSink;
  readonly #session: MultiWatchSession<string, SameScopeWatchGroup>;
  readonly #watches = new Map<number, SocketWatch>();
  /** For each scope, the group that other watches may join. */
  readonly #open = new Map<string, SameScopeWatchGroup>();
  #groupIdNext = 0;
  /** The group whose current message has not been sent to all of its watches yet. */
  #sending: SameScopeWatchGroup | null = null;
  /** The work units spent on sending since the last pause. */
  #work = 0;
  /** The ids of watches whose first revision the node does not know yet. */
  readonly #starting = new Set<number>();
  #bookmarks: { readonly timer: Timer; readonly atMs: number } | null = null;

  constructor(service: WatchDependencies, caller: Caller, outgoing: WatchSink) {
    this.#service = service;
    this.#outgoing = outgoing;
    this.#session = new MultiWatchSession(service, caller, JSON_WATCH_FORMAT);
    this.#session.countWatches = () => this.size;
  }

  get size(): number {
    return this.#watches.size + this.#starting.size;
  }

  /** Whether a watch has this id. */
  has(id: number): boolean {
    return this.#watches.has(id);
  }

  /**
   * Registers a requested watch whose first revision is not known yet, so that it counts towards
   * the limit and can be cancelled.
   */
  expect(id: number): void {
    this.#starting.add(id);
  }

  /** Starts an expected watch, unless the client has cancelled it since. */
  start(id: number, { bookmarkMs, ...asked }: Watch): void {
    if (!this.#starting.delete(id)) return;
    const group: SameScopeWatchGroup = {
      id: this.#groupIdNext++,
      session: this.#session,
      scope: JSON.stringify([asked.start, asked.end, asked.kinds, asked.previous]),
      watches: new Set(),
      isCurrent: false,
      ...asked,
    };
    const sentAtMs = this.#service.host.clock.nowMs();
    const watch = { id, group, joinRevision: 0, bookmarkMs, sentAtMs };
    group.watches.add(watch);
    this.#watches.set(id, watch);
    this.#session.add(group);
    this.#merge(group);
    this.#planBookmarks(sentAtMs + bookmarkMs);
  }

  /** Ends a watch. Returns whether there was one. */
  cancel(id: number): boolean {
    const watch = this.#watches.get(id);
    if (watch === undefined) return this.#starting.delete(id);
    const { group } = watch;
    this.#watches.delete(id);
    group.watches.delete(watch);
    if (group.watches.size > 0) return true;
    this.#session.remove(group);
    if (this.#open.get(group.scope) === group) this.#open.delete(group.scope);
    return true;
  }

  /** Ends the watches whose keys a caller may not read, before they get further events. */
  recheck(caller: Caller): void {
    this.#session.recheck(caller);
  }

  /** Ends all watches. */
  end(): void {
    this.#session.close();
    this.#watches.clear();
    this.#starting.clear();
    this.#bookmarks?.timer.cancel();
  }

  /** Sends the messages of all watches until they are ended. */
  async run(): Promise<void> {
    while (!this.#session.isEnded) {
      if (this.#outgoing.isCongested) {
        await this.#outgoing.drained();
        continue;
      }
      const notice = await this.#session.next();
      if (notice.kind === "events") await this.#sendEvents(notice);
      else if (notice.kind === "compacted" || notice.kind === "denied") {
        const fields = withoutOpeningBrace(watchEndJson(notice, this.#service.events));
        for (const watch of notice.watch.watches) {
          this.cancel(watch.id);
          this.#send(watch, fields);
        }
      }
    }
  }

  async #sendEvents(
    { watch: group, messages, revision }: WatchNotice<string, SameScopeWatchGroup> & {
      kind: "events";
    },
  ): Promise<void> {
    const { clock, scheduler } = this.#service.host;
    const nowMs = clock.nowMs();
    const fields = withoutOpeningBrace(messages[0]!);
    const work = MESSAGE_WORK_UNITS + workUnitsForBytes(fields.length);
    this.#sending = group;
    for (const watch of group.watches) {
      if (watch.joinRevision >= revision) continue;
      watch.sentAtMs = nowMs;
      this.#send(watch, fields);
      if ((this.#work += work) < WORK_UNITS_PER_STEP) continue;
      this.#work = 0;
      if (this.#outgoing.isCongested && !this.#session.isEnded) await this.#outgoing.drained();
      if (scheduler.isSpent) await scheduler.pause();
      if (this.#session.isEnded) return;
    }
    this.#sending = null;
    this.#merge(group);
  }

  #send({ id }: SocketWatch, fields: string): void {
    this.#outgoing.sendWithOthers(`{"watch":${id},${fields}`);
  }

  /**
   * Merges an up-to-date group into another that has the same scope and is at the same revision, if
   * there is one.
   */
  #merge(group: SameScopeWatchGroup): void {
    const open = this.#open.get(group.scope);
    if (open === group || !group.isCurrent || group.watches.size === 0) return;
    const revision = this.#session.revisionOf(group);
    if (open === undefined || this.#session.revisionOf(open) !== revision) {
      this.#open.set(group.scope, group);
      return;
    }
    for (const watch of group.watches) {
      watch.group = open;
      watch.joinRevision = revision;
      open.watches.add(watch);
    }
    this.#session.remove(group);
  }

  #planBookmarks(dueMs: number): void {
    const { clock, scheduler } = this.#service.host;
    const nowMs = clock.nowMs();
    const atMs = Math.max(dueMs, nowMs + BOOKMARK_ROUND_INTERVAL_MS_MIN);
    if (atMs >= (this.#bookmarks?.atMs ?? Infinity)) return;
    this.#bookmarks?.timer.cancel();
    const timer = clock.setTimer(atMs - nowMs, () => scheduler.defer(() => this.#sendBookmarks()));
    this.#bookmarks = { timer, atMs };
  }

  /**
   * Sends a bookmark to every watch that has had no message for its `bookmarkMs`. It skips a watch
   * that starts in the future or whose group is sending events, and all while the client is
   * congested.
   */
  #sendBookmarks(): void {
    this.#bookmarks = null;
    if (this.#session.isEnded) return;
    const { events, host: { clock } } = this.#service;
    const nowMs = clock.nowMs();
    let dueMs = Infinity;
    for (const watch of this.#watches.values()) {
      if (watch.sentAtMs + watch.bookmarkMs <= nowMs) {
        const revision = this.#session.revisionOf(watch.group);
        const isTold = revision <= events.revision && watch.group !== this.#sending;
        if (isTold && !this.#outgoing.isCongested) {
          this.#send(watch, withoutOpeningBrace(bookmarkJson(revision)));
        }
        watch.sentAtMs = nowMs;
      }
      dueMs = Math.min(dueMs, watch.sentAtMs + watch.bookmarkMs);
    }
    this.#planBookmarks(dueMs);
  }
}

/** Strips the opening brace from the JSON of an object, so that another member can be put in front. */
function withoutOpeningBrace(json: string): string {
  return json.slice(1);
}

const JSON_WATCH_FORMAT: WatchFormat<string> = {
  nameOf: () => "json",
  isBatched: false,
  build: eventsMessage,
};

/** The work units that the scheduler counts for sending a message, besides those for its bytes. */
const MESSAGE_WORK_UNITS = 2;

/** The shortest time between two rounds of bookmarks. */
const BOOKMARK_ROUND_INTERVAL_MS_MIN = 100;
