/**
 * One watch of etcd's API. It keeps only its position, and reads its events from the store's history, so a
 * slow client costs no more memory than a fast one.
 *
 * @module
 */

import {
  type EtcdReader,
  keyAfter,
  type KvEvent,
  type KvRecord,
  type Steps,
  WatchCursor,
  type WatchScope,
} from "@raftkv/core/kv";
import { type Event, EventType } from "./protocol/messages.ts";
import { keyValueOf } from "./responses.ts";
import type { EtcdStore } from "./store.ts";

/** The keys and events of a watch. */
export interface WatcherOptions extends WatchScope {
  /** The first revision to send. */
  readonly revision: number;
  /** Whether each event has the previous record. */
  readonly prevKv: boolean;
}

/** The revisions and keys that are visited at a time. */
const LOOK_STEPS = 256;

/** A response takes no further revision once it has this many events, or this size. */
const BATCH_EVENTS = 1_000;
const BATCH_BYTES = 524_288;

/** The position of one watch. */
export class Watcher {
  readonly options: WatcherOptions;
  readonly #store: EtcdStore;
  #cursor: WatchCursor;

  constructor(store: EtcdStore, options: WatcherOptions) {
    this.options = options;
    this.#store = store;
    this.#cursor = new WatchCursor(options, options.revision);
  }

  /** The next revision to read. */
  get next(): number {
    return this.#cursor.next;
  }

  /** Whether the events of the next revision are gone. */
  get isCompacted(): boolean {
    return this.next <= this.#store.machine.compactRevision;
  }

  /** Waits for a change of the keys or of the tokens, and skips the revisions before it. */
  async wait(until: { readonly waitMsMax: number; readonly signal: AbortSignal }): Promise<void> {
    const next = await this.#store.service.events.changed(this.options, this.next, until);
    if (next > this.next) this.#cursor = new WatchCursor(this.options, next);
  }

  /** Reads the events of some whole revisions up to `through`. There may be none, though more follow. */
  *read(through: number): Steps<readonly Event[]> {
    const events: Event[] = [];
    for (let bytes = 0; bytes < BATCH_BYTES && events.length < BATCH_EVENTS;) {
      const { machine } = this.#store;
      if (this.next > through || this.isCompacted) break;
      const notice = this.#cursor.take({
        revision: through,
        compactRevision: machine.compactRevision,
        eventsAt: (revision, isWanted) => machine.eventsAt(revision, isWanted),
      }, LOOK_STEPS);
      if (notice?.kind !== "events") {
        yield LOOK_STEPS;
        // The other watches of the stream get their turn.
        break;
      }
      const { revision } = notice;
      // etcd cannot read the records before its compact revision.
      const hasPrevKv = this.options.prevKv && revision > machine.etcdCompactRevision;
      const isCut = hasPrevKv && notice.events.some(({ isBeforeCut }) => isBeforeCut);
      const view = isCut ? this.#store.view() : null;
      for (const each of notice.events) {
        const event = eventOf(each, revision, hasPrevKv ? beforeOf(each, revision, view) : null);
        events.push(event);
        bytes += sizeBytesOf(event);
        yield 1;
      }
    }
    return events;
  }
}

/** Returns about the size of an encoded event. */
export function sizeBytesOf({ kv, prevKv }: Event): number {
  const size = (record: Event["kv"]) => (record?.key?.length ?? 0) + (record?.value?.length ?? 0);
  return size(kv) + size(prevKv) + EVENT_BYTES;
}

const EVENT_BYTES = 32;

function eventOf(event: KvEvent, revision: number, before: KvRecord | null): Event {
  const prevKv = before === null ? undefined : keyValueOf(before);
  return event.kind === "put"
    ? { kv: keyValueOf(event.record), prevKv }
    : { type: EventType.DELETE, kv: { key: event.key, modRevision: revision }, prevKv };
}

/** Returns the whole previous record. The store copies only the first values of a revision. */
function beforeOf(event: KvEvent, revision: number, view: EtcdReader | null): KvRecord | null {
  if (event.isBeforeCut !== true) return event.before;
  const start = event.before!.key;
  const key = { start, end: keyAfter(start), revision: revision - 1 };
  return view!.range({ ...key, limit: 1, bytesMax: Infinity, asViews: true }).records[0]!;
}
