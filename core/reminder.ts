// Decides when to log a persistent problem again.

const LOG_INTERVAL_MS_FIRST = 10_000;
const LOG_INTERVAL_MS_MAX = 3_600_000;

/** If the problem has not occurred for this long, its next occurrence is logged like the first. */
const RESET_AFTER_ABSENCE_MS = 300_000;

/**
 * Limits how often one recurring problem is logged. The pause between two log lines doubles from
 * ten seconds up to an hour.
 */
export class LogThrottle {
  #pauseMs = LOG_INTERVAL_MS_FIRST;
  #dueMs = -Infinity;
  #seenMs = -Infinity;

  /** Records an occurrence at a monotonic time, and returns whether to log it. */
  isDue(nowMs: number): boolean {
    const isFirst = nowMs - this.#seenMs >= RESET_AFTER_ABSENCE_MS;
    this.#seenMs = nowMs;
    if (!isFirst && nowMs < this.#dueMs) return false;
    this.#pauseMs = isFirst
      ? LOG_INTERVAL_MS_FIRST
      : Math.min(2 * this.#pauseMs, LOG_INTERVAL_MS_MAX);
    this.#dueMs = nowMs + this.#pauseMs;
    return true;
  }
}
