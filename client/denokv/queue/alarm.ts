// The waits of a consumer, and the failures that it waits out.

import { KvError, type Timers } from "@raftkv/client";

/** A wait that ends after a time, or early when the alarm is rung. A signal ends all waits for good. */
export class Alarm {
  readonly #timers: Timers;
  readonly #ended: AbortSignal | undefined;
  #end: (() => void) | undefined;

  constructor(timers: Timers, ended?: AbortSignal) {
    this.#timers = timers;
    this.#ended = ended;
    ended?.addEventListener("abort", () => this.ring(), { once: true });
  }

  /** Waits. Only one caller may wait at a time. */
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

/** The pause after a request has failed in spite of its own retries. */
export const RETRY_MS = 500;

/** Whether a failure ends with the outage that has caused it. */
export function isPassing(error: unknown): boolean {
  return error instanceof KvError && (error.retryable || error.code === "session_expired");
}

/** Whether the store has refused a write because it has reached its quota. */
export function isFull(error: unknown): boolean {
  return error instanceof KvError && error.code === "quota_exceeded";
}
