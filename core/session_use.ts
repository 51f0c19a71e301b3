/**
 * Decides when a client replaces an idle session by a new one. A write cannot switch sessions once
 * one of its attempts may have been applied, so it must not start in a session that the store may
 * already have dropped.
 *
 * @module
 */

/** The two clocks by which the idle time of a session is measured. */
interface MonotonicAndWallTimeSource {
  /** Returns the monotonic time, which stands still while the machine sleeps. */
  nowMs(): number;
  /** Returns the wall-clock time, which may jump backwards. */
  dateMs(): number;
}

/**
 * The longest idle time after which a session is still reused. It is far below the hour after which
 * a session expires, because newer sessions may evict it sooner.
 */
const REUSABLE_SESSION_IDLE_MS_MAX = 60_000;

/**
 * Tracks when the store last confirmed a session, to tell whether the session is still safe to use.
 */
export class SessionIdleTracker {
  readonly #clock: MonotonicAndWallTimeSource;
  #nowMs = 0;
  #dateMs = 0;

  /** Begins with a session that has just been opened. */
  constructor(clock: MonotonicAndWallTimeSource) {
    this.#clock = clock;
    this.confirm();
  }

  /** Whether the session has been idle for so long that a new write must open another one. */
  get isStale(): boolean {
    return this.#clock.nowMs() - this.#nowMs > REUSABLE_SESSION_IDLE_MS_MAX ||
      this.#clock.dateMs() - this.#dateMs > REUSABLE_SESSION_IDLE_MS_MAX;
  }

  /** Notes that a write of the session has succeeded. */
  confirm(): void {
    this.#nowMs = this.#clock.nowMs();
    this.#dateMs = this.#clock.dateMs();
  }
}
