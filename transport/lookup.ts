// Looks up the hosts that this process dials. A lookup cannot be cancelled, and holds one of the
// runtime's 32 blocking threads until DNS responds. The syncs of the log need the same threads.

import { lookup, type LookupAddress } from "node:dns";
import { isIP } from "node:net";

/** A host, by name or by address without brackets, and a port. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Thrown when a caller's signal aborts while its DNS lookup is still queued or running. */
export class UnansweredLookupError extends Error {
  override readonly name = "UnansweredLookupError";

  constructor(host: string) {
    super(`DNS has not answered the lookup of ${host}`);
  }
}

/** The most shared DNS lookups that run at a time. The runtime's own lookups are not counted. */
export const CONCURRENT_LOOKUPS_MAX = 12;

type LookupCallback = (error: Error | null, addresses: LookupAddress[]) => void;

/** Starts a DNS lookup, and calls `onDone` asynchronously with the result. */
type Resolver = (address: Address, onDone: LookupCallback) => void;

interface PendingDnsLookup {
  readonly address: Address;
  readonly waiters: Map<LookupCallback, AbortSignal>;
  isRunning: boolean;
  /** Whether a caller's signal has aborted during this lookup, which suggests that DNS is slow. */
  isOverdue: boolean;
}

/**
 * Shares one DNS lookup of an address among all callers that wait for it. It does not cache
 * results.
 */
export class SharedLookups {
  readonly #resolver: Resolver;
  /** The lookups by host and port: first the running ones, then the queued ones. */
  readonly #lookups = new Map<string, PendingDnsLookup>();

  constructor(resolver: Resolver) {
    this.#resolver = resolver;
  }

  /**
   * Returns the IP addresses of a host.
   *
   * @throws {UnansweredLookupError} if the signal aborts during the lookup
   * @throws {Error} if the lookup fails
   */
  async lookUp(address: Address, signal: AbortSignal): Promise<LookupAddress[]> {
    signal.throwIfAborted();
    const family = isIP(address.host);
    if (family !== 0) return [{ address: address.host, family }];
    const { promise, resolve, reject } = Promise.withResolvers<LookupAddress[]>();
    using _ = this.#join(address, signal, (error, found) => error ? reject(error) : resolve(found));
    return await promise;
  }

  /**
   * Runs a connection attempt in which the runtime resolves the host itself. A shared lookup of the
   * same host runs in parallel, to reveal whether the attempt is waiting for DNS. The attempt is
   * delayed only if an earlier lookup of the host is overdue, or too many lookups are running. It
   * runs even if the shared lookup fails, since a proxy may know the name.
   *
   * @throws {UnansweredLookupError} if the signal aborts during the shared lookup
   */
  async runWithParallelLookup<T>(
    address: Address,
    signal: AbortSignal,
    attempt: () => Promise<T>,
  ): Promise<T> {
    signal.throwIfAborted();
    if (isIP(address.host) !== 0) return await attempt();
    if (
      this.#lookups.get(hostPortKey(address))?.isOverdue ||
      this.#lookups.size >= CONCURRENT_LOOKUPS_MAX
    ) {
      await this.lookUp(address, signal).catch((error) => {
        if (signal.aborted) throw error;
      });
    }
    using waits = new DisposableStack();
    let unanswered: Error | undefined;
    // A lookup that was already running ends before the attempt's own, so start another one when it
    // does.
    let isOlder = this.#lookups.has(hostPortKey(address));
    const onLookedUp: LookupCallback = (error) => {
      if (error instanceof UnansweredLookupError && this.isAwaitedBy(signal)) unanswered = error;
      if (isOlder && !signal.aborted) waits.use(this.#join(address, signal, onLookedUp));
      isOlder = false;
    };
    waits.use(this.#join(address, signal, onLookedUp));
    try {
      return await attempt();
    } catch (error) {
      throw unanswered ?? error;
    }
  }

  /** Whether the caller that has given this signal still waits for a lookup. */
  isAwaitedBy(signal: AbortSignal): boolean {
    return this.#lookups.values().some(({ waiters }) => [...waiters.values()].includes(signal));
  }

  #join(address: Address, signal: AbortSignal, waiter: LookupCallback): Disposable {
    const key = hostPortKey(address);
    const lookup: PendingDnsLookup = this.#lookups.get(key) ??
      { address, waiters: new Map(), isRunning: false, isOverdue: false };
    const giveUp = () => {
      lookup.isOverdue = true;
      waiter(new UnansweredLookupError(address.host), []);
    };
    signal.addEventListener("abort", giveUp);
    lookup.waiters.set(waiter, signal);
    this.#lookups.set(key, lookup);
    this.#startLookups();
    return {
      [Symbol.dispose]: () => {
        signal.removeEventListener("abort", giveUp);
        lookup.waiters.delete(waiter);
        if (!lookup.isRunning && lookup.waiters.size === 0) this.#lookups.delete(key);
      },
    };
  }

  #startLookups(): void {
    for (const [key, lookup] of this.#lookups.entries().take(CONCURRENT_LOOKUPS_MAX)) {
      if (lookup.isRunning) continue;
      lookup.isRunning = true;
      this.#resolver(lookup.address, (error, addresses) => {
        this.#lookups.delete(key);
        for (const waiter of lookup.waiters.keys()) waiter(error, addresses);
        this.#startLookups();
      });
    }
  }
}

function hostPortKey({ host, port }: Address): string {
  return `${host}:${port}`;
}

/** The shared DNS lookups of this process, which use the system's resolver. */
export const systemLookups: SharedLookups = new SharedLookups(({ host, port }, onDone) => {
  // With the port, Deno asks for no wider permission than the connection needs.
  const options = { all: true, port } as const;
  lookup(host, options, onDone);
});
