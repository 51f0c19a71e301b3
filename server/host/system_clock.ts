// The time and the timers of this process.

import type { Clock, Timer } from "./host.ts";

class SystemTimer implements Timer {
  readonly #id: ReturnType<typeof setTimeout>;

  constructor(delayMs: number, ring: () => void) {
    // Round up, because the runtime drops the fraction. A timer that fires early would be set
    // again, and wake the node twice.
    this.#id = setTimeout(ring, Math.max(0, Math.ceil(delayMs)));
  }

  cancel(): void {
    clearTimeout(this.#id);
  }

  keepAlive(isKept: boolean): void {
    if (isKept) Deno.refTimer(this.#id);
    else Deno.unrefTimer(this.#id);
  }
}

/** The clock of this process. */
export const systemClock: Clock = {
  nowMs: () => performance.now(),
  dateMs: () => Date.now(),
  originMs: performance.timeOrigin,
  setTimer: (delayMs, ring) => new SystemTimer(delayMs, ring),
};
