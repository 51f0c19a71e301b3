// The clock of the model store (`model_store.ts`). It derives two times from the entries of the
// log, and reads no real clock:
//
// - Log time decides when leases expire. It advances by the difference between the timestamps of
//   consecutive entries of one term. It never goes back, and it stands still across a change of
//   term, because the clocks of two leaders may disagree.
// - The date decides when tokens expire, and appears in the audit. It is the timestamp of the last
//   entry, unless that is too far from the quorum's date. The quorum's date comes from the last
//   `set_time` command, and advances with log time.

/** A leader's timestamp counts as the date if it is at most this far from the quorum's date. */
const TRUST_MS = 3_000;

/** Log time and the date, as of the last entry. */
export class ModelClock {
  /** The log time, in milliseconds. It starts at the timestamp of the first entry. */
  nowMs = 0;
  #last = { term: 0, timeMs: 0 };
  /** The date according to the clocks of a quorum; null until the first call of `set`. */
  #quorumMs: number | null = null;

  /** Whether the log has contained a date from a quorum. */
  get isSet(): boolean {
    return this.#quorumMs !== null;
  }

  /** The date, in milliseconds since 1970. */
  get dateMs(): number {
    const { timeMs } = this.#last;
    const quorumMs = this.#quorumMs ?? timeMs;
    return Math.abs(quorumMs - timeMs) > TRUST_MS ? quorumMs : timeMs;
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
