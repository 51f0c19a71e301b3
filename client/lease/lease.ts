// A lease that is renewed in the background.

import { asyncMethods, refuseSurplus } from "@raftkv/core/api";
import { KeepAlive, type KeepAliveContext, type LeaseTerm } from "./keep_alive.ts";
import { KvError, nullOnErrorCode } from "../kv_error.ts";
import { REQUEST_OPTIONS, type RequestOptions } from "../request_options.ts";
import { checkOptionNames } from "../option_names.ts";

/** The functions of the client that renew and revoke a lease. */
export interface LeaseContext extends KeepAliveContext {
  /** Sends the request that revokes the lease. */
  readonly revoke: (options: RequestOptions) => Promise<unknown>;
}

/**
 * A lease that is renewed in the background. It counts as lost if no renewal succeeds within its time
 * to live, as in a long outage. Keys that are attached to it are deleted when it ends.
 *
 * ```ts
 * import { connect } from "@raftkv/client";
 *
 * await using kv = connect({ endpoints: ["http://localhost:8001"] });
 * await using lease = await kv.lease({ ttl: 15 });
 * await kv.put("services/web/1", "http://10.0.0.7:80", { lease });
 * lease.signal.throwIfAborted(); // fails once the lease is lost
 * ```
 *
 * Its time is counted from when the last successful renewal was *sent*, by the local monotonic
 * clock; the store counts from a later time. So `signal` is aborted before the keys expire, unless
 * the local clock is slower than the leader's or this process is paused. A revocation by another
 * client is noticed only at the next renewal. Use a fencing token where that matters.
 */
export class Lease implements AsyncDisposable {
  /** The id of the lease in the store. */
  readonly id: string;
  /** The time to live in seconds, which each renewal restores. */
  readonly ttl: number;
  readonly #context: LeaseContext;
  readonly #keepAlive: KeepAlive;

  /** Starts to renew a granted lease. */
  constructor(term: LeaseTerm, context: LeaseContext) {
    this.id = term.id;
    this.ttl = term.ttl;
    this.#context = context;
    this.#keepAlive = new KeepAlive(term, context, { expiresLocally: true });
  }

  /** Aborted when the lease is lost or revoked: stop the work that it protects. */
  get signal(): AbortSignal {
    return this.#keepAlive.signal;
  }

  /**
   * Revokes the lease, which deletes its keys. Does nothing if it has ended.
   *
   * @example
   * ```ts
   * declare const lease: Lease;
   * await lease.revoke();
   * ```
   */
  async revoke(options: RequestOptions = {}): Promise<void> {
    checkOptionNames(options, REQUEST_OPTIONS);
    this.#keepAlive.end(new DOMException("The lease was revoked", "AbortError"));
    await nullOnErrorCode("lease_not_found", this.#context.revoke(options));
  }

  /**
   * Revokes the lease, for `await using`. If the store is unreachable it does not throw, and the
   * lease expires.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#context.closed.aborted) return;
    try {
      await this.revoke({ timeoutMs: this.ttl * 1_000 });
    } catch (error) {
      if (!(error instanceof KvError) && !this.#context.closed.aborted) throw error;
    }
  }
}

refuseSurplus(Lease.prototype, asyncMethods(1, "revoke"));
