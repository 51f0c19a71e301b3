// The watches of one connection, by the id of the message that requested each. Their messages are pulled
// from a session for as long as the client reads them.

import type { Caller } from "@raftkv/core/kv";
import type { Timer } from "../host/host.ts";
import { bookmarkJson, endJson, eventsMessage, type Watch } from "../operations/watch_message.ts";
import type { KvService } from "../service/kv_service.ts";
import { type WatchFormat, WatchSession } from "../service/range_watch.ts";
import type { RangeWatch } from "../service/revision_feed.ts";
import type { Outgoing } from "./outgoing.ts";

/** The messages for a client, as its watches use them. */
export type WatchSink = Pick<Outgoing, "isCongested" | "drained" | "sendWithOthers">;

interface SocketWatch extends Watch, RangeWatch {
  /** The time of its last message. */
  sentAtMs: number;
}

/** The watches of one connection. */
export class ConnectionWatches {
  readonly #service: KvService;
  readonly #outgoing: WatchSink;
  readonly #session: WatchSession<string, SocketWatch>;
  /** The ids of watches whose first revision the node does not know yet. */
  readonly #starting = new Set<number>();
  #bookmarks: { readonly timer: Timer; readonly atMs: number } | null = null;

  constructor(service: KvService, caller: Caller, outgoing: WatchSink) {
    this.#service = service;
    this.#outgoing = outgoing;
    this.#session = new WatchSession(service, caller, FORMAT);
  }

  get size(): number {
    return this.#session.watches.size + this.#starting.size;
  }

  /** Whether a watch has this id. */
  has(id: number): boolean {
    return this.#session.watches.has(id);
  }

  /** Counts a watch that the client has asked for. */
  expect(id: number): void {
    this.#starting.add(id);
  }

  /** Starts an expected watch, unless the client has cancelled it since. */
  start(id: number, asked: Watch): void {
    if (!this.#starting.delete(id)) return;
    const session = this.#session;
    const sentAtMs = this.#service.host.clock.nowMs();
    session.add({ id, session, sentAtMs, isCurrent: false, ...asked });
    this.#planBookmarks(sentAtMs + asked.bookmarkMs);
  }

  /** Ends a watch. Returns whether there was one. */
  cancel(id: number): boolean {
    const watch = this.#session.watches.get(id);
    if (watch === undefined) return this.#starting.delete(id);
    this.#session.remove(watch);
    return true;
  }

  /** Ends the watches whose keys a caller may not read, before they get further events. */
  recheck(caller: Caller): void {
    this.#session.recheck(caller);
  }

  /** Ends all watches. */
  end(): void {
    this.#session.close();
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
      if (notice.kind === "events") this.#send(notice.watch, notice.messages[0]!);
      else if (notice.kind === "compacted" || notice.kind === "denied") {
        this.#session.remove(notice.watch);
        this.#send(notice.watch, endJson(notice, this.#service.events));
      }
    }
  }

  #send(watch: SocketWatch, json: string): void {
    watch.sentAtMs = this.#service.host.clock.nowMs();
    this.#outgoing.sendWithOthers(`{"watch":${watch.id},${json.slice(1)}`);
  }

  #planBookmarks(dueMs: number): void {
    const { clock, scheduler } = this.#service.host;
    const nowMs = clock.nowMs();
    const atMs = Math.max(dueMs, nowMs + BOOKMARK_EVERY_MS);
    if (atMs >= (this.#bookmarks?.atMs ?? Infinity)) return;
    this.#bookmarks?.timer.cancel();
    const timer = clock.setTimer(atMs - nowMs, () => scheduler.defer(() => this.#sendBookmarks()));
    this.#bookmarks = { timer, atMs };
  }

  /** Sends a bookmark to every watch that has had no message for its `bookmarkMs`. */
  #sendBookmarks(): void {
    this.#bookmarks = null;
    if (this.#session.isEnded) return;
    const { events, host: { clock } } = this.#service;
    const nowMs = clock.nowMs();
    let dueMs = Infinity;
    for (const watch of this.#session.watches.values()) {
      if (watch.sentAtMs + watch.bookmarkMs <= nowMs) {
        const revision = this.#session.revisionOf(watch);
        if (revision > events.revision || this.#outgoing.isCongested) watch.sentAtMs = nowMs;
        else this.#send(watch, bookmarkJson(revision));
      }
      dueMs = Math.min(dueMs, watch.sentAtMs + watch.bookmarkMs);
    }
    this.#planBookmarks(dueMs);
  }
}

const FORMAT: WatchFormat<string> = {
  nameOf: () => "json",
  isBatched: false,
  build: eventsMessage,
};

/** The shortest time between two rounds of bookmarks. */
const BOOKMARK_EVERY_MS = 100;
