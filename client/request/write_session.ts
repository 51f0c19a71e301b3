// The way of a write from its call until it may be sent. It waits for two things:
//
// 1. A sequence number of the client's session, in the order of the calls. If the server sees a number
//    again, it responds with the first result instead of applying the write twice.
// 2. The end of the earlier writes to its keys that it could overtake. Those are the ones that have not
//    taken the same link, since a node starts the writes of a link in their order.

import type { Link } from "../connection/link.ts";
import { LinkedList, type ListNode } from "../linked_list.ts";
import type { Touch } from "../wire/operation.ts";
import { CallRecord } from "./call_table.ts";
import { TouchedKeys } from "./touched_keys.ts";

/**
 * How many sequence numbers may be in use, counted from the oldest write without a response. The
 * server keeps only this many responses, so an older write could not be retried safely.
 */
export const SESSION_WINDOW: number = 64;
/**
 * The limit on the total length of concurrent writes, in characters. A longer write is sent alone.
 * More would delay the leader's heartbeats on the connections between the nodes.
 */
export const IN_FLIGHT_WRITE_LENGTH_MAX: number = 4_000_000;

/** A session that the server has opened. */
export interface OpenedSession {
  readonly id: string;
  /** The generation of the client's store in which it was opened. */
  readonly generation: number;
}

interface SessionInUse extends OpenedSession {
  nextSequence: number;
  /** The sequence numbers of the writes in flight, in ascending order. */
  readonly pending: Set<number>;
  /** The total length of the writes in flight, in characters. */
  length: number;
}

/** The record of a write. */
export class WriteRecord extends CallRecord {
  /** The approximate length in characters. */
  length = 0;
  /** Returns the keys whose order the write keeps. */
  touches: (() => readonly Touch[]) | undefined;
  /** Null until the write has a sequence number. */
  session: SessionInUse | null = null;
  sequence = 0;
  /** The link on which it was first sent; null if it was not sent on one, and undefined before it tried. */
  link: Link | null | undefined;
  /** The time after which it no longer waits for what is only desirable, such as a new watch. */
  hurryMs = 0;
  /** Its place among the writes without a sequence number, and later among those with one. */
  place: ListNode<WriteRecord> | undefined;
  /** The writes that wait until this one is sent or has ended. */
  followers: WriteRecord[] | undefined;
  #keys: TouchedKeys | undefined;

  get idempotencyKey(): string {
    return `${this.session!.id}/${this.sequence}`;
  }

  /** The keys, which only a write that could overtake another needs. */
  get keys(): TouchedKeys {
    return this.#keys ??= new TouchedKeys(this.touches?.() ?? []);
  }

  /** Records how the write has left, or that it is held back, and lets its followers check again. */
  settle(link: Link | null): void {
    this.link = link;
    this.followers?.splice(0).forEach((each) => each.wake());
  }
}

interface WriteSessionContext {
  /** Asks the server for a session, within the time of a write. */
  readonly open: (write: WriteRecord) => Promise<OpenedSession>;
  /** Returns the time until which a write should be held back; -Infinity if it need not be. */
  readonly heldUntilMs: (write: WriteRecord) => number;
}

/** Assigns the sequence numbers of one session, which the first write opens, and keeps writes in order. */
export class WriteSession {
  readonly #context: WriteSessionContext;
  #current: SessionInUse | null = null;
  readonly #waiting = new LinkedList<WriteRecord>();
  readonly #numbered = new LinkedList<WriteRecord>();

  constructor(context: WriteSessionContext) {
    this.#context = context;
  }

  /** Whether any write has a sequence number. */
  get hasPending(): boolean {
    return this.#numbered.size > 0;
  }

  /** Queues a write for a sequence number, and assigns that at once if it can. */
  add(write: WriteRecord): void {
    write.hurryMs = write.startedMs + write.timeoutMs / 3;
    write.place = this.#waiting.add(write);
    // A write with a short timeout must not miss it because an earlier one is patient.
    let earlier = write.place.previous;
    for (; earlier && earlier.item.hurryMs > write.hurryMs; earlier = earlier.previous) {
      earlier.item.hurryMs = write.hurryMs;
    }
    this.advance();
  }

  /** Assigns sequence numbers to the first writes, as far as they may go. */
  readonly advance = (): void => {
    for (let write; (write = this.#waiting.first?.item);) {
      const session = this.#current;
      // The first write opens the session, and times its own hold.
      if (session === null || this.#heldUntilMs(write) > -Infinity) return write.wake();
      if (!hasRoom(session, write.length)) return;
      this.#waiting.delete(write.place!);
      write.place = this.#numbered.add(write);
      write.session = session;
      write.sequence = session.nextSequence++;
      session.pending.add(write.sequence);
      session.length += write.length;
      write.wake();
    }
  };

  /**
   * Waits until a queued write has its sequence number, or its time is over. If it fails to open the
   * session, the next write tries within its own time.
   *
   * @throws The error of opening the session, or the caller's reason if the caller aborts the write.
   */
  async awaitSequence(write: WriteRecord): Promise<void> {
    while (write.session === null && write.remainingMs > 0) {
      const isFirst = write.place === this.#waiting.first;
      if (isFirst && this.#current === null) {
        const opened = await this.#context.open(write);
        this.#current = { ...opened, nextSequence: 1, pending: new Set(), length: 0 };
      }
      const heldUntilMs = isFirst ? this.#heldUntilMs(write) : -Infinity;
      if (isFirst) this.advance();
      if (write.session !== null) return;
      const isDue = await write.wait(heldUntilMs > -Infinity ? heldUntilMs : write.deadlineMs);
      write.throwIfAborted();
      if (isDue && heldUntilMs === -Infinity) return;
      if (isDue) write.hurryMs = -Infinity;
    }
  }

  /**
   * Returns the last earlier write that this one would overtake if it left now, on a link or without
   * one. That is also a write that has its number, and has yet to get its turn on the thread.
   */
  blockerOf(write: WriteRecord, link: Link | null): WriteRecord | undefined {
    for (let node = write.place!.previous; node !== undefined; node = node.previous) {
      const earlier = node.item;
      if (link !== null && earlier.link === link) continue;
      if (earlier.link === undefined || write.keys.conflictsWith(earlier.keys)) return earlier;
    }
  }

  /** Removes a write that has ended, or needs a number of another session. */
  delete(write: WriteRecord): void {
    const { session, place } = write;
    (session === null ? this.#waiting : this.#numbered).delete(place!);
    if (session?.pending.delete(write.sequence)) session.length -= write.length;
    write.session = null;
    write.settle(null);
    this.advance();
  }

  /**
   * Makes the next write open a new session, unless there is a newer one than `session`. Writes in
   * flight stay in the old one.
   */
  forget(session: OpenedSession | null = this.#current): void {
    if (session === this.#current) this.#current = null;
  }

  #heldUntilMs(write: WriteRecord): number {
    const untilMs = Math.min(write.hurryMs, this.#context.heldUntilMs(write));
    return untilMs > -Infinity && untilMs > write.startedMs + write.elapsedMs ? untilMs : -Infinity;
  }
}

function hasRoom(session: SessionInUse, length: number): boolean {
  const [oldest = session.nextSequence] = session.pending;
  const fits = session.pending.size === 0 || session.length + length <= IN_FLIGHT_WRITE_LENGTH_MAX;
  return fits && session.nextSequence - oldest < SESSION_WINDOW;
}
