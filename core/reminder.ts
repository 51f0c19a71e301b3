/**
 * Decides when a trouble that lasts is logged again.
 *
 * @module
 */

const PAUSE_MS_FIRST = 10_000;
const PAUSE_MS_MAX = 3_600_000;

/** After this time without the trouble, its next occurrence counts as the first. */
const QUIET_MS_MIN = 300_000;

/** The pauses between the lines about one trouble. They double from ten seconds to an hour. */
export class Reminder {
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
