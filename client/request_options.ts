// The options of every request.

/** The time limit of a client's requests, unless its options have another. */
export const TIMEOUT_MS_DEFAULT: number = 10_000;

/** The time limit of a request, and a signal that aborts it. */
export interface RequestOptions {
  /** Ends the request; it rejects with the signal's reason. A write may still be applied then. */
  readonly signal?: AbortSignal;
  /**
   * Milliseconds for the request with all its retries; the client's own if not given. `Infinity`
   * continues through an outage of any length, until the signal ends it.
   */
  readonly timeoutMs?: number;
  /** Names the request in the logs of the nodes and in the audit: up to 128 visible ASCII characters. */
  readonly requestId?: string;
}

/** The options of a request that names a lease of this client. */
export interface LeaseRequestOptions extends RequestOptions {
  /** Ends the request like `signal`: in the next store, the id may be that of another client's lease. */
  readonly storeLost?: AbortSignal | undefined;
  /** The lease's time to live in milliseconds, if the request is part of a renewal. */
  readonly renewsTtlMs?: number;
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
