// The requests that locks and elections send.

import type { Timers } from "../time/timers.ts";
import type { Kv } from "../kv.ts";
import type { RequestOptions } from "../request_options.ts";
import { when, whenCount } from "../txn/compare.ts";
import { type Entry, put, type PutResult, remove } from "../txn/txn_operation.ts";
import type { Value } from "../txn/value.ts";
import { listAllAtOneRevision } from "../watch/listing.ts";
import type { WatchEvent, WatchOptions } from "../watch/watch_event.ts";
import { ClaimWatches } from "./claim_watches.ts";
import type { LeaseTerm } from "./keep_alive.ts";
import type { LeaseContext } from "./lease.ts";
import type { Leases } from "./leases.ts";
import type { LeasesToRevokeOnClose } from "./leases_to_revoke.ts";

/** The parts of a client that a {@linkcode ClaimStore} uses. */
interface ClaimStoreContext {
  readonly kv: Pick<Kv, "put" | "txn" | "listPage" | "watch">;
  readonly leases: Leases;
  readonly places: LeasesToRevokeOnClose;
  readonly timers: Timers;
  /** Returns random numbers in [0, 1). */
  readonly random: () => number;
  /** Whether the client uses WebSockets. */
  readonly hasSockets: boolean;
}

/** The reads, writes and lease requests that the locks and elections of one client need. */
export class ClaimStore {
  readonly timers: Timers;
  /** Returns random numbers in [0, 1). */
  readonly random: () => number;
  readonly places: LeasesToRevokeOnClose;
  readonly watches: ClaimWatches;
  readonly #kv: ClaimStoreContext["kv"];
  readonly #leases: Leases;

  constructor({ kv, leases, places, timers, random, hasSockets }: ClaimStoreContext) {
    this.timers = timers;
    this.random = random;
    this.places = places;
    this.watches = new ClaimWatches({ watch: (options) => kv.watch(options), hasSockets });
    this.#kv = kv;
    this.#leases = leases;
  }

  get waitReason(): Error | undefined {
    return this.#leases.waitReason;
  }

  grant(ttl: number, options: RequestOptions): Promise<LeaseTerm> {
    return this.#leases.grantUnrenewed({ ttl, ...options });
  }

  leaseContext(term: LeaseTerm): LeaseContext {
    return this.#leases.contextOf(term);
  }

  async hasLease(id: string, options: RequestOptions): Promise<boolean> {
    return await this.#leases.time(id, options) !== null;
  }

  /** Revokes a lease, and returns the number of its keys; null if it had ended. */
  revokeOnce(id: string, options: RequestOptions): Promise<number | null> {
    return this.#leases.revokeOnce(id, options);
  }

  put(
    key: string,
    value: Value,
    options: RequestOptions & { readonly lease: string },
  ): Promise<PutResult> {
    return this.#kv.put(key, value, options) as Promise<PutResult>;
  }

  /** Puts a key if no key has the prefix, and returns its create revision; otherwise null. */
  async putFirst(
    prefix: string,
    { key, value, lease }: { readonly key: string; readonly value: Value; readonly lease: string },
    options: RequestOptions,
  ): Promise<number | null> {
    const isEmpty = whenCount({ prefix }).is("=", 0);
    const txn = await this.#kv.txn().if(isEmpty).then(put(key, value, { lease })).commit(options);
    return txn.succeeded ? txn.revision : null;
  }

  /** Deletes a key only if its create revision is `token`. Returns whether it deleted the key. */
  async removePlace(
    { key, token }: { readonly key: string; readonly token: number },
    options: RequestOptions,
  ): Promise<boolean> {
    const isSame = when(key).createRevision("=", token);
    return (await this.#kv.txn().if(isSame).then(remove(key)).commit(options)).succeeded;
  }

  entries(prefix: string, options: RequestOptions): Promise<{
    readonly revision: number;
    readonly entries: readonly Entry[];
  }> {
    return listAllAtOneRevision((page) => this.#kv.listPage(page), { prefix }, options);
  }

  watch(options: WatchOptions): AsyncIterable<WatchEvent> {
    return this.#kv.watch(options);
  }
}
