// Decides when the requests of one HTTP/2 connection reach their handlers.
//
// They wait in one queue, with only their headers decoded. While the connection has free handlers,
// it asks the node's admission control to admit the next batch. Health probes and lease renewals
// have a queue and a few handlers of their own.

import {
  HTTP2_EXTRA_URGENT_REQUESTS_MAX,
  HTTP2_IN_FLIGHT_PER_CONNECTION_MAX,
  REQUEST_COST,
  REQUESTS_PER_ADMISSION_BATCH,
} from "../../flow/limits.ts";
import type { ConnectionOptions } from "../connection.ts";
import { isLeasePath, isUrgentPath } from "../urgent_paths.ts";
import type { Http2Stream } from "./stream.ts";

/** The requests of one priority class. */
interface PriorityClassQueue {
  /** The time of arrival of each waiting request. */
  readonly waiting: Map<Http2Stream, number>;
  /** Since when the queue has been continuously non-empty. */
  sinceMs: number;
  /**
   * How many more handlers may run. A handler counts until the stream's `respond` resolves, even if
   * the client has reset the stream.
   */
  freeHandlers: number;
  isAwaitingAdmission: boolean;
}

/** Starts the handlers of one connection, a bounded number at a time. */
export class RequestQueue {
  readonly #options: Pick<ConnectionOptions, "host" | "admit">;
  readonly #usual = createPriorityClassQueue(HTTP2_IN_FLIGHT_PER_CONNECTION_MAX);
  readonly #urgent = createPriorityClassQueue(HTTP2_EXTRA_URGENT_REQUESTS_MAX);
  /**
   * The lease requests, such as grants and revocations, that have not started yet. While there are
   * any, no renewal or health probe may skip the queue.
   */
  readonly #waitingLeaseRequests = new Set<Http2Stream>();
  /** The arrival time that all requests since the last `dispatch` share; null if there are none. */
  #arrivalMs: number | null = null;

  constructor(options: Pick<ConnectionOptions, "host" | "admit">) {
    this.#options = options;
  }

  /** Takes a new request. The next `dispatch` may start it. */
  add(stream: Http2Stream): void {
    const nowMs = this.#arrivalMs ??= this.#options.host.clock.nowMs();
    if (isUrgentPath(stream.path)) stream.overtakes = this.#waitingLeaseRequests.size === 0;
    else if (isLeasePath(stream.path)) this.#waitingLeaseRequests.add(stream);
    const queue = stream.overtakes ? this.#urgent : this.#usual;
    if (queue.waiting.size === 0) queue.sinceMs = nowMs;
    queue.waiting.set(stream, nowMs);
  }

  /** Forgets a request whose stream is closed. */
  delete(stream: Http2Stream): void {
    this.#usual.waiting.delete(stream);
    this.#urgent.waiting.delete(stream);
    this.#waitingLeaseRequests.delete(stream);
  }

  /** Forgets all waiting requests. */
  clear(): void {
    this.#usual.waiting.clear();
    this.#urgent.waiting.clear();
  }

  /** Starts the handlers of the waiting requests, now or once they are admitted. */
  dispatch(): void {
    // One probe or renewal starts at once, since the socket read that brought it was already
    // admitted. If it asked for admission again, it would wait behind all new watches.
    const urgent = this.#urgent;
    if (!urgent.isAwaitingAdmission && countRequestsToStart(urgent) > 0) this.#start(urgent, 1);
    this.#serve(urgent);
    this.#serve(this.#usual);
    this.#arrivalMs = null;
  }

  #serve(queue: PriorityClassQueue): void {
    for (let count; !queue.isAwaitingAdmission && (count = countRequestsToStart(queue)) > 0;) {
      const admission = this.#options.admit(count * REQUEST_COST);
      if (admission === null) this.#start(queue, count);
      else void this.#startWhenAdmitted(queue, count, admission);
    }
  }

  async #startWhenAdmitted(
    queue: PriorityClassQueue,
    count: number,
    admission: Promise<void>,
  ): Promise<void> {
    queue.isAwaitingAdmission = true;
    await admission;
    queue.isAwaitingAdmission = false;
    this.#start(queue, count);
    this.#serve(queue);
  }

  /** Starts at most the `count` requests that were admitted. */
  #start(queue: PriorityClassQueue, count: number): void {
    const nowMs = this.#arrivalMs ?? this.#options.host.clock.nowMs();
    const onResponded = () => {
      queue.freeHandlers++;
      this.#serve(queue);
    };
    for (const [stream, arrivalMs] of queue.waiting) {
      if (count-- === 0) return;
      this.delete(stream);
      queue.freeHandlers--;
      stream.respond({ waitedMs: nowMs - arrivalMs, standingMs: nowMs - queue.sinceMs })
        .then(onResponded);
    }
  }
}

function createPriorityClassQueue(freeHandlers: number): PriorityClassQueue {
  return { waiting: new Map(), sinceMs: 0, freeHandlers, isAwaitingAdmission: false };
}

function countRequestsToStart({ waiting, freeHandlers }: PriorityClassQueue): number {
  return Math.min(waiting.size, freeHandlers, REQUESTS_PER_ADMISSION_BATCH);
}
