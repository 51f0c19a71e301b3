// Tracks the leases with which a client holds or waits for locks and elections, so that it can revoke
// them when it closes. A registration's lease is tracked like that of a client that is still waiting.

import type { Timers } from "../time/timers.ts";

/** The client's position in the queue of one lock or election: either waiting or holding. */
interface LockHoldState {
  /**
   * The time since which the client has held the lock; undefined while it waits or releases the
   * lock, and for a registration.
   */
  readonly heldSinceMs?: number;
  /** Whether a `withLock` callback runs while the lock is held. */
  readonly isBusy?: boolean;
}

interface LeasesToRevokeOnCloseContext {
  readonly timers: Timers;
  /**
   * Returns the last time at which one of this client's writes ended with an unknown outcome, or
   * `Infinity` while a write is pending.
   */
  readonly lastUnknownMs: () => number;
  /** Revokes a lease. It works even after the client is closed. */
  readonly revoke: (lease: string) => Promise<unknown>;
}

/**
 * The locks and elections that one client holds or waits for, and its registrations, by lease id,
 * to release when it closes.
 */
export class LeasesToRevokeOnClose {
  readonly #context: LeasesToRevokeOnCloseContext;
  readonly #places = new Map<string, LockHoldState>();

  constructor(context: LeasesToRevokeOnCloseContext) {
    this.#context = context;
  }

  /**
   * Tracks a lease that closing the client must revoke in any case: that of a wait in a queue, of a
   * registration, or of a lock whose release is in progress.
   */
  add(lease: string): void {
    this.#places.set(lease, {});
  }

  /** Records that the client now holds the lock. The record is removed when the signal is aborted. */
  hold(lease: string, { signal, isBusy }: { signal: AbortSignal; isBusy: boolean }): void {
    this.#places.set(lease, { heldSinceMs: this.#context.timers.nowMs(), isBusy });
    signal.addEventListener("abort", () => this.delete(lease), { once: true });
  }

  /** Whether this client uses a lease for a lock, an election or a registration. */
  has(lease: string): boolean {
    return this.#places.has(lease);
  }

  /** Stops tracking a lease, so that closing the client does not revoke it. */
  delete(lease: string): void {
    this.#places.delete(lease);
  }

  /**
   * Calls `signalHolders`, and then revokes the tracked leases. A held lock is instead left to expire
   * if work under it may still take effect: a running callback, or a write with an unknown outcome.
   */
  async releaseAfter(signalHolders: () => void): Promise<void> {
    const { lastUnknownMs, revoke } = this.#context;
    const free = [...this.#places].filter(([, { heldSinceMs, isBusy }]) =>
      heldSinceMs === undefined || (!isBusy && lastUnknownMs() < heldSinceMs)
    );
    this.#places.clear();
    signalHolders();
    await Promise.allSettled(free.map(([lease]) => revoke(lease)));
  }
}
