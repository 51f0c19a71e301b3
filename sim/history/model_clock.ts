// The two times of the reference store: that of the log, for leases, and the date, for tokens and the
// audit.

/** The difference from the date of a quorum up to which a leader's timestamp counts as the date. */
const TRUST_MS = 3_000;

/** The time as the entries of the log tell it. */
export class ModelClock {
  /** The time of the log, in milliseconds. */
  nowMs = 0;
  #last = { term: 0, timeMs: 0 };
  /** The date by the clocks of a quorum; null until they have told one. */
  #quorumMs: number | null = null;

  /** Whether a quorum has told the date. */
  get isSet(): boolean {
    return this.#quorumMs !== null;
  }

  /** The date, in milliseconds since 1970. */
  get dateMs(): number {
    const { timeMs } = this.#last;
    const quorumMs = this.#quorumMs ?? timeMs;
    return Math.abs(quorumMs - timeMs) > TRUST_MS ? quorumMs : timeMs;
  }

  /** Advances to an entry. Only what passes within a term counts, and only forwards. */
  advance(term: number, timeMs: number): void {
    const passedMs = term === this.#last.term ? Math.max(0, timeMs - this.#last.timeMs) : 0;
    this.nowMs = this.#last.term === 0 ? timeMs : this.nowMs + passedMs;
    if (this.#quorumMs !== null) this.#quorumMs += passedMs;
    this.#last = { term, timeMs };
  }

  /** Takes the date of a quorum. */
  set(dateMs: number): void {
    this.#quorumMs = dateMs;
  }
}
