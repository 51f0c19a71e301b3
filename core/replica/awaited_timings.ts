// Results that wait for the leader's timings. A follower may apply a forwarded write just before the
// response arrives, and only the response has the timings that the client asked for.

/** The results by the number of their forwarded request. */
export class AwaitedTimings<Ended> {
  readonly #waiting = new Map<number, { readonly ended: Ended; readonly untilMs: number }>();

  /** The number of results. */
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

  /** Removes the results that wait no longer, and returns them. */
  takeDue(nowMs: number): readonly Ended[] {
    const due = [...this.#waiting].filter(([, { untilMs }]) => untilMs <= nowMs);
    return due.map(([requestId]) => this.take(requestId)!);
  }
}
