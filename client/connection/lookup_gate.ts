/**
 * Keeps name lookups from piling up while DNS is silent.
 *
 * An aborted `fetch` leaves its lookup running, on a thread that the program's files need too, and tells
 * nobody when that ends. So after an abort, the next request to the host runs beside a lookup of the
 * gate's own, and further requests wait for either. The gate never uses the addresses: a proxy may know
 * a name that this machine does not. Node's timeout for a connection counts as an abort.
 *
 * @module
 */

import { isConnectTimeout, UnansweredLookupError } from "./network_failure.ts";
import { onAbort } from "../time/request_scope.ts";
import { isDenoOrNode } from "./sending_once.ts";

/** Looks up the host of a URL, and resolves to whether it has an address. */
export type LookUp = (url: URL) => Promise<boolean>;

/** A host at which a request was aborted. */
interface Host {
  /** Whether no request has ended by itself since, and DNS has given no address. */
  isDoubted: boolean;
  isLookingUp: boolean;
  /** The number of lookups that the gate has begun. */
  lookups: number;
  /** Whether requests wait for the running lookup. */
  isClosed: boolean;
  readonly waiters: Set<() => void>;
}

/** Admits the requests to hosts that have names. */
export class LookupGate {
  readonly #lookUp: LookUp;
  readonly #lookupsPerRequest: number;
  readonly #hosts = new Map<string, Host>();

  /**
   * Creates a gate that is open for all hosts.
   *
   * @param lookupsPerRequest A request runs beside one in so many lookups that have no answer.
   */
  constructor(lookUp: LookUp, lookupsPerRequest: number) {
    this.#lookupsPerRequest = lookupsPerRequest;
    this.#lookUp = lookUp;
  }

  /** Whether a new connection to a URL would add to lookups that have no answer. */
  awaitsDns(url: string): boolean {
    const host = this.#hosts.get(new URL(url).host);
    return host !== undefined && host.isDoubted && host.lookups > 0;
  }

  /** Returns a `fetch` whose requests pass the gate. */
  guard(
    fetch: (url: string, init: RequestInit) => Promise<Response>,
  ): (url: string, init: RequestInit) => Promise<Response> {
    return async (url, init) => {
      const { signal } = init;
      const send = () => fetch(url, init);
      if (!signal || signal.aborted) return await send();
      try {
        return await (this.#hosts.size === 0 ? send() : this.#pass(new URL(url), signal, send));
      } catch (error) {
        if (signal.aborted || isConnectTimeout(error)) this.#doubt(new URL(url));
        throw error;
      }
    };
  }

  async #pass(url: URL, signal: AbortSignal, send: () => Promise<Response>): Promise<Response> {
    let host = this.#hosts.get(url.host);
    while (host?.isDoubted && !this.#maybeAdmit(url, host)) {
      await nextChange(host, signal);
      if (signal.aborted) throw new UnansweredLookupError(url.hostname, { mayBeSent: false });
      host = this.#hosts.get(url.host);
    }
    if (!host?.isDoubted) return await send();
    try {
      const response = await send();
      this.#open(url, host, { hasAnswer: true });
      return response;
    } catch (error) {
      const mayBeSent = !isConnectTimeout(error);
      if (mayBeSent && !signal.aborted) this.#open(url, host, { hasAnswer: true });
      else if (host.isLookingUp) throw new UnansweredLookupError(url.hostname, { mayBeSent });
      throw error;
    }
  }

  /** Has a lookup run, and returns whether a request may run beside it. */
  #maybeAdmit(url: URL, host: Host): boolean {
    if (host.isClosed) return false;
    host.isClosed = true;
    if (host.isLookingUp) return true;
    void this.#probe(url, host);
    return host.lookups++ % this.#lookupsPerRequest === 0;
  }

  async #probe(url: URL, host: Host): Promise<void> {
    host.isLookingUp = true;
    // Without a lookup of its own, the gate has no reason to hold a request back.
    const hasAnswer = await this.#lookUp(url).catch(() => true);
    host.isLookingUp = false;
    this.#open(url, host, { hasAnswer });
  }

  /** Lets the next request pass, and all of them after an answer. */
  #open(url: URL, host: Host, { hasAnswer }: { readonly hasAnswer: boolean }): void {
    host.isClosed = false;
    if (hasAnswer) host.isDoubted = false;
    const isSettled = !host.isDoubted && !host.isLookingUp;
    if (isSettled && this.#hosts.get(url.host) === host) this.#hosts.delete(url.host);
    for (const wake of host.waiters) wake();
  }

  #doubt(url: URL): void {
    if (NEEDS_NO_DNS.test(url.hostname)) return;
    const host = this.#hosts.get(url.host) ??
      { isDoubted: true, isLookingUp: false, lookups: 0, isClosed: false, waiters: new Set() };
    host.isDoubted = true;
    this.#hosts.set(url.host, host);
  }
}

const NEEDS_NO_DNS = /^(?:\[|[\d.]+$|localhost$)/;

function nextChange({ waiters }: Host, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const wake = () => {
      waiters.delete(wake);
      unlisten();
      resolve();
    };
    const unlisten = onAbort(signal, wake);
    waiters.add(wake);
  });
}

/** The part of Deno and Node that has `node:dns`. */
interface Runtime {
  readonly process: {
    getBuiltinModule(name: "node:dns"): {
      lookup(host: string, options: object, onDone: (error: Error | null) => void): void;
    };
  };
}

function lookUp({ hostname, port, protocol }: URL): Promise<boolean> {
  return new Promise((resolve) => {
    if (!isDenoOrNode()) return resolve(true);
    const dns = (globalThis as unknown as Runtime).process.getBuiltinModule("node:dns");
    // With the port, Deno asks for no wider permission than the request needs.
    const options = { port: Number(port || (protocol === "https:" ? 443 : 80)) };
    dns.lookup(hostname, options, (error) => resolve(error === null));
  });
}

/**
 * The gate of all clients in this process, since they share its threads. Node runs only two lookups at a
 * time, and uses no proxy by default. There the gate mostly leaves the second to other hosts.
 */
export const lookupGate: LookupGate = new LookupGate(lookUp, "Deno" in globalThis ? 1 : 8);
