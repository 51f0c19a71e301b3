// Tracks a client's places in the queues of locks and elections, so that the client can give them
// up when it closes. A registration is tracked like a place that is still waiting.

import type { Timers } from "../time/timers.ts";

/** A place in a queue. */
interface Place {
  /** The time from which the client holds the lock; undefined while it waits. */
  readonly heldSinceMs?: number;
  /** Whether a callback runs under the lock. */
  readonly isBusy?: boolean;
}

/** The options of {@linkcode Places}. */
export interface PlacesContext {
  readonly timers: Timers;
  /** Returns the last time at which the outcome of a write of this client was unknown. */
  readonly doubtMs: () => number;
  /** Revokes a lease, although the client is closed. */
  readonly revoke: (lease: string) => Promise<unknown>;
}

/** The places of one client, by their leases. */
export class Places {
  readonly #context: PlacesContext;
  readonly #places = new Map<string, Place>();

  constructor(context: PlacesContext) {
    this.#context = context;
  }

  /** Records that the client has joined a queue. */
  add(lease: string): void {
    this.#places.set(lease, {});
  }

  /** Records that the client is the first, until the signal is aborted. */
  hold(lease: string, { signal, isBusy }: { signal: AbortSignal; isBusy: boolean }): void {
    this.#places.set(lease, { heldSinceMs: this.#context.timers.nowMs(), isBusy });
    signal.addEventListener("abort", () => this.delete(lease), { once: true });
  }

  /** Whether a lease is that of a place. */
  has(lease: string): boolean {
    return this.#places.has(lease);
  }

  /** Records that a place is gone. */
  delete(lease: string): void {
    this.#places.delete(lease);
  }

  /**
   * Calls `signalHolders`, then gives up the places. It leaves a lock to expire if work under it may
   * still take effect: a callback that runs, or a write of unknown outcome.
   */
  async releaseAfter(signalHolders: () => void): Promise<void> {
    const { doubtMs, revoke } = this.#context;
    const free = [...this.#places].filter(([, { heldSinceMs, isBusy }]) =>
      heldSinceMs === undefined || (!isBusy && doubtMs() < heldSinceMs)
    );
    this.#places.clear();
    signalHolders();
    await Promise.allSettled(free.map(([lease]) => revoke(lease)));
  }
}
