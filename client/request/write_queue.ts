// The way of a write from its call until it may be sent.
//
// It first waits for room in the client's session, in the order of the calls. It takes its sequence number
// when it is sent. If the store sees a number again, it responds with the first result.
//
// Then it must not overtake the earlier writes to its keys. Each of those is one of three kinds:
//
// 1. It has taken the same link. A node starts the writes of a link in their order, so nothing is needed.
// 2. It is under way otherwise. The write names its sequence number, and the node puts the two in order.
// 3. It is not under way, as when it still reads a `Blob`, or it has named a write that has failed since.
//    The write waits for it, and meanwhile gives up its room, so that the writes of other keys go on.

import { SessionIdleTracker } from "@raftkv/core/session-use";
import type { Link } from "../connection/link.ts";
import { LinkedList } from "../linked_list.ts";
import { FairQueue } from "../time/fair_queue.ts";
import { type Timers, wallClockMsOf } from "../time/timers.ts";
import { KeyIndex } from "./touched_keys.ts";
import type { OpenedSession, SessionInUse, WriteRecord } from "./write_record.ts";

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
/** The most writes that are prepared at a time. The reads of more could use up their timeouts. */
export const PREPARING_WRITES_MAX: number = 128;

interface WriteQueueContext {
  readonly timers: Timers;
  /** Asks the server for a session, within the time of a write. */
  readonly open: (write: WriteRecord) => Promise<OpenedSession>;
  /** Returns the time until which a write should be held back; -Infinity if it need not be. */
  readonly heldUntilMs: (write: WriteRecord) => number;
  /** Whether a write may leave its order to the node. Otherwise it waits for earlier ones to end. */
  readonly mayNameEarlier: () => boolean;
  readonly timeoutErrorOf: (write: WriteRecord) => Error;
}

/**
 * Assigns the sequence numbers of one session, which the first write opens, and keeps writes in order.
 * Its methods throw the error of a timeout or the caller's reason when the write must end.
 */
export class WriteQueue {
  /** The number of writes that were added and not deleted. */
  size = 0;
  readonly #context: WriteQueueContext;
  readonly #use: SessionIdleTracker;
  #current: SessionInUse | null = null;
  readonly #urgent = new FairQueue<WriteRecord>();
  /** The writes that wait for room again. They go before new ones, which may wait for them. */
  readonly #returning = new FairQueue<WriteRecord>();
  readonly #new = new FairQueue<WriteRecord>();
  readonly #admitted = new LinkedList<WriteRecord>();
  readonly #keys = new KeyIndex<WriteRecord>();
  #preparing = 0;
  /** The time of the last success among the writes for whose room others wait. */
  #successMs = -Infinity;

  constructor(context: WriteQueueContext) {
    const { timers } = context;
    this.#context = context;
    this.#use = new SessionIdleTracker({
      nowMs: () => timers.nowMs(),
      dateMs: () => wallClockMsOf(timers),
    });
  }

  /** Queues a write for room, and gives it that at once if it can. */
  add(write: WriteRecord): void {
    this.size++;
    if (this.#use.isStale) this.#current = null;
    write.hurryMs = write.startedMs + write.timeoutMs / 3;
    this.#enqueue(write, this.#new);
    // A write with a short timeout must not miss it because an earlier one has a long one.
    let earlier = write.waiting!.place.previous;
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
      const isTooMany = this.#preparing >= PREPARING_WRITES_MAX && write.queueing.prepare;
      if ((isTooMany && write.place === undefined) || !hasRoom(session, write.length)) return;
      this.#leaveQueue(write);
      write.place ??= this.#admitted.add(write);
      write.session = session;
      session.reserved++;
      session.length += write.length;
      write.wake();
    }
  };

  /**
   * Returns undefined if a write may leave now, on a link or without one. Otherwise returns a promise,
   * after which the write must ask again.
   */
  waitOf(write: WriteRecord, link: Link | null): Promise<unknown> | undefined {
    write.throwIfAborted();
    if (write.remainingMs <= 0) throw this.#context.timeoutErrorOf(write);
    if (write.session === null) return this.#awaitRoom(write);
    if (this.isBlocked(write, { link, wake: () => write.wake() })) {
      this.leaveRoom(write);
      // A patient write needs no timer: the earlier one times out first, unless it makes progress.
      return write.queueing.isPatient ? write.wait(Infinity) : this.#sleep(write);
    }
    // With so little time it would probably fail at the node, and stall all writes that name it.
    const isTooLate = write.after !== undefined && write.remainingMs < write.timeoutMs / 10;
    if (isTooLate) throw this.#context.timeoutErrorOf(write);
  }

  /**
   * Whether a write must wait for an earlier one, which then calls `wake`. If not, `write.after` has the
   * earlier ones that it must name.
   */
  isBlocked(write: WriteRecord, { link, wake }: { link: Link | null; wake: () => void }): boolean {
    const blocker = this.#blockerOf(write, link);
    write.isStalled &&= blocker !== undefined;
    if (blocker === undefined) return false;
    // Only a write that is held back for its keys may be overtaken by those of other keys.
    if (blocker.link !== undefined && write.link === undefined) write.settle(null);
    (blocker.followers ??= []).push(() => {
      write.extend(blocker.startedMs);
      wake();
    });
    return true;
  }

  /** Gives up the room of a write until the work that completes it has ended, and returns its result. */
  async prepare<T>(write: WriteRecord, work: Promise<T>): Promise<T> {
    let hasEnded = false;
    const end = () => (hasEnded = true, write.wake());
    work.then(end, end);
    this.#preparing++;
    try {
      this.leaveRoom(write);
      while (!hasEnded) await this.#sleep(write);
      return await work;
    } finally {
      this.#preparing--;
      this.advance();
    }
  }

  /** Notes that a write has succeeded, and gives its room to the next. */
  onSuccess(write: WriteRecord): void {
    const { isPatient, isUrgent } = write.queueing;
    this.#use.confirm();
    if (isPatient) write.startedMs = this.#context.timers.nowMs();
    if (isPatient && !isUrgent) this.#successMs = write.startedMs;
    this.leaveRoom(write);
  }

  /** Takes away the room and the sequence number of a write. It keeps its place in the order. */
  leaveRoom(write: WriteRecord): void {
    const { session } = write;
    if (session === null) return this.advance();
    if (!session.pending.delete(write.sequence)) session.reserved--;
    session.length -= write.length;
    write.session = null;
    write.sequence = 0;
    this.advance();
  }

  /** Removes a write that has ended. If it still has a number, it has failed, and may never arrive. */
  delete(write: WriteRecord): void {
    const { place, session, sequence } = write;
    for (let node = sequence > 0 ? place!.next : undefined; node; node = node.next) {
      if (node.item.session === session && node.item.after?.has(sequence)) {
        node.item.isStalled = true;
      }
    }
    this.size--;
    this.#leaveQueue(write);
    if (place !== undefined) this.#admitted.delete(place);
    if (write.uses !== undefined) this.#keys.delete(write.uses);
    write.settle(null);
    this.leaveRoom(write);
  }

  /** Makes the next write open a new session, unless there is a newer one. Writes in flight stay. */
  forget(session: OpenedSession | null): void {
    if (session === this.#current) this.#current = null;
  }

  get #first(): WriteRecord | undefined {
    return this.#urgent.first ?? this.#returning.first ?? this.#new.first;
  }

  /** If a write fails to open the session, the next one tries within its own time. */
  async #awaitRoom(write: WriteRecord): Promise<void> {
    if (write.waiting === undefined) this.#enqueue(write, this.#returning);
    for (;;) {
      if (write === this.#first) this.advance();
      if (write.session !== null) return;
      const isFirst = write === this.#first;
      const heldUntilMs = isFirst && this.#current ? this.#heldUntilMs(write) : -Infinity;
      if (isFirst && this.#current === null) await this.#open(write);
      else if (heldUntilMs === -Infinity) await this.#sleep(write);
      else if (await write.wait(heldUntilMs)) write.hurryMs = -Infinity;
      write.throwIfAborted();
    }
  }

  async #open(write: WriteRecord): Promise<void> {
    const opened = await this.#context.open(write);
    this.#use.confirm();
    this.#current ??= { ...opened, nextSequence: 1, pending: new Set(), reserved: 0, length: 0 };
  }

  #blockerOf(write: WriteRecord, link: Link | null): WriteRecord | undefined {
    write.after = undefined;
    let node = write.place!.previous;
    // The earlier write has yet to get its turn on the thread, or an embedded store still prepares it.
    if (node !== undefined && node.item.link === undefined) return node.item;
    while (link !== null && node?.item.link === link) node = node.previous;
    if (node === undefined) return undefined;
    this.#indexUpTo(write);
    const mayName = this.#context.mayNameEarlier();
    for (const earlier of this.#keys.conflictsBefore(write.uses!)) {
      if (link !== null && earlier.link === link) continue;
      const { sequence, session, isStalled, queueing: { mustRepeat } } = earlier;
      const isUnderWay = sequence > 0 && session === write.session && !isStalled && !mustRepeat;
      // One busy key leaves half of the window to the others.
      if (!mayName || !isUnderWay || write.after?.size === SESSION_WINDOW / 2) return earlier;
      (write.after ??= new Set()).add(sequence);
    }
  }

  /** Indexes the keys of all writes up to one, in their order. Writes that share a link never need that. */
  #indexUpTo(write: WriteRecord): void {
    const missing = [];
    for (let node = write.place; node && !node.item.uses; node = node.previous) {
      missing.push(node.item);
    }
    for (const each of missing.reverse()) each.uses = this.#keys.add(each, each.queueing.touches());
  }

  #enqueue(write: WriteRecord, usual: FairQueue<WriteRecord>): void {
    const queue = write.queueing.isUrgent ? this.#urgent : usual;
    write.waiting = { queue, place: queue.add(write, write.queueing.caller) };
  }

  #leaveQueue(write: WriteRecord): void {
    write.waiting?.queue.delete(write.waiting.place, write.queueing.caller);
    write.waiting = undefined;
  }

  /** Waits until a write is woken or due. */
  async #sleep(write: WriteRecord): Promise<void> {
    const { deadlineMs, waiting } = write;
    write.throwIfAborted();
    const isDue = await write.wait(deadlineMs);
    write.throwIfAborted();
    if (waiting !== undefined) write.extend(this.#successMs);
    if (isDue && write.deadlineMs === deadlineMs) throw this.#context.timeoutErrorOf(write);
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
