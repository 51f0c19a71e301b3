/**
 * Decides when to log a persistent problem again.
 *
 * @module
 */

const PAUSE_MS_FIRST = 10_000;
const PAUSE_MS_MAX = 3_600_000;

/** If the problem has not occurred for this long, its next occurrence is logged like the first. */
const QUIET_MS_MIN = 300_000;

/**
 * Limits how often one recurring problem is logged. The pause between two log lines doubles from
 * ten seconds up to an hour.
 */
export class LogThrottle {
  #pauseMs = PAUSE_MS_FIRST;
  #dueMs = -Infinity;
  #seenMs = -Infinity;

  /** Records an occurrence at a monotonic time, and returns whether to log it. */
  isDue(nowMs: number): boolean {
    const isFirst = nowMs - this.#seenMs >= QUIET_MS_MIN;
    this.#seenMs = nowMs;
    if (!isFirst && nowMs < this.#dueMs) return false;
    this.#pauseMs = isFirst ? PAUSE_MS_FIRST : Math.min(2 * this.#pauseMs, PAUSE_MS_MAX);
    this.#dueMs = nowMs + this.#pauseMs;
    return true;
  }
}
