// The leases of a client: grants, adopts and reads them.

import type { LeaseTime } from "@raftkv/core/api";
import type { Discovery } from "../nodes/discovery.ts";
import { callOf } from "../wire/operation.ts";
import { isAuthFailure } from "../connection/access_token.ts";
import { KvError, nullOnErrorCode } from "../kv_error.ts";
import type { OnRetryWait } from "../request/reporter.ts";
import { type LeaseTerm, renewIfLocallyExpired, withStoreLostSignal } from "./keep_alive.ts";
import { Lease, type LeaseContext } from "./lease.ts";
import {
  consistencyAndRevisionOf,
  LEASE_OPTIONS,
  type LeaseOptions,
  READ_OPTIONS,
  type ReadOptions,
} from "../options.ts";
import { REQUEST_OPTIONS, type RequestOptions } from "../request_options.ts";
import type { Requester } from "../request/requester.ts";
import type { Timers } from "../time/timers.ts";
import { checkOptionNames } from "../option_names.ts";

interface LeasesContext {
  readonly requester: Requester;
  readonly onWait?: OnRetryWait | undefined;
  readonly discovery: Pick<Discovery, "storeLost">;
  readonly timers: Timers;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
}

/** Grants, adopts, revokes and reads leases for one client. */
export class Leases {
  readonly #context: LeasesContext;

  constructor(context: LeasesContext) {
    this.#context = context;
  }

  async grant(options: LeaseOptions): Promise<Lease> {
    checkOptionNames(options, LEASE_OPTIONS);
    return await this.#leaseOf(await this.grantUnrenewed(options), options);
  }

  /** Grants a lease and does not renew it. */
  async grantUnrenewed({ ttl, ...options }: LeaseOptions): Promise<LeaseTerm> {
    const { requester, discovery, timers } = this.#context;
    const sentMs = timers.nowMs();
    const { lease } = await requester.write(callOf("leaseGrant", { ttl }), options);
    return { id: lease, ttl, sentMs, storeLost: discovery.storeLost };
  }

  async adopt(id: string, options: RequestOptions): Promise<Lease> {
    checkOptionNames(options, REQUEST_OPTIONS);
    const sentMs = this.#context.timers.nowMs();
    await this.#change("leaseKeepAlive", id, options);
    const { storeLost } = this.#context.discovery;
    const { grantedTtl } = await this.#time(id, options);
    return await this.#leaseOf({ id, ttl: grantedTtl, sentMs, storeLost }, options);
  }

  /** Returns the functions that renew and revoke a lease. */
  contextOf(term: LeaseTerm): LeaseContext {
    const { timers, closed, onWait } = this.#context;
    return {
      timers,
      closed,
      renew: (limit) =>
        this.#change("leaseKeepAlive", term.id, withStoreLostSignal(term, limit)).catch((error) => {
          // `KeepAlive` retries the renewal, so no caller would otherwise see this failure.
          if (error instanceof KvError && isAuthFailure(error)) onWait?.(error, Infinity);
          throw error;
        }),
      revoke: (limit) => this.#change("leaseRevoke", term.id, withStoreLostSignal(term, limit)),
    };
  }

  /**
   * Revokes a lease, and returns the number of keys that this deleted; null if the lease had
   * already ended. It is sent with an idempotency key, so that a retry gets the response of the
   * attempt that was applied.
   */
  async revokeOnce(id: string, options: RequestOptions): Promise<number | null> {
    const revoked = this.#context.requester.write(callOf("leaseRevoke", { lease: id }), options);
    return (await nullOnErrorCode("lease_not_found", revoked))?.deleted ?? null;
  }

  async time(id: string, options: ReadOptions): Promise<LeaseTime | null> {
    checkOptionNames(options, READ_OPTIONS);
    return await nullOnErrorCode("lease_not_found", this.#time(id, options));
  }

  async *ids(options: ReadOptions): AsyncGenerator<string, void, undefined> {
    checkOptionNames(options, READ_OPTIONS);
    let after: string | undefined;
    for (;;) {
      const call = callOf("leases", { after, ...consistencyAndRevisionOf(options) });
      const { leases, more } = await this.#context.requester.read(call, options);
      yield* leases;
      after = leases.at(-1);
      if (!more || after === undefined) return;
    }
  }

  #time(id: string, options: ReadOptions): Promise<LeaseTime> {
    const call = callOf("leaseTimeToLive", { lease: id, ...consistencyAndRevisionOf(options) });
    return this.#context.requester.read(call, options);
  }

  /** Renews or revokes a lease: both may be applied twice, so they need no session. */
  #change(
    op: "leaseKeepAlive" | "leaseRevoke",
    id: string,
    options: RequestOptions,
  ): Promise<unknown> {
    return this.#context.requester.idempotentWrite(callOf(op, { lease: id }), options);
  }

  async #leaseOf(term: LeaseTerm, options: RequestOptions): Promise<Lease> {
    const context = this.contextOf(term);
    return new Lease(await renewIfLocallyExpired(term, context, options), context);
  }
}
