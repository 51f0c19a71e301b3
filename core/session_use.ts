/**
 * Decides when the owner of a session leaves it. A write cannot move to a new session once an attempt
 * may have been applied, so it must not begin in one that the store may have dropped.
 *
 * @module
 */

/** The clocks of a session's owner. */
export interface SessionClock {
  /** Returns the monotonic time, which stands still while the machine sleeps. */
  nowMs(): number;
  /** Returns the date, which may be set back. */
  dateMs(): number;
}

/** Far below the hour after which a session expires: newer sessions may displace it sooner. */
const PAUSE_MS_MAX = 60_000;

/** The last time at which the store is known to have had a session. */
export class SessionUse {
  readonly #clock: SessionClock;
  #nowMs = 0;
  #dateMs = 0;

  /** Begins with a session that has just been opened. */
  constructor(clock: SessionClock) {
    this.#clock = clock;
    this.confirm();
  }

  /** Whether a new write needs a new session. */
  get isStale(): boolean {
    return this.#clock.nowMs() - this.#nowMs > PAUSE_MS_MAX ||
      this.#clock.dateMs() - this.#dateMs > PAUSE_MS_MAX;
  }

  /** Notes that a write of the session has succeeded. */
  confirm(): void {
    this.#nowMs = this.#clock.nowMs();
    this.#dateMs = this.#clock.dateMs();
  }
}
