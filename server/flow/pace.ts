// A connection pauses in the scheduler after so many messages, in case none of them had to wait for its
// socket. On a busy node that pause is long, and the message after it may be a renewal. So a connection
// whose messages were spread over time goes on.

/** Tells whether the messages between two pauses came in a row. */
export class Pace {
  readonly #nowMs: () => number;
  #sinceMs: number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#sinceMs = nowMs();
  }

  /** Whether the last call, or the start, was a moment ago. */
  isQuick(): boolean {
    const lastMs = this.#sinceMs;
    this.#sinceMs = this.#nowMs();
    return this.#sinceMs - lastMs < QUICK_MS;
  }
}

const QUICK_MS = 500;
