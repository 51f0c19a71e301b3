// Holds the results of traced writes until the leader's timings arrive. A follower may apply a
// forwarded write just before the leader's response arrives, and only that response has the timings
// that the client asked for.

/** The results of forwarded writes that wait for the leader's timings, by request id. */
export class ResultsAwaitingTimings<Ended> {
  readonly #waiting = new Map<number, { readonly ended: Ended; readonly untilMs: number }>();

  get count(): number {
    return this.#waiting.size;
  }

  /** Keeps a result until `untilMs` at most. */
  add(requestId: number, ended: Ended, untilMs: number): void {
    this.#waiting.set(requestId, { ended, untilMs });
  }

  /** Removes the result of a request and returns it, or undefined if none waits. */
  take(requestId: number): Ended | undefined {
    const ended = this.#waiting.get(requestId)?.ended;
    if (ended !== undefined) this.#waiting.delete(requestId);
    return ended;
  }

  /** Removes and returns the results whose wait has timed out. */
  takeDue(nowMs: number): readonly Ended[] {
    const due = [...this.#waiting].filter(([, { untilMs }]) => untilMs <= nowMs);
    return due.map(([requestId]) => this.take(requestId)!);
  }
}
