// Decides when the requests of one HTTP/2 connection reach their handlers.
//
// A request first waits for its turn on the node, and then for a free handler of its connection.
// Probes and renewals overtake the others.

import type { ConnectionOptions } from "../connection.ts";
import { isOfLease, isUrgent } from "../urgent_paths.ts";
import { CallStream } from "./call_stream.ts";
import type { Http2Stream } from "./stream.ts";

/** The connection of a queue. */
export interface RequestQueueOptions extends Pick<ConnectionOptions, "host" | "turnOf"> {
  /** Whether a request is still to be answered after its wait for a turn. */
  readonly isWanted: (stream: Http2Stream) => boolean;
}

/** Starts the handlers of one connection, a bounded number at a time. */
export class RequestQueue {
  readonly #options: RequestQueueOptions;
  /** The requests that wait for their handler. */
  readonly #waiting = new Set<Http2Stream>();
  /** The probes and renewals that wait for their handler. */
  readonly #urgent = new Set<Http2Stream>();
  /** The grants and revocations of leases that have not begun. No renewal overtakes them. */
  readonly #ofLeases = new Set<Http2Stream>();
  #awaitingTurn = 0;
  #endRest: () => void = () => {};
  /** Whether the connection has had a probe or a renewal, so that its next one must be read at once. */
  #hasUrgent = false;
  /** The number of handlers at work. One whose client has reset its stream still counts. */
  #handling = 0;
  #isSliceDue = false;

  constructor(options: RequestQueueOptions) {
    this.#options = options;
  }

  /** The number of requests that wait for their turn. One whose client has reset its stream still counts. */
  get awaitingTurn(): number {
    return this.#awaitingTurn;
  }

  /** Whether the connection may rest, because a further request could only wait, too. */
  get mayRest(): boolean {
    return this.#awaitingTurn > 0 && !this.#hasUrgent;
  }

  /**
   * Resolves when no request waits for its turn, or after a moment. The connection's requests gather in
   * its socket meanwhile. To read each by itself would take most of an overloaded node's time.
   */
  rest(): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#options.host.clock.setTimer(REST_MS_MAX, resolve);
      this.#endRest = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  /** Ends the rest early: the connection has ended. */
  endRest(): void {
    this.#endRest();
  }

  /** Takes a new request. Unless it must wait for its turn, the next `dispatch` may start it. */
  add(stream: Http2Stream): void {
    const { path, headers } = stream;
    const wantsPriority = isUrgent(path);
    if (wantsPriority) this.#hasUrgent = true;
    else if (isOfLease(path)) this.#ofLeases.add(stream);
    const overtakes = wantsPriority && this.#ofLeases.size === 0;
    const queue = overtakes ? this.#urgent : this.#waiting;
    const turn = this.#options.turnOf?.({ headers, isUrgent: overtakes }) ?? null;
    if (turn === null) return this.#enqueue(stream, queue);
    this.#awaitingTurn++;
    void turn.then((waitedMs) => {
      if (--this.#awaitingTurn === 0) this.#endRest();
      if (!this.#options.isWanted(stream)) return;
      stream.waitedMs = waitedMs;
      this.#enqueue(stream, queue);
      this.dispatch();
    });
  }

  /** Forgets a request whose stream is closed. */
  delete(stream: Http2Stream): void {
    this.#waiting.delete(stream);
    this.#urgent.delete(stream);
    this.#ofLeases.delete(stream);
  }

  /** Forgets all requests that wait for a handler. */
  clear(): void {
    this.#waiting.clear();
    this.#urgent.clear();
  }

  /** Starts the handlers of the waiting requests: at once, or in slices if they are a burst. */
  dispatch(): void {
    if (this.#urgent.size > 0) this.#startUrgent();
    if (this.#waiting.size > BURST_REQUESTS) this.#dispatchInSlices();
    else this.#startHandlers();
  }

  #enqueue(stream: Http2Stream, queue: Set<Http2Stream>): void {
    // Only a call has a deadline that its client keeps. A request's time begins with its handler.
    if (stream instanceof CallStream && this.#handling + this.#waiting.size >= HANDLERS_MAX) {
      stream.queuedAtMs = this.#options.host.clock.nowMs();
    }
    queue.add(stream);
  }

  /** Lets probes and renewals overtake. They have a few handlers of their own. */
  #startUrgent(): void {
    this.#startFrom(this.#urgent, Math.min(HANDLERS_MAX, this.#handling) + URGENT_HANDLERS_MAX);
  }

  #startHandlers(): void {
    this.#startFrom(this.#waiting, Math.min(HANDLERS_MAX, this.#handling + BURST_REQUESTS));
  }

  #startFrom(queue: Set<Http2Stream>, handlersMax: number): void {
    for (const stream of queue) {
      if (this.#handling >= handlersMax) return;
      queue.delete(stream);
      this.#ofLeases.delete(stream);
      this.#handling++;
      stream.respond().then(this.#onResponded);
    }
  }

  #dispatchInSlices(): void {
    const hasWork = (this.#waiting.size > 0 && this.#handling < HANDLERS_MAX) ||
      (this.#urgent.size > 0 && this.#handling < HANDLERS_MAX + URGENT_HANDLERS_MAX);
    if (!hasWork || this.#isSliceDue) return;
    this.#isSliceDue = true;
    this.#options.host.scheduler.defer(() => {
      this.#isSliceDue = false;
      this.#startUrgent();
      this.#startHandlers();
      this.#dispatchInSlices();
    }, "prompt");
  }

  readonly #onResponded = (): void => {
    this.#handling--;
    // Handlers that end at once would start all the waiting ones in one turn.
    this.#dispatchInSlices();
  };
}

/** Most requests that are handled, or whose response is unsent, at a time. Further ones wait. */
const HANDLERS_MAX = 128;
const URGENT_HANDLERS_MAX = 32;
/** Most handlers that start together. */
const BURST_REQUESTS = 64;
const REST_MS_MAX = 500;
