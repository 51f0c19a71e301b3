// Runs a limited number of calls at a time. Those of one caller get their slots in the order of their arrival.

import { appendCause, type KvError, retryableError } from "../kv_error.ts";
import { FairQueue } from "./fair_queue.ts";
import { onAbort } from "./request_scope.ts";
import type { Timers } from "./timers.ts";

interface LimiterOptions {
  readonly timers: Timers;
  /** The number of calls that run at a time. */
  readonly slots: number;
  /** The time after which a call that still runs gives its slot to the next; never if not given. */
  readonly holdMsMax?: number;
  /** Returns the reason why the running calls are stuck, if known, for the message of a timeout. */
  readonly waitReason?: () => Error | undefined;
}

/** The timeout and abort signal that limit a call's wait for a slot. */
interface WaitOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Identifies one of several callers, which take turns. */
  readonly caller?: object | undefined;
}

/** Returns the error of a call whose time has ended before it could be sent. */
export function earlierCallsTimeoutError(timeoutMs: number, cause: Error | undefined): KvError {
  const why = "Earlier requests are still waiting for responses";
  const error = retryableError("timeout", `Gave up after ${Math.round(timeoutMs)} ms: ${why}`);
  return appendCause(error, cause);
}

/**
 * A semaphore with timeouts. A call's timeout counts from its arrival, and restarts whenever a call
 * before it succeeds. A burst of any size therefore succeeds, and in an outage all calls fail in
 * time.
 */
export class Limiter {
  readonly #options: LimiterOptions;
  #running = 0;
  #successMs = -Infinity;
  /** For each waiting call, the function that gives it a slot. */
  readonly #waiting = new FairQueue<() => void>();

  constructor(options: LimiterOptions) {
    this.#options = options;
  }

  /** Whether no call runs or waits. */
  get isIdle(): boolean {
    return this.#running === 0;
  }

  /**
   * Waits for a free slot, and runs the work with the time that it has left.
   *
   * @throws {KvError} `timeout` if its time ends first
   * @throws The signal's reason
   */
  async run<T>(wait: WaitOptions, work: (timeoutMs: number) => Promise<T>): Promise<T> {
    const { timers, slots, holdMsMax = Infinity, waitReason } = this.#options;
    const isFull = this.#running >= slots;
    if (!isFull) this.#running++;
    const timeoutMs = isFull ? await this.#waitForSlot(wait) : wait.timeoutMs;
    let hasSlot = true;
    const leave = () => {
      if (hasSlot) this.#passOn();
      hasSlot = false;
    };
    const cancel = timers.after(holdMsMax, leave);
    try {
      if (isFull && timeoutMs <= 0) throw earlierCallsTimeoutError(wait.timeoutMs, waitReason?.());
      const result = await work(timeoutMs);
      this.#successMs = timers.nowMs();
      return result;
    } finally {
      cancel();
      leave();
    }
  }

  #waitForSlot({ timeoutMs, signal, caller }: WaitOptions): Promise<number> {
    signal?.throwIfAborted();
    const { timers, waitReason } = this.#options;
    const arrivalMs = timers.nowMs();
    const leftMs = () => Math.max(arrivalMs, this.#successMs) + timeoutMs - timers.nowMs();
    return new Promise((resolve, reject) => {
      const end = (settle: () => void) => {
        this.#waiting.delete(place, caller);
        cancel();
        unlisten?.();
        settle();
      };
      const check = () => {
        if (leftMs() > 0) cancel = timers.after(leftMs(), check);
        else end(() => reject(earlierCallsTimeoutError(timeoutMs, waitReason?.())));
      };
      const admit = () => end(() => resolve(Math.ceil(leftMs())));
      const place = this.#waiting.add(admit, caller);
      const unlisten = signal && onAbort(signal, () => end(() => reject(signal.reason)));
      let cancel = timers.after(timeoutMs, check);
    });
  }

  #passOn(): void {
    const { first } = this.#waiting;
    if (first === undefined) this.#running--;
    else first();
  }
}
