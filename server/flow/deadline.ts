// The rule for requests that have waited in a queue.
//
// A request of a burst may wait until its time is over. But a queue that has not been empty for as long
// is no burst: CoDel calls it a standing queue. Each request would leave it just before its deadline, and
// then time out with an unknown outcome. So there a request may wait for only half of its time.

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
