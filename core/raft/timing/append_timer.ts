// Measures the time from an append to its acknowledgement: a round trip, and at least one sync of the
// follower.

import { INDEX_ZERO, type LogIndex } from "../ids.ts";

/** Times one append to a follower at a time. */
export class AppendLatencyMeter {
  /** The last entry that was ever sent. */
  #sentIndex = INDEX_ZERO;
  /** The last entry of the append that is being timed; null if none is. */
  #timedIndex: LogIndex | null = null;
  #sentMs = 0;
  #lastDurationMs = 0;
  /** The longest duration of the timed appends acknowledged since the leader's batch began. */
  #longestMs = 0;

  /** Returns the duration of the last timed append, or the age of the present one if that is more. */
  durationMsAt(nowMs: number): number {
    return Math.max(this.#lastDurationMs, this.#timedIndex === null ? 0 : nowMs - this.#sentMs);
  }

  /**
   * Like `durationMsAt`, but returns at least the longest duration of the timed appends that were
   * acknowledged since the leader's current batch began. An overloaded leader is late to see both
   * its sync and the acknowledgements, and one quick append at the end must not make its disk look
   * slow.
   */
  longestMsAt(nowMs: number): number {
    return Math.max(this.#longestMs, this.durationMsAt(nowMs));
  }

  /** Records that the leader has begun to write a batch to its own disk. */
  onBatchStarted(): void {
    this.#longestMs = 0;
  }

  /**
   * Records that an append was sent. A repeated one is not timed, since the follower may be writing
   * it already.
   */
  onSent(lastIndex: LogIndex, nowMs: number): void {
    if (lastIndex <= this.#sentIndex) return;
    this.#sentIndex = lastIndex;
    if (this.#timedIndex !== null) return;
    this.#timedIndex = lastIndex;
    this.#sentMs = nowMs;
  }

  /** Records an acknowledgement. */
  onAcknowledged(matchIndex: LogIndex, nowMs: number): void {
    if (this.#timedIndex === null || matchIndex < this.#timedIndex) return;
    this.#timedIndex = null;
    this.#lastDurationMs = nowMs - this.#sentMs;
    this.#longestMs = Math.max(this.#longestMs, this.#lastDurationMs);
  }

  /** Returns all fields as plain data. */
  toJSON(): object {
    return {
      sentIndex: this.#sentIndex,
      timedIndex: this.#timedIndex,
      sentMs: this.#sentMs,
      lastDurationMs: this.#lastDurationMs,
      longestMs: this.#longestMs,
    };
  }
}
