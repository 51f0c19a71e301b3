// The DNS lookups of Deno's `fetch`.

import { hostAndPortOf } from "@raftkv/core/api/address";
import { SLOW_RESPONSE_THRESHOLD_MS } from "../connection/limits.ts";
import { type DnsLookupTracker, dnsWaitMessage } from "../connection/lookups.ts";
import { systemTimers, type Timers } from "../time/timers.ts";
import { mayUseProxy } from "./deno_proxy.ts";
import { loadBuiltInModule } from "./node_api.ts";

const IP_OR_LOCALHOST_PATTERN = /^(?:\[|[\d.]+$|localhost$)/;

/** Deno hides the DNS lookups of its `fetch`, so the client runs its own to see whether DNS answers. */
export class ProbingDnsTracker implements DnsLookupTracker {
  readonly #lookUp: (url: URL) => Promise<boolean>;
  readonly #timers: Timers;
  readonly #pending = new Set<string>();
  /**
   * The time at which each host last resolved. For a short time after it, all clients that waited
   * may dial.
   */
  readonly #resolvedMs = new Map<string, number>();

  /** @param lookUp Looks up the host of a URL, and resolves to whether it has an address. */
  constructor(lookUp: (url: URL) => Promise<boolean>, timers: Timers = systemTimers) {
    this.#timers = timers;
    this.#lookUp = lookUp;
  }

  /** Returns a message if the client's own lookup of the URL's host is still pending; else null. */
  waitReasonOf(url: string): string | null {
    const { hostname } = new URL(url);
    return this.#pending.has(hostname) ? dnsWaitMessage(hostname) : null;
  }

  /**
   * Starts a lookup of the URL's host, unless it needs no DNS, is being looked up, or has just
   * resolved.
   */
  onRedial(text: string): void {
    const url = new URL(text);
    const { hostname } = url;
    if (IP_OR_LOCALHOST_PATTERN.test(hostname) || this.#pending.has(hostname)) return;
    if (
      this.#timers.nowMs() - (this.#resolvedMs.get(hostname) ?? -Infinity) <
        SLOW_RESPONSE_THRESHOLD_MS
    ) return;
    this.#pending.add(hostname);
    // If the lookup cannot run at all, the client has no reason to hold a dial back.
    void this.#lookUp(url).catch(() => true).then((hasAddress) => {
      this.#pending.delete(hostname);
      if (hasAddress) this.#resolvedMs.set(hostname, this.#timers.nowMs());
    });
  }
}

function probeHostResolves(url: URL): Promise<boolean> {
  return new Promise((resolve) => {
    if (mayUseProxy(url) === true) return resolve(true);
    // With the port, Deno asks for no wider permission than the request needs. That option is not
    // documented. Without it, a narrow permission fails the lookup, which holds no dial back.
    const { port } = hostAndPortOf(url);
    loadBuiltInModule("node:dns").lookup(
      url.hostname,
      { port },
      (error) => resolve(error === null),
    );
  });
}

/**
 * Tracks DNS for Deno's `fetch`. All clients of the process use it, since they share the lookup
 * threads.
 */
export const fetchDnsTracker: DnsLookupTracker = /* @__PURE__ */ new ProbingDnsTracker(
  probeHostResolves,
);
