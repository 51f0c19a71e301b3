// Tells whether a new connection would wait for DNS, so that lookups do not pile up while it is silent.
//
// An aborted `fetch` leaves its lookup running, on a thread that the program's files need too. So a client
// does not dial a silent node again while a lookup of its name has no answer. Only such dials wait: a node
// that responds, or that is reached through a proxy, is never held back.

/**
 * Tracks the pending DNS lookups of the process, so that dials can be held back while DNS is silent.
 */
export interface DnsLookupTracker {
  /** Returns the reason why a new connection to a URL would wait for DNS; null if there is none. */
  waitReasonOf(url: string): string | null;
  /** Records that a URL is being dialed again without having responded, so DNS may be the cause. */
  onRedial(url: string): void;
}

/**
 * A `DnsLookupTracker` that never reports a pending lookup. It is for a `fetch` whose use of DNS is
 * unknown.
 */
export const NOOP_DNS_TRACKER: DnsLookupTracker = { waitReasonOf: () => null, onRedial() {} };

/** Returns the message that a host's DNS lookup is still pending. */
export function dnsWaitMessage(host: string): string {
  return `DNS has not answered the lookup of ${host}`;
}
