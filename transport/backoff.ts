// The delay before a peer is dialed again.

import { backoffDelayMs, type BackoffLimits } from "@raftkv/core/backoff";

/**
 * Exponential backoff with full jitter: each delay is random, up to a limit that doubles with each
 * failure until it reaches `delayMsMax`. With a fixed delay the nodes of a restarted cluster would
 * dial each other at the same times.
 */
export class Backoff {
  readonly #limits: BackoffLimits;
  readonly #random: () => number;
  #failures = 0;

  /** @param random A source of numbers in [0, 1). */
  constructor(limits: BackoffLimits, random: () => number) {
    this.#limits = limits;
    this.#random = random;
  }

  /** Counts a failure and returns the delay before the next attempt, in milliseconds. */
  nextDelayMs(): number {
    return this.#random() * backoffDelayMs(this.#limits, this.#failures++);
  }

  /** Resets the delay to its shortest range, after a link has been stable. */
  reset(): void {
    this.#failures = 0;
  }
}
