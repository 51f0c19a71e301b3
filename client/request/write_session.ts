// The way of a write from its call until it may be sent. It waits for two things:
//
// 1. Room in the client's session, in the order of the calls. It takes its sequence number when it is
//    sent. If the server sees a number again, it responds with the first result.
// 2. The end of the earlier writes to its keys that it could overtake. Those are the ones that have not
//    taken the same link, since a node starts the writes of a link in their order. Meanwhile it gives
//    up its room, so that a burst on one key does not hold back the writes of others.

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
/** The most writes whose keys a new one is compared with. Further ones wait, whatever their keys. */
export const ADMITTED_WRITES_MAX: number = 1_024;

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
  /** The number of writes that have room, and no sequence number yet. */
  reserved: number;
  /** The total length of the writes that have room, in characters. */
  length: number;
}

/** The record of a write. */
export class WriteRecord extends CallRecord {
  /** The approximate length in characters. */
  length = 0;
  /** Returns the keys whose order the write keeps. */
  touches: (() => readonly Touch[]) | undefined;
  /** Whether it gets room before all other writes, and so has no order with those that wait. */
  isUrgent = false;
  /** If set, it is called when the write is held back, and other writes' successes restart its time. */
  onHeld: (() => void) | undefined;
  /** The session in which the write has room; null while it has none. */
  session: SessionInUse | null = null;
  /** Zero until the write has a sequence number. */
  sequence = 0;
  /** The link on which it was first sent; null if it was not sent on one, and undefined before it tried. */
  link: Link | null | undefined;
  /** The time after which it no longer waits for what is only desirable, such as a new watch. */
  hurryMs = 0;
  /** The queue in which it waits for room, and its place there. */
  queue: LinkedList<WriteRecord> | undefined;
  queuePlace: ListNode<WriteRecord> | undefined;
  /** Its place among the writes that have ever had room. */
  place: ListNode<WriteRecord> | undefined;
  /** The writes that wait until this one is sent or has ended. */
  followers: WriteRecord[] | undefined;
  #keys: TouchedKeys | undefined;

  /** The key of all attempts. Its first use takes the next sequence number. */
  get idempotencyKey(): string {
    const session = this.session!;
    if (this.sequence === 0) {
      session.reserved--;
      session.pending.add(this.sequence = session.nextSequence++);
    }
    return `${session.id}/${this.sequence}`;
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
  /** The writes that wait for room again. They go before new ones, which may wait for them. */
  readonly #returning = new LinkedList<WriteRecord>();
  readonly #urgent = new LinkedList<WriteRecord>();
  readonly #admitted = new LinkedList<WriteRecord>();
  #successMs = -Infinity;

  constructor(context: WriteSessionContext) {
    this.#context = context;
  }

  /** Whether any write may have been sent. */
  get hasPending(): boolean {
    return this.#admitted.size > 0;
  }

  /** Queues a write for room, and gives it that at once if it can. */
  add(write: WriteRecord): void {
    write.hurryMs = write.startedMs + write.timeoutMs / 3;
    this.#enqueue(write, this.#waiting);
    // A write with a short timeout must not miss it because an earlier one is patient.
    let earlier = write.queuePlace!.previous;
    for (; earlier && earlier.item.hurryMs > write.hurryMs; earlier = earlier.previous) {
      earlier.item.hurryMs = write.hurryMs;
    }
    this.advance();
  }

  /** Gives room to the first writes, as far as they may go. */
  readonly advance = (): void => {
    for (let write; (write = this.#first);) {
      const session = this.#current;
      // The first write opens the session, and times its own hold.
      if (session === null || this.#heldUntilMs(write) > -Infinity) return write.wake();
      const isTooMany = write.queue === this.#waiting && this.#admitted.size >= ADMITTED_WRITES_MAX;
      if (isTooMany || !hasRoom(session, write.length)) return;
      this.#leaveQueue(write);
      write.place ??= this.#admitted.add(write);
      write.session = session;
      session.reserved++;
      session.length += write.length;
      write.wake();
    }
  };

  /**
   * Waits until a queued write has room, or its time is over. If it fails to open the session, the
   * next write tries within its own time.
   *
   * @throws The error of opening the session, or the caller's reason if the caller aborts the write.
   */
  async awaitRoom(write: WriteRecord): Promise<void> {
    while (write.session === null && write.remainingMs > 0) {
      const isFirst = write === this.#first;
      if (isFirst && this.#current === null) {
        const opened = await this.#context.open(write);
        this.#current ??= {
          ...opened,
          nextSequence: 1,
          pending: new Set(),
          reserved: 0,
          length: 0,
        };
      }
      const heldUntilMs = isFirst ? this.#heldUntilMs(write) : -Infinity;
      if (isFirst) this.advance();
      if (write.session !== null) return;
      if (heldUntilMs === -Infinity && !await this.#sleep(write)) return;
      if (heldUntilMs > -Infinity && await write.wait(heldUntilMs)) write.hurryMs = -Infinity;
      write.throwIfAborted();
    }
  }

  /**
   * Gives up the room of a write until a promise resolves or, without one, until the write is woken.
   * Then it waits as {@linkcode awaitRoom} does.
   */
  async standAside(write: WriteRecord, until?: Promise<unknown>): Promise<void> {
    this.#leaveRoom(write);
    if (write.link === null) write.onHeld?.();
    if (until !== undefined) await until;
    else if (!await this.#sleep(write)) return;
    write.throwIfAborted();
    this.#enqueue(write, this.#returning);
    this.advance();
    await this.awaitRoom(write);
  }

  /** Notes that a write has succeeded. */
  onSuccess(nowMs: number): void {
    this.#successMs = nowMs;
  }

  /**
   * Returns the last earlier write that this one would overtake if it left now, on a link or without
   * one. That is also a write that has room, and has yet to get its turn on the thread.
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
    this.#leaveQueue(write);
    if (write.place !== undefined) this.#admitted.delete(write.place);
    write.place = undefined;
    write.settle(null);
    this.#leaveRoom(write);
  }

  /**
   * Makes the next write open a new session, unless there is a newer one than `session`. Writes in
   * flight stay in the old one.
   */
  forget(session: OpenedSession | null = this.#current): void {
    if (session === this.#current) this.#current = null;
  }

  get #first(): WriteRecord | undefined {
    return (this.#urgent.first ?? this.#returning.first ?? this.#waiting.first)?.item;
  }

  #enqueue(write: WriteRecord, queue: LinkedList<WriteRecord>): void {
    write.queue = write.isUrgent ? this.#urgent : queue;
    write.queuePlace = write.queue.add(write);
  }

  #leaveQueue(write: WriteRecord): void {
    write.queue?.delete(write.queuePlace!);
    write.queue = undefined;
  }

  #leaveRoom(write: WriteRecord): void {
    const { session } = write;
    if (session !== null) {
      if (!session.pending.delete(write.sequence)) session.reserved--;
      session.length -= write.length;
    }
    write.session = null;
    write.sequence = 0;
    this.advance();
  }

  /** Waits until a write is woken. Resolves to false if its time is over first. */
  async #sleep(write: WriteRecord): Promise<boolean> {
    const { deadlineMs } = write;
    const isDue = await write.wait(deadlineMs);
    if (write.onHeld) write.startedMs = Math.max(write.startedMs, this.#successMs);
    return !isDue || write.deadlineMs > deadlineMs;
  }

  #heldUntilMs(write: WriteRecord): number {
    const untilMs = Math.min(write.hurryMs, this.#context.heldUntilMs(write));
    return untilMs > -Infinity && untilMs > write.startedMs + write.elapsedMs ? untilMs : -Infinity;
  }
}

function hasRoom(session: SessionInUse, length: number): boolean {
  const [oldest = session.nextSequence] = session.pending;
  const fits = session.length === 0 || session.length + length <= IN_FLIGHT_WRITE_LENGTH_MAX;
  return fits && session.nextSequence + session.reserved - oldest < SESSION_WINDOW;
}
