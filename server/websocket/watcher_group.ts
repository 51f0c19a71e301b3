/**
 * Watchers organized by the keys that they watch, as etcd's watcher groups: equal watches share one
 * message, and watches of other keys cost nothing when a revision is sent.
 *
 * @module
 */

import type { Steps } from "../steps.ts";
import { type KvEvent, WatchCursor } from "@raftkv/core/kv";
import { keyOf, type Watch } from "../operations/watch_message.ts";
import { countBefore, RangeIndex } from "../service/range_index.ts";
import type { Random } from "@raftkv/core";

/** The receiver of a watch's messages. */
export interface WatchSink {
  /** Whether messages should wait, since the client has not read enough. */
  readonly isCongested: boolean;
  /** Receives a message. */
  onMessage(json: string): void;
  /** Receives the last message: the next revision was compacted. */
  onEnd(json: string): void;
}

/** One watch and its position. */
export class Watcher {
  readonly watch: Watch;
  readonly sink: WatchSink;
  /** The position of an unsynced watcher. All synced watchers have the position of the hub. */
  cursor: WatchCursor;
  /** The message that is being written, of the revision before the cursor. */
  writing: { readonly revision: number; readonly slices: Steps<string | null> } | null = null;
  /** When the last message was sent, in milliseconds. */
  sentAtMs = 0;

  constructor(watch: Watch, sink: WatchSink) {
    this.watch = watch;
    this.sink = sink;
    this.cursor = new WatchCursor({ ...watch.range, kinds: watch.kinds }, watch.revision);
  }

  /** The first revision that was not sent to an unsynced watcher. */
  get nextRevision(): number {
    return this.writing?.revision ?? this.cursor.next;
  }

  /** Whether the watcher holds a part of the next revision in memory. */
  get isMidway(): boolean {
    return this.writing !== null || this.cursor.isMidway;
  }

  /** Sets the position to the start of a revision, and frees everything else. */
  goTo(revision: number): void {
    const { range, kinds } = this.watch;
    this.cursor = new WatchCursor({ ...range, kinds }, Math.max(revision, this.watch.revision));
    this.writing = null;
  }
}

/** Watchers of the same keys with the same options. */
export interface EqualWatchers {
  /** Their keys and options as a text. */
  readonly name: string;
  /** The watch of one of them. */
  readonly watch: Watch;
  /** The watchers. */
  readonly members: Set<Watcher>;
}

/** Watchers by the keys that they watch. */
export class WatcherGroup {
  readonly #byName = new Map<string, EqualWatchers>();
  readonly #byWatcher = new Map<Watcher, EqualWatchers>();
  readonly #random: Random;
  #byRange: RangeIndex<EqualWatchers>;

  constructor(random: Random) {
    this.#random = random;
    this.#byRange = new RangeIndex(random);
  }

  /** The number of watchers. */
  get size(): number {
    return this.#byWatcher.size;
  }

  /** Whether a watcher is in the group. */
  has(watcher: Watcher): boolean {
    return this.#byWatcher.has(watcher);
  }

  /** All watchers. */
  watchers(): Iterable<Watcher> {
    return this.#byWatcher.keys();
  }

  /** Yields the watchers of a revision's events, each with the events in their range. */
  *watchersOf(events: readonly KvEvent[]): Generator<[EqualWatchers, readonly KvEvent[]]> {
    const keys = events.map(keyOf);
    for (const equal of this.#byRange.matching(keys)) {
      const { start, end } = equal.watch.range;
      yield [equal, events.slice(countBefore(keys, start), countBefore(keys, end))];
    }
  }

  /** Adds a watcher. */
  add(watcher: Watcher): void {
    const { range: { start, end }, kinds, prevKv } = watcher.watch;
    const name = JSON.stringify([start, end, kinds, prevKv]);
    const equal = this.#byName.get(name) ?? this.#create(name, watcher.watch);
    equal.members.add(watcher);
    this.#byWatcher.set(watcher, equal);
  }

  /** Removes a watcher if it is there. */
  delete(watcher: Watcher): void {
    const equal = this.#byWatcher.get(watcher);
    if (equal === undefined) return;
    this.#byWatcher.delete(watcher);
    equal.members.delete(watcher);
    if (equal.members.size > 0) return;
    this.#byName.delete(equal.name);
    this.#byRange.delete(equal);
  }

  /** Removes all watchers. */
  clear(): void {
    this.#byName.clear();
    this.#byWatcher.clear();
    this.#byRange = new RangeIndex(this.#random);
  }

  #create(name: string, watch: Watch): EqualWatchers {
    const equal: EqualWatchers = { name, watch, members: new Set() };
    this.#byName.set(name, equal);
    this.#byRange.add(equal, watch.range);
    return equal;
  }
}
