// The rule for requests that have waited in a queue.
//
// In a burst, a request may wait for its whole timeout. But a queue that has not been empty for
// that long is overloaded: CoDel calls it a standing queue. Each request would leave it just before
// its deadline, and then time out with an unknown outcome. So in a standing queue a request may
// wait for only half of its timeout.

/** How long a request has waited in a queue, and how long that queue has been backed up. */
export interface QueueWaitTimes {
  readonly waitedMs: number;
  /** The time since the request's queue was last empty. */
  readonly standingMs: number;
}

/**
 * Whether a queued request should be refused: its queue has not been empty for a whole timeout, and
 * the request has used up half of its own.
 */
export function shouldShedFromStandingQueue(
  timeoutMs: number,
  { waitedMs, standingMs }: QueueWaitTimes,
): boolean {
  return standingMs >= timeoutMs && waitedMs >= timeoutMs / 2;
}
