// The interruptible sleep of a queue consumer.

import type { Timers } from "@raftkv/client";
import { onAbort } from "@raftkv/client/kv-connect";

/**
 * An interruptible sleep: `wait` resolves after a delay, or early when `ring` is called. Once the
 * signal is aborted, every wait resolves at once.
 */
export class InterruptibleSleep {
  readonly #timers: Timers;
  readonly #ended: AbortSignal | undefined;
  #end: (() => void) | undefined;

  constructor(timers: Timers, ended?: AbortSignal) {
    this.#timers = timers;
    this.#ended = ended;
    ended?.addEventListener("abort", () => this.ring(), { once: true });
  }

  /** Resolves after the delay, or at the next `ring`. Only one caller may wait at a time. */
  wait(delayMs = Infinity): Promise<void> {
    if (this.#ended?.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const cancel = this.#timers.after(delayMs, () => this.ring());
      this.#end = () => {
        this.#end = undefined;
        cancel();
        resolve();
      };
    });
  }

  /** Ends the current wait, if there is one. */
  ring(): void {
    this.#end?.();
  }
}

/**
 * The pause before a consumer repeats a request that has failed in spite of the client's own retries.
 */
export const CONSUMER_RETRY_PAUSE_MS = 500;

/** Resolves after a delay, or when the signal is aborted. */
export function sleepUnlessAborted(
  timers: Timers,
  signal: AbortSignal | undefined,
  delayMs: number = CONSUMER_RETRY_PAUSE_MS,
): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const cancels = [timers.after(delayMs, resolve), callWhenAborted(signal, resolve)];
  return promise.then(() => cancels.forEach((cancel) => cancel()));
}

/** The longest sleep until a time. A clock may be corrected meanwhile, or the machine suspended. */
export const SLEEP_MS_MAX = 60_000;

/** Calls back once a signal is aborted, unless the returned function is called before. */
export function callWhenAborted(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal?.aborted) callback();
  return signal === undefined ? () => {} : onAbort(signal, callback);
}
