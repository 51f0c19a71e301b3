// Tells whether a new connection would wait for DNS, so that lookups do not pile up while it is silent.
//
// An aborted `fetch` leaves its lookup running, on a thread that the program's files need too. So a client
// does not dial a silent node again while a lookup of its name has no answer. Only such dials wait: a node
// that responds, or that is reached through a proxy, is never held back.

/** The lookups of a process. */
export interface Lookups {
  /** Returns the reason why a new connection to a URL would wait for DNS; null if there is none. */
  obstacleOf(url: string): string | null;
  /** Notes that a URL is dialed again without a response. */
  suspect(url: string): void;
}

/** The lookups of a `fetch` that may use no DNS at all. */
export const UNKNOWN_LOOKUPS: Lookups = { obstacleOf: () => null, suspect() {} };

/** Returns the reason why a host has no address yet. */
export function unanswered(host: string): string {
  return `DNS has not answered the lookup of ${host}`;
}
