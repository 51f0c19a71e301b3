// Long reads of keys and of their history, in slices between which the node does its other work.

import { ApiError, CompactedFailure } from "@raftkv/core/api";
import type {
  Key,
  KeyRange,
  KvEvent,
  KvReader,
  KvRecord,
  KvView,
  RangeRequest,
  WatchSource,
} from "@raftkv/core/kv";
import type { Host } from "../../host/host.ts";

const EVENTS_PER_PAGE = 256;
const PAGE_BYTES = 131_072;

/**
 * One long read of the store, which pauses regularly. Its methods fail with `timeout` once its
 * deadline has passed.
 */
export class Scan {
  /** An immutable view of the store as of the start of the scan. */
  readonly view: KvView;
  readonly #host: Host;
  readonly #history: WatchSource;
  readonly #deadlineMs: number;

  constructor(
    reader: KvReader,
    { host, events }: { readonly host: Host; readonly events: WatchSource },
    { timeoutMs }: { readonly timeoutMs: number },
  ) {
    this.view = reader.view();
    this.#host = host;
    this.#history = events;
    this.#deadlineMs = host.clock.nowMs() + timeoutMs;
  }

  /** Yields all records of a range, at most `limit` at a time. */
  async *pages(range: Omit<RangeRequest, "bytesMax">): AsyncGenerator<readonly KvRecord[]> {
    for (let after: Key | null | undefined = range.after; after !== null;) {
      await this.maybePause();
      const position = after === undefined ? {} : { after };
      const page = this.view.range({ ...range, ...position, bytesMax: PAGE_BYTES });
      yield page.records;
      after = page.next;
    }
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
      for (const event of Iterator.from(this.#history.eventsAt(revision, isWanted))) {
        if (events.push(event) % EVENTS_PER_PAGE !== 0) continue;
        await this.maybePause();
        this.#requireKept(revision);
      }
      if (events.length > 0) yield { revision, events };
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
