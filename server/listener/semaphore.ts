/**
 * A counting semaphore.
 *
 * @module
 */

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

  /** Waits for one unit. */
  async acquire(): Promise<void> {
    await this.tryAcquire(1, Infinity);
  }

  /** Waits for units, which are at most all. Returns whether they came in time. */
  tryAcquire(units: number, waitMsMax: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = waitMsMax === Infinity ? undefined : setTimeout(() => {
        this.#waiting.delete(waiter);
        resolve(false);
        this.#admit();
      }, waitMsMax);
      const admit = () => {
        clearTimeout(timer);
        resolve(true);
      };
      const waiter = { units, admit };
      this.#waiting.add(waiter);
      this.#admit();
    });
  }

  /** Gives units back. */
  release(units = 1): void {
    this.#free += units;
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
