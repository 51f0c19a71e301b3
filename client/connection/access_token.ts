// The access token of a client. If the token comes from a function, the client calls that before
// the first request, and again when a node refuses the token.

import { isErrorLike, type KvError, retryableError } from "../kv_error.ts";
import type { RequestScope } from "../time/request_scope.ts";
import { sharesWorkBetweenRequests, type Timers } from "../time/timers.ts";
import type { AttemptFailure } from "./attempt.ts";

/**
 * An access token, or a function that returns the current token. The client calls the function before
 * its first request, and again when a node refuses the token or denies it a permission. If the function
 * then returns the same token, throws or takes over 15 seconds, the refused call fails.
 */
export type TokenSource = string | (() => string | Promise<string>);

/**
 * The shortest time between two token function calls that refusals cause, however many requests are
 * refused.
 */
const TOKEN_REFRESH_INTERVAL_MS_MIN = 250;
/** The timeout of a call of the token function. After it, the next refusal can start a new call. */
const TOKEN_REFRESH_TIMEOUT_MS = 15_000;
/**
 * The number of token refusals after which a request or watch still retries: one for a token that
 * was already outdated, and one for the current token. A limit is needed because the token function
 * may return a new token each time, and all of them may be refused.
 */
const RETRIED_TOKEN_REFUSALS_MAX = 2;

/** Describes an attempt whose token a node has refused. */
interface RefusedAttempt {
  /** The client's token at the start of the attempt. */
  readonly used: string | undefined;
  /**
   * The number of token refusals of the request, including this one. A watch counts only those
   * since its last event or bookmark.
   */
  readonly refusals: number;
  readonly scope: RequestScope;
}

/** Holds a client's access token, and gets a new one from the token function when a node refuses it. */
export class AccessToken {
  /** The token to send; undefined if there is none. */
  current: string | undefined;
  /** Whether the token function has yet to finish its first call. Requests then wait for `load`. */
  isPending = false;
  readonly #source: Exclude<TokenSource, string> | undefined;
  readonly #timers: Timers;
  #pendingCall: Promise<void> | undefined;
  #lastCallMs = -Infinity;
  /** Why the last call of the token function failed, as a suffix for an error message; else empty. */
  #failureSuffix = "";
  #cancelTimer = () => {};

  /** @throws {TypeError} if the token cannot be sent */
  constructor(source: TokenSource | undefined, timers: Timers) {
    this.#timers = timers;
    if (typeof source === "function") {
      this.#source = source;
      this.isPending = true;
    } else if (source !== undefined && source !== null) this.current = parseToken(source);
  }

  /**
   * Waits for the first call of the token function. If that fails, requests go without a token.
   *
   * @throws {KvError} `timeout` if the request times out first
   */
  async load(scope: RequestScope): Promise<void> {
    await this.#renew(scope);
    if (!this.isPending) return;
    throw retryableError("timeout", "Cannot get the token: The token function has not returned");
  }

  /**
   * Handles a refused token: asks the token function for a new one, unless that has already
   * happened or the request has had more than `RETRIED_TOKEN_REFUSALS_MAX` refusals. Returns the
   * failure, marked as retryable if there is now a different token to try.
   */
  async afterRefusal(
    refusal: AttemptFailure,
    { used, refusals, scope }: RefusedAttempt,
  ): Promise<AttemptFailure> {
    if (this.#source === undefined || refusals > RETRIED_TOKEN_REFUSALS_MAX) return refusal;
    if (this.current === used) await this.#renew(scope);
    if (this.current === used) {
      return { ...refusal, message: refusal.message + this.#failureSuffix };
    }
    return { ...refusal, retryable: true } as AttemptFailure;
  }

  /** Cancels the pending timer, which would keep the process alive. */
  close(): void {
    this.#cancelTimer();
  }

  #renew(scope: RequestScope): Promise<void> {
    if (!sharesWorkBetweenRequests()) this.#pendingCall = undefined;
    this.#pendingCall ??= this.#callTokenFunction().finally(() => this.#pendingCall = undefined);
    return scope.waitFor(this.#pendingCall, scope.remainingMs);
  }

  async #callTokenFunction(): Promise<void> {
    const pauseMs = this.#lastCallMs + TOKEN_REFRESH_INTERVAL_MS_MIN - this.#timers.nowMs();
    if (pauseMs > 0) {
      await new Promise<void>((end) => this.#cancelTimer = this.#timers.after(pauseMs, end));
    }
    // The first call is not caused by a refusal, so the second call need not wait for
    // `TOKEN_REFRESH_INTERVAL_MS_MIN`.
    if (!this.isPending) this.#lastCallMs = this.#timers.nowMs();
    const source = this.#source!;
    const overdue = new Promise<never>((_, reject) => {
      this.#cancelTimer = this.#timers.after(
        TOKEN_REFRESH_TIMEOUT_MS,
        () => reject(new Error("It timed out")),
      );
    });
    try {
      this.current = parseToken(await Promise.race([source(), overdue]));
      this.#failureSuffix = "";
    } catch (error) {
      this.#failureSuffix = ` (the token function failed${
        isErrorLike(error) ? `: ${error.message}` : ""
      })`;
    }
    this.#cancelTimer();
    this.isPending = false;
  }
}

/** Whether a failure is about authentication or permissions, so that another token may succeed. */
export function isAuthFailure(failure: AttemptFailure | KvError): boolean {
  return "code" in failure &&
    (failure.code === "unauthenticated" || failure.code === "permission_denied");
}

function parseToken(text: unknown): string {
  const token = typeof text === "string" ? text.trim() : "";
  if (/^[!-~]+$/.test(token)) return token;
  throw new TypeError(
    "Cannot use the token: It is empty, or contains spaces or non-ASCII characters",
  );
}
