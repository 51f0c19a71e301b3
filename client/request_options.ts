// The options of every request.

import type { OptionNames } from "./option_names.ts";

/** The default timeout of a request in milliseconds, if neither the client nor the call sets one. */
export const TIMEOUT_MS_DEFAULT: number = 10_000;

/** The time limit of a request, and a signal that aborts it. */
export interface RequestOptions {
  /** Ends the request; it rejects with the signal's reason. A write may still be applied then. */
  readonly signal?: AbortSignal;
  /**
   * Milliseconds for the request with all its retries; the client's `timeoutMs` if not given. With
   * `Infinity`, it keeps retrying through an outage of any length, until the signal is aborted.
   */
  readonly timeoutMs?: number;
  /** Names the request in the logs of the nodes and in the audit: up to 128 visible ASCII characters. */
  readonly requestId?: string;
}

export const REQUEST_OPTIONS: OptionNames<RequestOptions> = {
  signal: true,
  timeoutMs: true,
  requestId: true,
};

// The keys of internal options are symbols, so that `checkOptionNames` does not see them.
export const STORE_LOST: unique symbol = Symbol("storeLost");
export const RENEWS_TTL_MS: unique symbol = Symbol("renewsTtlMs");

/** The internal options of a request that refers to one of this client's leases. */
export interface LeaseRequestOptions extends RequestOptions {
  /**
   * Aborts the request like `signal`, when an empty store has replaced the one that granted the
   * lease. In the new store, the same lease id may belong to another client.
   */
  readonly [STORE_LOST]?: AbortSignal | undefined;
  /** The lease's time to live in milliseconds, if the request is part of a renewal. */
  readonly [RENEWS_TTL_MS]?: number;
}

/**
 * Returns the time limit of a request.
 *
 * @throws {RangeError} if it is `NaN`, for example from an unset variable: the request would never end
 */
export function timeoutMsOf(
  { timeoutMs }: Pick<RequestOptions, "timeoutMs">,
  defaultMs: number,
): number {
  if (!Number.isNaN(Number(timeoutMs ?? defaultMs))) return timeoutMs ?? defaultMs;
  throw new RangeError(`Invalid timeout: timeoutMs is ${timeoutMs}`);
}
