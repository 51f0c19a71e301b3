// Timers, which tests replace by virtual ones. The transport reads no clock.

/** A source of timers. */
export interface Timers {
  /**
   * Calls `ring` once after `delayMs` milliseconds.
   *
   * @returns A function that cancels the timer. It does nothing after `ring` was called.
   */
  setTimer(delayMs: number, ring: () => void): () => void;

  /**
   * Returns the delay until the next round of work that repeats every `intervalMs`. A host may
   * shift it a little, so that all its periodic work shares one wake-up of the process. Default:
   * `intervalMs`.
   */
  nextRoundMs?(intervalMs: number): number;
}

/** The system's timers. */
export const systemTimers: Timers = {
  setTimer(delayMs, ring) {
    const timer = setTimeout(ring, delayMs);
    return () => clearTimeout(timer);
  },
};
