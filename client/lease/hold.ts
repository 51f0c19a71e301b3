// Holds a lock or leadership: renews the lease of the first key in its queue, and notices a loss.
//
// A watch of the key reports a loss at once. A watch may hang at a node that has failed, so each
// renewal of the lease also reads the key.

import { KvError } from "../kv_error.ts";
import type { RequestOptions } from "../request_options.ts";
import type { Entry } from "../txn/txn_operation.ts";
import { ClaimLostError } from "./claim_lost_error.ts";
import type { ClaimStore } from "./claim_store.ts";
import { KeepAlive, type LeaseTerm, withStoreLostSignal } from "./keep_alive.ts";
import type { LeaseContext } from "./lease.ts";

/** A client's key that has reached the front of a lock's or election's queue, with its lease. */
interface AcquiredLockKey {
  /** The name of what is held, such as `lock nightly`. */
  readonly what: string;
  readonly key: string;
  /** The create revision of the key, which is the fencing token. */
  readonly token: number;
  /** A revision at which the key was at the front of its queue. */
  readonly revision: number;
  readonly term: LeaseTerm;
}

/** The delay before a held key is watched, so that a briefly held lock costs no watch. */
const WATCH_DELAY_MS = 50;
/**
 * The timeout in milliseconds of the request that checks, after a held key has vanished, whether
 * its lease has ended too. The result only decides the kind of the error.
 */
const LOSS_DIAGNOSIS_TIMEOUT_MS = 100;

/** A lock or leadership that this client holds. Renews its lease, detects its loss, and releases it. */
export class HeldLockOrLeadership {
  readonly key: string;
  readonly token: number;
  readonly #store: ClaimStore;
  readonly #place: AcquiredLockKey;
  readonly #lease: LeaseContext;
  readonly #keepAlive: KeepAlive;
  #released: Promise<void> | undefined;

  constructor(store: ClaimStore, place: AcquiredLockKey) {
    this.key = place.key;
    this.token = place.token;
    this.#store = store;
    this.#place = place;
    this.#lease = store.leases.contextOf(place.term);
    const renew = (options: RequestOptions) =>
      Promise.all([this.#lease.renew(options), this.#read(options)]);
    this.#keepAlive = new KeepAlive(place.term, { ...this.#lease, renew }, {
      expiresLocally: true,
      errorOf: (kind) => new ClaimLostError(place.what, kind),
    });
    const { signal } = this.#keepAlive;
    if (signal.aborted) return;
    const cancel = store.timers.after(WATCH_DELAY_MS, () => this.#watch());
    signal.addEventListener("abort", cancel, { once: true });
  }

  /** Aborted when the lock or leadership is released or lost. */
  get signal(): AbortSignal {
    // After the process was paused, the caller may run before the timer that would report the expiry.
    this.#keepAlive.endIfOverdue();
    return this.#keepAlive.signal;
  }

  /** Releases the lock or leadership. Rejects with a `ClaimLostError` if it was already lost. */
  release(options: RequestOptions): Promise<void> {
    // This comes first, because a listener of the signal may release it too.
    this.#keepAlive.end(new DOMException(`The ${this.#place.what} was released`, "AbortError"));
    if (this.#released !== undefined) return this.#released;
    const { places } = this.#store;
    const { term, term: { id, storeLost } } = this.#place;
    const request = withStoreLostSignal(term, options);
    // Do not track the lease in `places`: in the store that replaced ours, its id may be another
    // client's.
    if (storeLost?.aborted) return this.#released = this.#release(request);
    // If the client closes meanwhile, that aborts this request. It then revokes the leases in `places`.
    places.add(id);
    return this.#released = this.#release(request).catch((error) => {
      if (!(error instanceof ClaimLostError)) this.#released = undefined;
      throw error;
    }).finally(() => places.delete(id));
  }

  /**
   * Releases the lock or leadership, and ignores failures of the store. The lease then expires by
   * itself.
   */
  async abandon(): Promise<void> {
    const { closed } = this.#lease;
    if (closed.aborted) return;
    try {
      await this.release({ timeoutMs: this.#place.term.ttl * 1_000 });
    } catch (error) {
      if (!(error instanceof KvError) && !closed.aborted) throw error;
    }
  }

  /**
   * Runs work and then releases the lock. Returns the work's result only if the lock was held
   * throughout.
   */
  async releaseAfter<T>(work: () => T | Promise<T>): Promise<T> {
    let result: T;
    try {
      result = await work();
    } catch (error) {
      await this.abandon();
      throw error;
    }
    try {
      await this.release({ timeoutMs: this.#place.term.ttl * 1_000 });
    } catch (error) {
      if (!(error instanceof KvError) || error instanceof ClaimLostError) throw error;
      // Wrap the error, or the caller would mistake the release's `outcome` for that of the callback.
      throw new ClaimLostError(this.#place.what, "unreachable", error);
    }
    return result;
  }

  async #release(options: RequestOptions): Promise<void> {
    const { reason } = this.#keepAlive.signal;
    if (reason instanceof ClaimLostError) {
      await this.#lease.revoke(options).catch(() => {});
      await this.#removeOverwritten(options);
      throw reason;
    }
    const deleted = await this.#store.leases.revokeOnce(this.#place.term.id, options);
    if (deleted !== null && deleted > 0) return;
    const wasOverwritten = await this.#removeOverwritten(options);
    const kind = deleted === null ? "lease_ended" : "deleted";
    throw new ClaimLostError(this.#place.what, wasOverwritten ? "overwritten" : kind);
  }

  /**
   * Deletes the key if it may have been overwritten, and returns whether it did. An overwritten key
   * is no longer attached to its lease, and would block the queue forever.
   */
  async #removeOverwritten(options: RequestOptions): Promise<boolean> {
    const { reason } = this.#keepAlive.signal;
    // A process that was paused has seen nothing of what happened to its key.
    const mayBeOverwritten = !(reason instanceof ClaimLostError) || reason.kind === "overwritten" ||
      reason.kind === "paused";
    if (!mayBeOverwritten) return false;
    return await this.#store.removePlace(this, options).catch(() => false);
  }

  #watch(): void {
    const { signal } = this.#keepAlive;
    this.#store.watches.add({
      key: this.key,
      revision: this.#place.revision,
      signal,
      onChange: (entry) => void this.#onState(entry),
      // The next renewal reads the key again if this read fails.
      onGap: () => void this.#read({ signal }).catch(() => {}),
    });
  }

  async #read(options: RequestOptions): Promise<void> {
    const { entries } = await this.#store.entries(this.key, options);
    await this.#onState(entries.find(({ key }) => key === this.key));
  }

  async #onState(entry: Entry | undefined): Promise<void> {
    const { what, term } = this.#place;
    if (entry?.createRevision === this.token) {
      if (isDetachedFromLease(entry, term)) {
        this.#keepAlive.end(new ClaimLostError(what, "overwritten"));
      }
      return;
    }
    const limit = { timeoutMs: LOSS_DIAGNOSIS_TIMEOUT_MS, signal: this.#keepAlive.signal };
    const hasLease = await this.#store.leases.time(term.id, limit).then(Boolean, () => true);
    this.#keepAlive.end(new ClaimLostError(what, hasLease ? "deleted" : "lease_ended"));
  }
}

/**
 * Whether a write has detached a lock's key from its lease. A new value with the same lease does
 * not count.
 */
export function isDetachedFromLease(entry: Entry, { id }: LeaseTerm): boolean {
  return entry.modRevision !== entry.createRevision && entry.lease !== id;
}
