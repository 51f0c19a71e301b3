// The clock of the model store (`model_store.ts`). It derives two times from the entries of the
// log, and reads no real clock:
//
// - Log time decides when leases expire. It advances by the difference between the timestamps of
//   consecutive entries of one term. It never goes back, and it stands still across a change of
//   term, because the clocks of two leaders may disagree.
// - The date decides when tokens expire, and appears in the audit. It is the timestamp of the last
//   entry, unless that is too far from the quorum's date. The quorum's date comes from the last
//   `set_time` command, and advances with log time.

/**
 * A leader's timestamp is used as the store's date if it differs by at most this much from the date
 * that a quorum's clocks gave (see `set`).
 */
const LEADER_DATE_TOLERANCE_MS = 3_000;

/**
 * The model store's two times as of the last entry: log time for leases, and the date for tokens.
 */
export class ModelClock {
  /**
   * The time by which leases expire, in milliseconds. It starts at the timestamp of the first
   * entry, and advances with the timestamps of later entries.
   */
  nowMs = 0;
  #last = { term: 0, timeMs: 0 };
  /** The date according to the clocks of a quorum; null until the first call of `set`. */
  #quorumMs: number | null = null;

  /** Whether a `set_time` command has supplied the date according to the clocks of a quorum. */
  get isSet(): boolean {
    return this.#quorumMs !== null;
  }

  /**
   * The store's date, in milliseconds since 1970: the last entry's timestamp, unless that is more
   * than `LEADER_DATE_TOLERANCE_MS` away from the quorum's date, which then takes its place.
   */
  get dateMs(): number {
    const { timeMs } = this.#last;
    const quorumMs = this.#quorumMs ?? timeMs;
    return Math.abs(quorumMs - timeMs) > LEADER_DATE_TOLERANCE_MS ? quorumMs : timeMs;
  }

  /** Advances the clock to the next entry, given that entry's term and timestamp. */
  advance(term: number, timeMs: number): void {
    const passedMs = term === this.#last.term ? Math.max(0, timeMs - this.#last.timeMs) : 0;
    this.nowMs = this.#last.term === 0 ? timeMs : this.nowMs + passedMs;
    if (this.#quorumMs !== null) this.#quorumMs += passedMs;
    this.#last = { term, timeMs };
  }

  /** Sets the quorum's date, from a `set_time` command. */
  set(dateMs: number): void {
    this.#quorumMs = dateMs;
  }
}
