// Makes the writes of one embedded handle take effect in the order in which they were started.
//
// Writes take different paths through a node. A large one is parsed in slices and may wait for memory, a
// costly one waits in the write queue, and any may wait for a newer cluster version. So a handle sends a
// write only when the replica has taken the one before it, or that one has failed. It does not wait for the
// commit, so writes still share batches and syncs.
//
// A write waits here before it takes a sequence number, since an earlier write may need the last free one.

import type { Timers } from "@raftkv/client";
import type { WriteOrderingHook } from "@raftkv/client/direct";
import type { AddSessionProposalWaiter } from "@raftkv/server";

/** The place of a write in the queue. */
interface QueuePlace {
  previous: QueuePlace | null;
  next: QueuePlace | null;
  /**
   * How many parties keep this place: the request itself, and each of its unfinished calls to the
   * node. It is 0 once the place has been removed from the queue.
   */
  holders: number;
  idempotencyKey: string | null;
  wake: (() => void) | null;
  unlisten: (() => void) | null;
}

/**
 * Queues the writes of one client handle, so that they take effect in order. Only the first write
 * is sent; it leaves the queue when the replica has taken it or it has failed.
 */
export class WriteOrder {
  readonly #whenProposed: AddSessionProposalWaiter;
  readonly #timers: Timers;
  #first: QueuePlace | null = null;
  #last: QueuePlace | null = null;

  constructor(whenProposed: AddSessionProposalWaiter, timers: Timers) {
    this.#whenProposed = whenProposed;
    this.#timers = timers;
  }

  /**
   * The client's `inOrder` option: waits until the write is first in the queue, and then sends it.
   */
  readonly inOrder: WriteOrderingHook = async (scope, send) => {
    const place = this.#enter();
    try {
      // A timer may fire a little early. Without time left, `send` rejects before it has sent anything.
      while (place !== this.#first && scope.remainingMs > 0) {
        const woken = new Promise<void>((resolve) => scope.onAbort = place.wake = resolve);
        const cancel = this.#timers.after(scope.remainingMs, place.wake!);
        await woken;
        cancel();
        scope.signal.throwIfAborted();
      }
      return await send(({ session, sequence, idempotencyKey }) => {
        const leave = () => this.#leave(place);
        place.idempotencyKey = idempotencyKey;
        place.unlisten = this.#whenProposed({ session: Number(session), sequence }, leave);
      });
    } finally {
      this.#release(place);
    }
  };

  /** Whether a request is the first write of the queue. A retry of a proposed write is not. */
  isFirst(idempotencyKey: unknown): boolean {
    return this.#first !== null && this.#first.idempotencyKey === idempotencyKey;
  }

  /**
   * Keeps the place of the first write until its call to the node ends, even if the caller gives up
   * sooner. The node may still propose it until then. Does nothing for any other request.
   */
  holdDuring(idempotencyKey: unknown, call: Promise<unknown>): void {
    if (!this.isFirst(idempotencyKey)) return;
    const place = this.#first!;
    const release = () => this.#release(place);
    place.holders++;
    call.then(release, release);
  }

  #enter(): QueuePlace {
    const place: QueuePlace = {
      previous: this.#last,
      next: null,
      holders: 1,
      idempotencyKey: null,
      wake: null,
      unlisten: null,
    };
    if (this.#last === null) this.#first = place;
    else this.#last.next = place;
    return this.#last = place;
  }

  #release(place: QueuePlace): void {
    if (place.holders > 1) place.holders--;
    else if (place.holders === 1) this.#leave(place);
  }

  #leave(place: QueuePlace): void {
    const { previous, next } = place;
    place.holders = 0;
    place.next = null;
    place.unlisten?.();
    if (next === null) this.#last = previous;
    else next.previous = previous;
    if (previous === null) this.#first = next;
    else previous.next = next;
    if (previous === null) next?.wake?.();
  }
}
