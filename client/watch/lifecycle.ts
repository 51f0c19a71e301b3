// The start and the end of a mirror or a registration.

import type { Outcome } from "@raftkv/core/api";
import type { Connections } from "../connection/connections.ts";
import { appendCause, type KvError, retryableError } from "../kv_error.ts";
import {
  NO_LEADER_FAILURE,
  reportableErrorOf,
  type RetryErrorReporter,
} from "../request/reporter.ts";
import { type RequestOptions, TIMEOUT_MS_DEFAULT, timeoutMsOf } from "../request_options.ts";
import { onAbort, RequestScope } from "../time/request_scope.ts";
import type { WatcherContext } from "./watcher.ts";

/** The parts of a client that mirrors and registrations use. */
export interface LifecycleContext
  extends WatcherContext, Pick<RetryErrorReporter, "report" | "warn"> {
  /** The time limit of the client's requests. */
  readonly timeoutMs: number;
  /** Tells a list whether a large page is still arriving. */
  readonly connections: Pick<Connections, "lastPartMs">;
  /** Returns the reason why requests are being retried. */
  readonly waitReason: () => Error | undefined;
}

/** The options of the call that opens a mirror or a registration. */
interface LifecycleOptions extends Pick<RequestOptions, "signal" | "timeoutMs"> {
  /** The name of the mirror or registration in messages, such as `mirror of "flags/"`. */
  readonly what: string;
  /** The `outcome` of the `KvError` that is thrown if a wait times out. */
  readonly outcome: Outcome;
}

/**
 * Manages the start and end of a mirror or a registration. It times out a slow start, or warns about
 * it if there is neither a timeout nor `onError`. It ends when the caller's signal is aborted or the
 * client is closed.
 */
export class MirrorOrRegistrationLifecycle {
  /** The scope whose signal is aborted when the mirror or registration ends. */
  readonly scope: RequestScope;
  /** The last failure that the registration has reported, while it still blocks progress. */
  failure: Error | undefined;
  readonly #context: LifecycleContext;
  readonly #options: LifecycleOptions;
  readonly #cancelTimer: (() => void) | undefined;
  #hasStarted = false;

  constructor(context: LifecycleContext, options: LifecycleOptions) {
    this.#context = context;
    this.#options = options;
    this.#cancelTimer = this.#setTimer();
    this.scope = new RequestScope(context.timers, Infinity, [context.closed, options.signal]);
    if (this.scope.signal.aborted) this.#onEnd();
    else onAbort(this.scope.signal, () => this.#onEnd());
  }

  /** Whether the first load or write has succeeded. */
  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  /**
   * The timeout for each request during a start that has a time limit; else empty. The hedging
   * delay is derived from this timeout.
   */
  get requestLimit(): Pick<RequestOptions, "timeoutMs"> {
    const limitMs = this.#hasStarted ? Infinity : timeoutMsOf(this.#options, Infinity);
    return limitMs < Infinity ? { timeoutMs: Math.min(limitMs, this.#context.timeoutMs) } : {};
  }

  /** Lists the current entries of a watch, with `requestLimit` as the timeout. */
  readonly list: WatcherContext["list"] = (watched) =>
    this.#context.list(watched, this.requestLimit);

  /** Records a successful load or write. */
  onSuccess(): void {
    if (!this.#hasStarted) this.#cancelTimer?.();
    this.#hasStarted = true;
  }

  /** Ends the mirror or registration, by aborting the signal of `scope`. */
  end(reason?: unknown): void {
    this.scope.abort(reason);
  }

  /** Creates the timeout error of a wait, with the likeliest cause attached. */
  timeoutOf(timeoutMs: number): KvError {
    const { what, outcome } = this.#options;
    const message = `Gave up waiting for the ${what} after ${timeoutMs} ms`;
    return appendCause(retryableError("timeout", message, { outcome }), this.#cause());
  }

  #setTimer(): (() => void) | undefined {
    const { warn, timeoutMs: usualMs } = this.#context;
    const timeoutMs = timeoutMsOf(this.#options, Infinity);
    if (timeoutMs < Infinity) {
      return this.#afterPings(timeoutMs, () => this.end(this.timeoutOf(timeoutMs)));
    }
    return warn && this.#afterPings(usualMs < Infinity ? usualMs : TIMEOUT_MS_DEFAULT, () => {
      const waiting = new Error(`Still waiting for the ${this.#options.what}`);
      warn(this.failure ?? appendCause(waiting, this.#cause()));
    });
  }

  /**
   * Calls `ring` after a delay, and pings all nodes halfway through it. Only a ping tells a node
   * without a leader from a silent one, which the message needs. Returns a function that cancels
   * both timers.
   */
  #afterPings(delayMs: number, ring: () => void): () => void {
    const { timers, endpoints, check } = this.#context;
    const ping = () => endpoints.urls.forEach((url) => void check(url));
    const cancels = [timers.after(delayMs / 2, ping), timers.after(delayMs, ring)];
    return () => cancels.forEach((cancel) => cancel());
  }

  #cause(): Error {
    const { endpoints, waitReason } = this.#context;
    const leaderless = endpoints.responsiveUrls.find((url) => endpoints.lacksLeader(url));
    const outage = leaderless === undefined
      ? waitReason()
      : reportableErrorOf(leaderless, NO_LEADER_FAILURE);
    return outage ?? this.failure ?? new Error(`No result from ${endpoints.urls.join(", ")}`);
  }

  #onEnd(): void {
    this.#cancelTimer?.();
    this.scope.dispose();
    if (!this.#hasStarted || this.scope.signal.reason?.name !== "TimeoutError") return;
    const message = `Closed the ${this.#options.what}: Its signal has timed out; ` +
      "to limit only the wait at the start, use timeoutMs";
    this.#context.report(new Error(message, { cause: this.scope.signal.reason }));
  }
}
