// A counting semaphore.

import type { Clock } from "../host/host.ts";

interface Waiter {
  readonly units: number;
  readonly admit: () => void;
}

/** A counting semaphore that grants units in the order of the requests. */
export class Semaphore {
  #free: number;
  readonly #waiting = new Set<Waiter>();

  constructor(unitsMax: number) {
    this.#free = unitsMax;
  }

  /** The units that are free; negative if `take` has taken more than there were. */
  get free(): number {
    return this.#free;
  }

  /** Takes units, even if fewer are left. */
  take(units: number): void {
    this.#free -= units;
  }

  /** Waits until `units` are free, and takes them. `units` must not exceed the semaphore's total. */
  acquire(units = 1): Promise<void> {
    return new Promise((admit) => this.#enqueue({ units, admit }));
  }

  /** Like `acquire`, but gives up after `waitMsMax`. Returns whether it got the units. */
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

  /**
   * Asks for one unit. `ready` resolves when the unit is granted or `end` is called. `end` releases
   * the unit or cancels the wait, and must be called exactly once.
   */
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
