// A counting semaphore.

import type { Clock } from "../host/host.ts";

interface Waiter {
  readonly units: number;
  readonly admit: () => void;
}

/** Hands out a number of units, in the order in which they are asked for. */
export class Semaphore {
  #free: number;
  readonly #waiting = new Set<Waiter>();

  constructor(unitsMax: number) {
    this.#free = unitsMax;
  }

  /** The units that are left; negative after an overdraft. */
  get free(): number {
    return this.#free;
  }

  /** Takes units, even if fewer are left. */
  take(units: number): void {
    this.#free -= units;
  }

  /** Waits for units, which are at most all. */
  acquire(units = 1): Promise<void> {
    return new Promise((admit) => this.#enqueue({ units, admit }));
  }

  /** Waits for units, which are at most all. Returns whether they came in time. */
  acquireWithin(
    units: number,
    { clock, waitMsMax }: { readonly clock: Clock; readonly waitMsMax: number },
  ): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = clock.setTimer(waitMsMax, () => {
        this.#waiting.delete(waiter);
        resolve(false);
        this.#admit();
      });
      const admit = () => {
        timer.cancel();
        resolve(true);
      };
      const waiter = { units, admit };
      this.#enqueue(waiter);
    });
  }

  /** Asks for one unit. `end` gives it back or stops waiting, and must be called once. Either resolves `ready`. */
  reserve(): { readonly ready: Promise<void>; readonly end: () => void } {
    const { promise: ready, resolve: admit } = Promise.withResolvers<void>();
    const waiter = { units: 1, admit };
    this.#enqueue(waiter);
    return { ready, end: () => this.#waiting.delete(waiter) ? admit() : this.release() };
  }

  /** Gives units back. */
  release(units = 1): void {
    this.#free += units;
    if (this.#waiting.size > 0) this.#admit();
  }

  #enqueue(waiter: Waiter): void {
    this.#waiting.add(waiter);
    this.#admit();
  }

  #admit(): void {
    for (const waiter of this.#waiting) {
      if (waiter.units > this.#free) return;
      this.#free -= waiter.units;
      this.#waiting.delete(waiter);
      waiter.admit();
    }
  }
}
