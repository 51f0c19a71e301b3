// Long reads of keys and of their history, in slices between which the node does its other work.

import { ApiError, CompactedFailure } from "@raftkv/core/api";
import {
  type Key,
  keyAfter,
  type KeyRange,
  type KvEvent,
  type KvReader,
  type KvRecord,
  type KvView,
  type ViewRangeRequest,
} from "@raftkv/core/kv";
import type { RevisionFeed } from "../../service/watches/revision_feed.ts";
import type { Host } from "../../host/host.ts";

type EventSource = Pick<RevisionFeed, "compactRevision" | "eventsAt">;

const EVENTS_PER_PAGE = 256;
const PAGE_BYTES = 131_072;

/**
 * One long read of the store, which pauses regularly. Its methods fail with `timeout` once its
 * deadline has passed.
 */
export class Scan implements Disposable {
  /** An immutable view of the store as of the start of the scan. */
  readonly view: KvView;
  readonly #host: Host;
  readonly #history: EventSource;
  readonly #deadlineMs: number;

  constructor(
    reader: KvReader,
    { host, events }: { readonly host: Host; readonly events: EventSource },
    { timeoutMs }: { readonly timeoutMs: number },
  ) {
    this.view = reader.view();
    this.#host = host;
    this.#history = events;
    this.#deadlineMs = host.clock.nowMs() + timeoutMs;
  }

  /** Yields all records of a range, at most `limit` at a time. */
  async *pages(range: Omit<ViewRangeRequest, "bytesMax">): AsyncGenerator<readonly KvRecord[]> {
    for (let after: Key | null | undefined = range.after; after !== null;) {
      const request: ViewRangeRequest = {
        ...range,
        ...after === undefined ? {} : { after },
        bytesMax: PAGE_BYTES,
      };
      const page = await this.#read(() => this.view.range(request));
      yield page.records;
      after = page.next;
    }
  }

  /** Returns the record of a key at a revision, or undefined. */
  async get(
    key: Key,
    options: Pick<ViewRangeRequest, "revision" | "keysOnly">,
  ): Promise<KvRecord | undefined> {
    const one = { ...options, start: key, end: keyAfter(key), limit: 1, bytesMax: Infinity };
    return (await this.#read(() => this.view.range(one))).records[0];
  }

  /** Returns the number of keys in a range, at the revision of the view. */
  count(range: KeyRange): Promise<number> {
    return this.#read(() => this.view.count(range));
  }

  /**
   * Yields the revisions after `from` and up to `to` that changed a key of the range, newest first.
   *
   * @throws {ApiError} `compacted`, if the store discards one of them before the scan reaches it
   */
  async *revisions(
    range: KeyRange,
    { from, to }: { readonly from: number; readonly to: number },
  ): AsyncGenerator<{ readonly revision: number; readonly events: readonly KvEvent[] }> {
    const isWanted = (key: Key) => isKeyInRange(range, key);
    for (let revision = to; revision > from; revision--) {
      await this.maybePause();
      const events: KvEvent[] = [];
      this.#requireKept(revision);
      for (const event of this.#history.eventsAt(revision, isWanted)) {
        if (event instanceof Promise) await event;
        else if (events.push(event) % EVENTS_PER_PAGE !== 0) continue;
        await this.maybePause();
        this.#requireKept(revision);
      }
      if (events.length > 0) yield { revision, events };
    }
  }

  [Symbol.dispose](): void {
    this.view[Symbol.dispose]();
  }

  async #read<Result>(read: () => Result | null): Promise<Result> {
    for (;;) {
      await this.maybePause();
      const result = read();
      if (result !== null) return result;
      await this.view.loading;
    }
  }

  #requireKept(revision: number): void {
    const { compactRevision } = this.#history;
    if (revision <= compactRevision) throw new CompactedFailure(compactRevision);
  }

  /**
   * Pauses if the current time slice is used up, so that the node can do other work. Throws
   * `timeout` after the scan's deadline.
   */
  async maybePause(): Promise<void> {
    const { clock, scheduler } = this.#host;
    if (clock.nowMs() > this.#deadlineMs) {
      const message = "The scan timed out: use a more specific prefix or a longer timeout.";
      throw new ApiError("timeout", message, "not_applied");
    }
    if (scheduler.isSpent) await scheduler.pause();
  }
}

/** Whether a range includes a key. */
export function isKeyInRange({ start, end }: KeyRange, key: Key): boolean {
  return key >= start && (end === null || key < end);
}
