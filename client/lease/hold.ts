// Keeps the first place in the queue of a lock or an election, and notices when it is gone.
//
// A watch of the key reports a loss at once. A watch may hang at a node that has failed, so each
// renewal of the lease also reads the key.

import { KvError } from "../kv_error.ts";
import type { RequestOptions } from "../request_options.ts";
import type { Entry } from "../txn/txn_operation.ts";
import { ClaimLostError } from "./claim_lost_error.ts";
import type { ClaimStore } from "./claim_store.ts";
import { inStoreOf, KeepAlive, type LeaseTerm } from "./keep_alive.ts";
import type { LeaseContext } from "./lease.ts";

/** A key that is the first in its queue. */
export interface FirstPlace {
  /** The name of what is held, such as `lock nightly`. */
  readonly what: string;
  readonly key: string;
  /** The create revision of the key. */
  readonly token: number;
  /** A revision at which the key was the first. */
  readonly revision: number;
  readonly term: LeaseTerm;
}

/** The time for which a key is held before it is watched, so that a short lock costs no watch. */
const WATCH_DELAY_MS = 50;
/** The longest time that a holder spends to find out why its key is gone, in milliseconds. */
const INQUIRY_MS_MAX = 100;

/** The hold of one client on one key. */
export class Hold {
  readonly key: string;
  readonly token: number;
  readonly #store: ClaimStore;
  readonly #place: FirstPlace;
  readonly #lease: LeaseContext;
  readonly #keepAlive: KeepAlive;
  #released: Promise<void> | undefined;

  constructor(store: ClaimStore, place: FirstPlace) {
    this.key = place.key;
    this.token = place.token;
    this.#store = store;
    this.#place = place;
    this.#lease = store.leaseContext(place.term);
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

  /** Aborted when the hold ends. */
  get signal(): AbortSignal {
    // After a pause the caller runs before the timer that would end the hold.
    this.#keepAlive.endIfOverdue();
    return this.#keepAlive.signal;
  }

  /** Gives up the key, and rejects unless it was held until then. */
  release(options: RequestOptions): Promise<void> {
    // This comes first, because a listener of the signal may release it too.
    this.#keepAlive.end(new DOMException(`The ${this.#place.what} was released`, "AbortError"));
    if (this.#released !== undefined) return this.#released;
    const { places } = this.#store;
    const { term, term: { id, storeLost } } = this.#place;
    const request = inStoreOf(term, options);
    // A place with this id would be one in the next store.
    if (storeLost?.aborted) return this.#released = this.#release(request);
    // A client that closes meanwhile abandons this request, and gives up its places instead.
    places.add(id);
    return this.#released = this.#release(request).catch((error) => {
      if (!(error instanceof ClaimLostError)) this.#released = undefined;
      throw error;
    }).finally(() => places.delete(id));
  }

  /** Gives up the key if the store can be reached. Otherwise the lease expires. */
  async abandon(): Promise<void> {
    const { closed } = this.#lease;
    if (closed.aborted) return;
    try {
      await this.release({ timeoutMs: this.#place.term.ttl * 1_000 });
    } catch (error) {
      if (!(error instanceof KvError) && !closed.aborted) throw error;
    }
  }

  /** Runs work and gives up the key. Returns the result only if the key was held until then. */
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
      // The outcome of the release would pass for that of the callback.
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
    const deleted = await this.#store.revokeOnce(this.#place.term.id, options);
    if (deleted !== null && deleted > 0) return;
    const wasOverwritten = await this.#removeOverwritten(options);
    const kind = deleted === null ? "lease_ended" : "deleted";
    throw new ClaimLostError(this.#place.what, wasOverwritten ? "overwritten" : kind);
  }

  /** An overwritten key has left its lease, and would block the queue for good. */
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
      if (isOverwritten(entry, term)) this.#keepAlive.end(new ClaimLostError(what, "overwritten"));
      return;
    }
    const limit = { timeoutMs: INQUIRY_MS_MAX, signal: this.#keepAlive.signal };
    const hasLease = await this.#store.hasLease(term.id, limit).catch(() => true);
    this.#keepAlive.end(new ClaimLostError(what, hasLease ? "deleted" : "lease_ended"));
  }
}

/** Whether a write has taken a key from its lease. A new value with the same lease keeps the place. */
export function isOverwritten(entry: Entry, { id }: LeaseTerm): boolean {
  return entry.modRevision !== entry.createRevision && entry.lease !== id;
}
