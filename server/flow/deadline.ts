// The rule for requests that have waited in a queue.
//
// In a burst, a request may wait for its whole timeout. But a queue that has not been empty for
// that long is overloaded: CoDel calls it a standing queue. Each request would leave it just before
// its deadline, and then time out with an unknown outcome. So in a standing queue a request may
// wait for only half of its timeout.

/** The wait of a request. */
export interface Wait {
  readonly waitedMs: number;
  /** The time for which its queue has not been empty. */
  readonly standingMs: number;
}

/** Whether a request with this timeout is refused after its wait. */
export function isTooLate(timeoutMs: number, { waitedMs, standingMs }: Wait): boolean {
  return standingMs >= timeoutMs && waitedMs >= timeoutMs / 2;
}
