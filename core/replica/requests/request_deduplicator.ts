// Detects duplicates of forwarded requests. The network may deliver a message again, also much later, and
// a request must take effect once.

/** Maximum number of senders. Each run of a peer's process is one. */
const SENDERS_MAX = 1_000;

/** Maximum number of request ids stored for each sender. */
const IDS_PER_SENDER_MAX = 1_024;

interface ReceivedIds {
  /** All ids up to here count as received, even if they were not. */
  floor: number;
  /** The received ids above the floor, oldest first. */
  readonly above: Set<number>;
}

/**
 * Remembers which forwarded requests were received. It keeps a limited number of ids for each
 * sender, and treats any older id as a duplicate.
 */
export class RequestDeduplicator {
  readonly #senders = new Map<string, ReceivedIds>();

  /** Notes a request. Returns whether it is the first with this id from this sender. */
  isFirst(sender: string, requestId: number): boolean {
    const seen = this.#senders.get(sender) ?? { floor: 0, above: new Set() };
    if (requestId <= seen.floor || seen.above.has(requestId)) return false;
    seen.above.add(requestId);
    if (seen.above.size > IDS_PER_SENDER_MAX) foldOldestIdIntoFloor(seen);
    this.#remember(sender, seen);
    return true;
  }

  #remember(sender: string, seen: ReceivedIds): void {
    this.#senders.delete(sender);
    this.#senders.set(sender, seen);
    const [leastRecent] = this.#senders.keys();
    if (this.#senders.size > SENDERS_MAX && leastRecent !== undefined) {
      this.#senders.delete(leastRecent);
    }
  }
}

function foldOldestIdIntoFloor(seen: ReceivedIds): void {
  const [oldest = 0] = seen.above;
  seen.above.delete(oldest);
  seen.floor = Math.max(seen.floor, oldest);
}
