// Spreads the watches that cannot use a WebSocket over a bounded number of connections. Over HTTP/1.1 each watch takes a connection,
// so only the first few use the client's usual `fetch`, and further ones share HTTP/2 connections.
// With a custom `fetch`, or in a runtime that cannot be told to use HTTP/2, all use the usual one.

import type { Fetch } from "../connection/http.ts";
import { createClientTransport, type TransportOptions } from "../runtime/transport.ts";
import { withCaRenewal } from "../runtime/ca_renewal.ts";
import { http2Fetch } from "../runtime/choice.ts";
import type { TlsOptions } from "../runtime/tls_options.ts";
import { systemTimers } from "../time/timers.ts";

/** A group of watches that use the same `fetch`, and so the same connection pool. */
export interface WatchConnectionPool {
  readonly fetch: Fetch;
  /**
   * Whether the pool's watches share HTTP/2 connections, so that an unread watch would block the
   * others.
   */
  readonly isShared: boolean;
  /** Removes one watch from the pool. */
  leave(): void;
}

const UNSHARED_WATCHES_MAX = 16;
/**
 * The greatest number of watches in one HTTP/2 pool. It is below the number of streams that a node
 * accepts on a connection.
 */
const SHARED_WATCHES_MAX = 4_000;

/** Assigns the KV Connect watches of one client to connection pools. */
export class WatchPools {
  readonly #options: TransportOptions;
  readonly #usual: WatchConnectionPool;
  /** The number of watches in each pool. */
  readonly #counts = new Map<WatchConnectionPool, number>();

  /** @param fetch The client's normal `fetch`, which the first few watches use. */
  constructor(options: TransportOptions, fetch: Fetch) {
    this.#options = options;
    this.#usual = { fetch, isShared: false, leave: () => this.#count(this.#usual, -1) };
    this.#counts.set(this.#usual, 0);
  }

  /** Adds a watch to a pool that has capacity, opening a new pool if needed, and returns that pool. */
  enter(): WatchConnectionPool {
    const [pool = this.#open()] =
      [...this.#counts].find(([{ isShared }, count]) =>
        count < (isShared ? SHARED_WATCHES_MAX : UNSHARED_WATCHES_MAX)
      ) ?? [];
    this.#count(pool, 1);
    return pool;
  }

  #open(): WatchConnectionPool {
    const { endpoints, token, tls, timers = systemTimers, fetch: custom } = this.#options;
    // Every runtime that takes `tls` has HTTP/2.
    const renewal = { open: (tls?: TlsOptions) => http2Fetch(tls)!, nowMs: () => timers.nowMs() };
    // A custom `fetch` must receive all requests.
    const shared = custom === undefined ? withCaRenewal(tls, renewal) : null;
    if (shared === null) return this.#usual;
    const { fetch } = createClientTransport({ endpoints, token, timers, fetch: shared.fetch });
    const pool: WatchConnectionPool = {
      // A proxy may speak only HTTP/1.1.
      fetch: (url, init) => fetch(url, init).catch(() => this.#usual.fetch(url, init)),
      isShared: true,
      leave: () => {
        if (this.#count(pool, -1) > 0) return;
        this.#counts.delete(pool);
        shared.close();
      },
    };
    return pool;
  }

  #count(pool: WatchConnectionPool, change: number): number {
    const count = (this.#counts.get(pool) ?? 0) + change;
    this.#counts.set(pool, count);
    return count;
  }
}
