// The access token of a client. A function is asked for it before the first request, and after refusals.

import { isError, KvError } from "../kv_error.ts";
import type { RequestScope } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";
import type { AttemptFailure } from "./attempt.ts";

/**
 * An access token, or a function that returns the present one. The client calls the function before its
 * first request, and again when a node refuses the token or denies it a permission. If the function then
 * returns the same token, throws or takes over 15 seconds, the refused call fails.
 */
export type TokenSource = string | (() => string | Promise<string>);

/** The shortest time between two calls of the function, however many requests are refused. */
const PAUSE_MS = 250;
/** A call that takes longer counts as failed, so that the next refusal can make another. */
const CALL_MS_MAX = 15_000;
/**
 * The refusals in a row that a request or a watch outlasts: that of a token which was outdated already, and
 * that of the present one. A function may make a new token at each call, and all may be refused.
 */
const REFUSALS_MAX = 2;

/** The circumstances of a failed attempt. */
interface Use {
  /** The client's token at the start of the attempt. */
  readonly used: string | undefined;
  /** The number of refusals in a row, with this one. */
  readonly refusals: number;
  readonly scope: RequestScope;
}

/** Holds the token, and replaces it. */
export class AccessToken {
  /** The token to send; undefined if there is none. */
  current: string | undefined;
  /** Whether requests must wait for {@linkcode AccessToken.load}. */
  isPending = false;
  readonly #source: Exclude<TokenSource, string> | undefined;
  readonly #timers: Timers;
  #asking: Promise<void> | undefined;
  #askedMs = -Infinity;
  /** The reason why the last call has brought no token, as the end of a message. */
  #trouble = "";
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
   * Waits for the first call of the function. If that fails, requests go without a token.
   *
   * @throws {KvError} `timeout` if the time of the scope is over before
   */
  async load(scope: RequestScope): Promise<void> {
    await this.#renew(scope);
    if (!this.isPending) return;
    const detail = { code: "timeout", retryable: true, outcome: "not_applied" } as const;
    throw new KvError("Cannot get the token: The token function has not returned", detail);
  }

  /** Returns a refusal as retryable if there is another token to try. */
  async afterRefusal(
    refusal: AttemptFailure,
    { used, refusals, scope }: Use,
  ): Promise<AttemptFailure> {
    if (this.#source === undefined || refusals > REFUSALS_MAX) return refusal;
    if (this.current === used) await this.#renew(scope);
    if (this.current === used) return { ...refusal, message: refusal.message + this.#trouble };
    return { ...refusal, retryable: true } as AttemptFailure;
  }

  /** Ends a timer, which would keep the process alive. */
  close(): void {
    this.#cancelTimer();
  }

  #renew(scope: RequestScope): Promise<void> {
    this.#asking ??= this.#ask().finally(() => this.#asking = undefined);
    return scope.waitFor(this.#asking, scope.remainingMs);
  }

  async #ask(): Promise<void> {
    const pauseMs = this.#askedMs + PAUSE_MS - this.#timers.nowMs();
    if (pauseMs > 0) {
      await new Promise<void>((end) => this.#cancelTimer = this.#timers.after(pauseMs, end));
    }
    // The first call follows no refusal, so the next need not wait.
    if (!this.isPending) this.#askedMs = this.#timers.nowMs();
    const source = this.#source!;
    const overdue = new Promise<never>((_, reject) => {
      this.#cancelTimer = this.#timers.after(
        CALL_MS_MAX,
        () => reject(new Error("It timed out")),
      );
    });
    try {
      this.current = parseToken(await Promise.race([source(), overdue]));
      this.#trouble = "";
    } catch (error) {
      this.#trouble = ` (the token function failed${isError(error) ? `: ${error.message}` : ""})`;
    }
    this.#cancelTimer();
    this.isPending = false;
  }
}

/** Whether a node has refused a token, so that another token may succeed. */
export function isRefusal(failure: AttemptFailure | KvError): boolean {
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
