// The DNS lookups for the connections that the client itself opens in Node.
//
// Node binds a request to the new connection that it has asked for, even if an open one becomes
// free. So if a lookup is slow, the client uses the host's last known addresses. All connections to
// a host share one lookup.

import { systemTimers, type Timers } from "../time/timers.ts";
import { SLOW_RESPONSE_THRESHOLD_MS } from "../connection/limits.ts";
import { type DnsLookupTracker, dnsWaitMessage } from "../connection/lookups.ts";
import { type DnsLookupFunction, loadBuiltInModule, type LookupResult } from "./node_api.ts";

interface HostLookupState {
  /**
   * The result of the host's last successful lookup; undefined if there is none, or DNS has since
   * denied the name.
   */
  known: LookupResult | undefined;
  /** The lookup that is in progress, and the callbacks that wait for it. */
  pending:
    | { readonly startMs: number; readonly waiters: Set<(answer: LookupResult) => void> }
    | undefined;
}

/**
 * A replacement for `dns.lookup` that runs at most one lookup for each host, and falls back to the
 * last known addresses if that is slow. All callers must pass the same options.
 */
export class CachingDnsResolver implements DnsLookupTracker {
  readonly #lookUp: DnsLookupFunction;
  readonly #timers: Timers;
  readonly #hosts = new Map<string, HostLookupState>();

  constructor(lookUp: DnsLookupFunction, timers: Timers = systemTimers) {
    this.#lookUp = lookUp;
    this.#timers = timers;
  }

  /** The function to pass as the `lookup` option of a Node connection. */
  readonly lookup: DnsLookupFunction = (name, options, onDone) => {
    const host = this.#hosts.get(name) ?? { known: undefined, pending: undefined };
    this.#hosts.set(name, host);
    const { startMs, waiters } = host.pending ?? this.#begin(host, { name, options });
    const { known } = host;
    const finish = (answer: LookupResult) => {
      waiters.delete(finish);
      cancel();
      onDone(...answer);
    };
    const graceMs = known === undefined
      ? Infinity
      : startMs + SLOW_RESPONSE_THRESHOLD_MS - this.#timers.nowMs();
    const cancel = this.#timers.after(graceMs, () => finish(known!));
    waiters.add(finish);
  };

  waitReasonOf(url: string): string | null {
    const { hostname } = new URL(url);
    const host = this.#hosts.get(hostname);
    return host?.pending !== undefined && host.known === undefined
      ? dnsWaitMessage(hostname)
      : null;
  }

  onRedial(): void {}

  #begin(
    host: HostLookupState,
    { name, options }: { readonly name: string; readonly options: object },
  ): NonNullable<HostLookupState["pending"]> {
    const pending = {
      startMs: this.#timers.nowMs(),
      waiters: new Set<(answer: LookupResult) => void>(),
    };
    this.#lookUp(name, options, (...answer) => {
      const [error] = answer;
      host.pending = undefined;
      // A name server that does not answer says nothing against the last addresses.
      const isSilent = error !== null && "code" in error && error.code === "EAI_AGAIN";
      if (!isSilent) host.known = error === null ? answer : undefined;
      for (const finish of pending.waiters) finish(host.known ?? answer);
    });
    return host.pending = pending;
  }
}

/**
 * Resolves hosts for the connections that clients open themselves in Node. All clients of the
 * process use it, since they share the lookup threads.
 */
export const sharedDnsResolver: CachingDnsResolver = /* @__PURE__ */ new CachingDnsResolver(
  (...args) => loadBuiltInModule("node:dns").lookup(...args),
);
