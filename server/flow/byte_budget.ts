// Bounds the memory of the large requests that a node works on. ../config/memory_limits.ts derives
// the size of this budget, the allowance, from the node's memory. The other thresholds follow from
// it:
//
// - Half of it is in use: the node delays reading requests above 64 KiB, for at most
//   `--request-ms-max`, or 10 s in a mounted app. A request's own timeout starts once it is read.
// - All of it is in use: bodies and WebSocket frames above 16 KiB that have arrived wait. After 10
//   s, or if those that wait fill a second budget, the node refuses one as `overloaded` or closes
//   its WebSocket.
// - The waiting writes of one priority class take three quarters of it, or 64 MiB: the node refuses
//   further writes of that class as `overloaded` (write_queue.ts).
// - Unread WebSocket responses take all of it: the node delays the reads of each socket that has 1
//   MiB unread (../websocket/).
// - Unfinished requests and unread HTTP responses take three budgets, or 256 MiB: the node
//   disconnects the slowest clients (../listener/connection.ts).
// - One HTTP/2 connection holds 1/16 of that last limit: the node takes 256 bytes of each new
//   request, and the rest waits at the client. At half of the limit it refuses requests with a body
//   (../listener/http2/).

import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import type { Clock, Timer } from "../host/host.ts";
import { ResponseMemoryAllocator } from "./response_windows.ts";
import { Semaphore } from "./semaphore.ts";

/**
 * The longest time that a large request body, already received, waits for memory from the budget.
 * In a mounted app, it also limits the wait for a reservation.
 */
export const BUDGET_WAIT_MS_MAX = 10_000;

/** Memory that is set aside in the byte budget for a large request that is still arriving. */
export interface Reservation {
  /** Resolves when the rest of the request may be read, or the reservation has ended. */
  readonly ready: Promise<void>;
  /** Releases the reserved bytes, or stops waiting for them. Further calls do nothing. */
  readonly end: () => void;
}

/**
 * Limits the memory of the large requests that a node is processing, across all its APIs.
 *
 * @ignore Programs get the subclass in `plain_listener.ts`, which has the system's clock.
 */
export class ByteBudget {
  /** The size of the whole budget. */
  readonly sizeBytes: number;
  /**
   * Limits the memory of large responses. They have a separate allowance of the same size, so that
   * no request waits for a client that reads slowly.
   */
  readonly responses: ResponseMemoryAllocator;
  readonly #clock: Clock;
  readonly #bytes: Semaphore;
  /** The functions that grant the waiting reservations, oldest first. */
  readonly #waiting = new Set<() => void>();
  /** The total size of the received requests that are waiting in `acquire`. */
  #queuedBytes = 0;

  /** Creates a budget of `sizeBytes`, all of it free. */
  constructor(sizeBytes: number, clock: Clock) {
    this.#clock = clock;
    this.sizeBytes = sizeBytes;
    this.#bytes = new Semaphore(sizeBytes);
    this.responses = new ResponseMemoryAllocator(sizeBytes, clock);
  }

  /** Whether any request is waiting for a reservation before the rest of it is read. */
  get isCrowded(): boolean {
    return this.#waiting.size > 0;
  }

  /** Charges bytes that are already in memory to the budget, even if that overdraws it. */
  take(sizeBytes: number): void {
    this.#bytes.take(sizeBytes);
  }

  /** Charges bytes to the budget only if that many are free, and returns whether it did. */
  maybeTake(sizeBytes: number): boolean {
    if (sizeBytes > Math.max(0, this.#bytes.free)) return false;
    this.#bytes.take(sizeBytes);
    return true;
  }

  /** Returns bytes to the budget, which may let waiting requests proceed. */
  release(sizeBytes: number): void {
    this.#bytes.release(sizeBytes);
    if (this.#waiting.size > 0) this.#grant();
  }

  /**
   * Reserves `LIMITS.requestBytesMax` for a request of any size, as soon as half of the budget is
   * free. The other half is left for work that cannot wait. A reservation expires after a second,
   * so that a slow client does not keep others waiting.
   */
  reserve(): Reservation {
    const { promise: ready, resolve } = Promise.withResolvers<void>();
    let lapse: Timer | null = null;
    const grant = () => {
      this.take(LIMITS.requestBytesMax);
      lapse = this.#clock.setTimer(RESERVATION_EXPIRY_MS, end);
      resolve();
    };
    const end = () => {
      if (this.#waiting.delete(grant)) resolve();
      if (lapse === null) return;
      lapse.cancel();
      lapse = null;
      this.release(LIMITS.requestBytesMax);
    };
    this.#waiting.add(grant);
    this.#grant();
    return { ready, end };
  }

  /**
   * Charges bytes to the budget, in the order of the calls. If too few are free, it waits for up to
   * {@linkcode BUDGET_WAIT_MS_MAX}.
   *
   * @throws {ApiError} `overloaded`
   */
  async acquire(sizeBytes: number): Promise<void> {
    if (sizeBytes === 0) return;
    const isTaken = this.#queuedBytes === 0 && this.maybeTake(sizeBytes);
    if (!isTaken && !await this.#takeWhenFree(sizeBytes)) {
      throw new ApiError("overloaded", "The node is processing too many large requests.");
    }
  }

  /**
   * Acquires bytes, and holds them while `work` runs.
   *
   * @throws {ApiError} `overloaded`, without running it
   */
  async hold<T>(sizeBytes: number, work: () => Promise<T>): Promise<T> {
    await this.acquire(sizeBytes);
    try {
      return await work();
    } finally {
      this.release(sizeBytes);
    }
  }

  /**
   * Waits until the bytes are free, and returns whether it got them in time. Fails at once if the
   * waiting requests would exceed the size of the whole budget.
   */
  async #takeWhenFree(sizeBytes: number): Promise<boolean> {
    if (this.#queuedBytes + sizeBytes > this.sizeBytes) return false;
    this.#queuedBytes += sizeBytes;
    const limit = { clock: this.#clock, waitMsMax: BUDGET_WAIT_MS_MAX };
    const isTaken = await this.#bytes.acquireWithin(sizeBytes, limit);
    this.#queuedBytes -= sizeBytes;
    return isTaken;
  }

  #grant(): void {
    for (const grant of this.#waiting) {
      if (this.#bytes.free < this.sizeBytes / 2) return;
      this.#waiting.delete(grant);
      grant();
    }
  }
}

const RESERVATION_EXPIRY_MS = 1_000;
