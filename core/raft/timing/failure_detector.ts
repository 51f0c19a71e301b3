// Suspects a silent leader before the election timeout, if its messages have been regular. A host
// that dies closes no connection. A false suspicion changes nothing while a quorum hears the leader,
// since it only starts a pre-vote (thesis §9.6).

import { INDEX_ZERO, type LogIndex } from "../ids.ts";
import type { RaftTiming } from "../options.ts";

/**
 * The factor by which a silence must exceed the longest recent one before the leader is suspected.
 */
const SUSPICIOUS_SILENCE_FACTOR = 3;

/** The time for which a silence counts as recent, in election timeouts. */
const SILENCE_WINDOW_ELECTION_TIMEOUTS = 60;

/** Measures the gaps between the messages of one leader, and notices an unusually long one. */
export class FailureDetector {
  /** The time of the next {@linkcode FailureDetector.check}; infinite if the election timer decides. */
  dueMs = Infinity;
  /**
   * The last entry that this node had applied at the last message. The leader may be busy with later
   * ones.
   */
  appliedIndex = INDEX_ZERO;
  readonly #timing: RaftTiming;
  readonly #silenceMsMin: number;
  readonly #firstContactMs: number;
  #lastContactMs: number;
  #longestSilenceMs = 0;
  #longestEndedMs = -Infinity;
  #isOverdue = false;

  /** Creates a detector at the first message of a leader. */
  constructor(timing: RaftTiming, nowMs: number) {
    this.#timing = timing;
    // A voter that has granted a lease may not act on a suspicion.
    const hasLeases = timing.leaseDriftMs !== undefined;
    const { suspicionMsMin = Infinity, heartbeatMs } = timing;
    this.#silenceMsMin = hasLeases
      ? Infinity
      : Math.max(suspicionMsMin, SUSPICIOUS_SILENCE_FACTOR * heartbeatMs);
    this.#firstContactMs = this.#lastContactMs = nowMs;
  }

  /** Records a message of the leader. */
  onContact(nowMs: number, appliedIndex: LogIndex): void {
    const { heartbeatMs, electionTimeoutMsMin } = this.#timing;
    const silenceMs = nowMs - this.#lastContactMs;
    const isForgotten =
      nowMs - this.#longestEndedMs > SILENCE_WINDOW_ELECTION_TIMEOUTS * electionTimeoutMsMin;
    if (silenceMs >= this.#longestSilenceMs || isForgotten) {
      this.#longestSilenceMs = silenceMs;
      this.#longestEndedMs = nowMs;
    }
    this.#lastContactMs = nowMs;
    this.appliedIndex = appliedIndex;
    this.#isOverdue = false;
    const limitMs = Math.max(
      this.#silenceMsMin,
      SUSPICIOUS_SILENCE_FACTOR * this.#longestSilenceMs,
    );
    const isKnown = nowMs - this.#firstContactMs >= electionTimeoutMsMin;
    const isRegular = isKnown && limitMs < electionTimeoutMsMin;
    this.dueMs = isRegular ? nowMs + limitMs - heartbeatMs : Infinity;
  }

  /**
   * Returns true, once, when the leader has been silent for too long. That takes two calls, a
   * heartbeat interval apart, so that a follower that was itself paused first reads the messages
   * that have arrived meanwhile.
   */
  check(nowMs: number): boolean {
    if (nowMs < this.dueMs) return false;
    const isSuspected = this.#isOverdue;
    this.#isOverdue = true;
    this.dueMs = isSuspected ? Infinity : nowMs + this.#timing.heartbeatMs;
    return isSuspected;
  }

  /** Returns all fields as plain data. */
  toJSON(): object {
    return {
      dueMs: this.dueMs,
      appliedIndex: this.appliedIndex,
      timing: this.#timing,
      silenceMsMin: this.#silenceMsMin,
      firstContactMs: this.#firstContactMs,
      lastContactMs: this.#lastContactMs,
      longestSilenceMs: this.#longestSilenceMs,
      longestEndedMs: this.#longestEndedMs,
      isOverdue: this.#isOverdue,
    };
  }
}
