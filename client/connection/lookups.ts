/**
 * Tells whether a new connection would wait for DNS, so that lookups do not pile up while it is silent.
 *
 * An aborted `fetch` leaves its lookup running, on a thread that the program's files need too. So a client
 * does not dial a silent node again while a lookup of its name has no answer. Only such dials wait: a node
 * that responds, or that is reached through a proxy, is never held back.
 *
 * @module
 */

import { systemTimers, type Timers } from "../time/timers.ts";
import { SLOW_MS } from "./limits.ts";
import { mayUseProxy } from "./proxy_bypass.ts";
import { isDenoOrNode } from "./sending_once.ts";

/** The lookups of a process. */
export interface Lookups {
  /** Returns the reason why a new connection to a URL would wait for DNS; null if there is none. */
  obstacleOf(url: string): string | null;
  /** Notes that a URL is dialed again without a response. */
  suspect(url: string): void;
}

/** The lookups of a `fetch` that may use no DNS at all. */
export const UNKNOWN_LOOKUPS: Lookups = { obstacleOf: () => null, suspect() {} };

/** The parts of Deno and Node that know of lookups. */
interface Runtime {
  readonly process: {
    getBuiltinModule(name: "node:dns"): {
      lookup(host: string, options: object, onDone: (error: Error | null) => void): void;
    };
    _getActiveRequests?(): readonly { readonly hostname?: unknown }[];
  };
}

/** Returns the reason why a host has no address yet. */
export function unanswered(host: string): string {
  return `DNS has not answered the lookup of ${host}`;
}

/** The number of lookups that Node runs at a time by default. Further ones wait in line. */
const NODE_LOOKUPS_MAX = 2;

/** Node lists the lookups of its `fetch`. One of the client's own would take the only other thread. */
const nodeLookups: Lookups = {
  obstacleOf(url) {
    const requests = (globalThis as unknown as Runtime).process._getActiveRequests?.() ?? [];
    const hosts = requests.map(({ hostname }) => hostname).filter((each) => each !== undefined);
    const { hostname } = new URL(url);
    const index = hosts.indexOf(hostname);
    if (index < NODE_LOOKUPS_MAX) return index < 0 ? null : unanswered(hostname);
    const running = [...new Set(hosts.slice(0, NODE_LOOKUPS_MAX))].join(" and ");
    return `${unanswered(running)}, and that of ${hostname} waits behind it`;
  },
  suspect() {},
};

const NEEDS_NO_DNS = /^(?:\[|[\d.]+$|localhost$)/;

/** Deno hides the DNS lookups of its `fetch`, so the client runs its own to see whether DNS answers. */
export class StandInLookups implements Lookups {
  readonly #lookUp: (url: URL) => Promise<boolean>;
  readonly #timers: Timers;
  readonly #pending = new Set<string>();
  /** The time of each host's last address. All clients that have waited for it may then dial. */
  readonly #answeredMs = new Map<string, number>();

  /** @param lookUp Looks up the host of a URL, and resolves to whether it has an address. */
  constructor(lookUp: (url: URL) => Promise<boolean>, timers: Timers = systemTimers) {
    this.#timers = timers;
    this.#lookUp = lookUp;
  }

  /** Implements {@linkcode Lookups.obstacleOf}. */
  obstacleOf(url: string): string | null {
    const { hostname } = new URL(url);
    return this.#pending.has(hostname) ? unanswered(hostname) : null;
  }

  /** Implements {@linkcode Lookups.suspect}. */
  suspect(text: string): void {
    const url = new URL(text);
    const { hostname } = url;
    if (NEEDS_NO_DNS.test(hostname) || this.#pending.has(hostname)) return;
    if (this.#timers.nowMs() - (this.#answeredMs.get(hostname) ?? -Infinity) < SLOW_MS) return;
    this.#pending.add(hostname);
    // Without a lookup of its own, the client has no reason to hold a dial back.
    void this.#lookUp(url).catch(() => true).then((hasAddress) => {
      this.#pending.delete(hostname);
      if (hasAddress) this.#answeredMs.set(hostname, this.#timers.nowMs());
    });
  }
}

function lookUpInDeno(url: URL): Promise<boolean> {
  return new Promise((resolve) => {
    if (mayUseProxy(url) === true) return resolve(true);
    const dns = (globalThis as unknown as Runtime).process.getBuiltinModule("node:dns");
    // With the port, Deno asks for no wider permission than the request needs.
    const options = { port: Number(url.port || (url.protocol === "https:" ? 443 : 80)) };
    dns.lookup(url.hostname, options, (error) => resolve(error === null));
  });
}

/** The lookups of the runtime's `fetch`. All clients of a process share them, as they share its threads. */
export const systemLookups: Lookups = "Deno" in globalThis
  ? new StandInLookups(lookUpInDeno)
  : isDenoOrNode()
  ? nodeLookups
  : UNKNOWN_LOOKUPS;
