// The jobs of all listeners in a process, so that a message that may be what kills it can run alone.

import type { Timers } from "@raftkv/client";
import { callWhenAborted } from "./interruptible_sleep.ts";

/**
 * How long a message that must run alone waits for other jobs, and how long they then wait for it. A job
 * that never ends must not stop the queues.
 */
const ALONE_WAIT_MS_MAX = 60_000;

/** The clients of one process share its timers. */
const jobsByTimers = new WeakMap<Timers, ProcessJobs>();

/** Tracks the claims and deliveries that are under way in a process. */
export class ProcessJobs {
  /** Whether a message has the process to itself, so that no listener may claim another. */
  isReserved = false;
  readonly #timers: Timers;
  readonly #jobs = new Set<object>();
  readonly #waiters = new Set<() => void>();

  private constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Returns the jobs of the process that has these timers. */
  static of(timers: Timers): ProcessJobs {
    return jobsByTimers.getOrInsertComputed(timers, () => new ProcessJobs(timers));
  }

  add(job: object): void {
    this.#jobs.add(job);
  }

  delete(job: object): void {
    this.#jobs.delete(job);
    for (const check of this.#waiters) check();
  }

  /** Reserves the process, and makes a claim once its jobs have ended. Resolves when that job has ended too. */
  async runAlone(claim: () => Promise<void>, stopped: AbortSignal): Promise<void> {
    const idle = () => this.#until(() => this.#jobs.size === 0, stopped, ALONE_WAIT_MS_MAX);
    this.isReserved = true;
    try {
      await idle();
      // A job that has outlasted the wait is not waited for again.
      this.#jobs.clear();
      if (!stopped.aborted) await claim();
      await idle();
    } finally {
      this.isReserved = false;
      for (const check of this.#waiters) check();
    }
  }

  /** Resolves when the process is no longer reserved. */
  untilReleased(stopped: AbortSignal): Promise<void> {
    return this.#until(() => !this.isReserved, stopped, Infinity);
  }

  async #until(holds: () => boolean, stopped: AbortSignal, waitMsMax: number): Promise<void> {
    if (holds()) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const check = () => void (holds() && resolve());
    const cancels = [this.#timers.after(waitMsMax, resolve), callWhenAborted(stopped, resolve)];
    this.#waiters.add(check);
    await promise;
    this.#waiters.delete(check);
    for (const cancel of cancels) cancel();
  }
}
