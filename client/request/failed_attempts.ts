// Chooses the failure that best explains why a request timed out. The last failure often does not,
// since the last attempt may have had too little time left.

import type { Outcome } from "@raftkv/core/api";
import { KvError, retryableError } from "../kv_error.ts";
import type { StoreSelector } from "../nodes/store_choice.ts";
import type { AttemptFailure } from "../connection/attempt.ts";

interface FailedAttempt {
  readonly endpoint: string;
  readonly failure: AttemptFailure;
}

/**
 * The shortest wait without a response that is worth reporting. A shorter one says nothing about
 * the node.
 */
const REPORTED_SILENCE_MS_MIN = 500;

/** Collects the failed attempts of one request, to explain its error. */
export class FailedAttempts {
  #last: FailedAttempt | undefined;
  /** The failure that best explains the problem, not counting attempts that only got no response. */
  #mostInformative: FailedAttempt | undefined;
  /** The endpoints that did not respond at their last attempt. */
  #silent: readonly string[] = [];

  /** Records a failed attempt. */
  add(endpoint: string, failure: AttemptFailure): void {
    const attempt = { endpoint, failure };
    const silentMs = "silentMs" in failure ? failure.silentMs : undefined;
    if (silentMs !== undefined && silentMs < REPORTED_SILENCE_MS_MIN && this.#last !== undefined) {
      return;
    }
    this.#last = attempt;
    this.#silent = this.#silent.filter((each) => each !== endpoint);
    if (silentMs !== undefined) this.#silent = [...this.#silent, endpoint];
    else if (isBetterTimeoutCause(attempt, this.#mostInformative)) this.#mostInformative = attempt;
  }

  /**
   * Returns the message of the last failure. Appends a node's earlier error response if that
   * explains more.
   */
  explain(last: AttemptFailure): string {
    const { endpoint, failure = last } = this.#mostInformative ?? {};
    if (failure === last || failure.kind !== "responded") return last.message;
    return `${last.message} (an earlier response from ${endpoint}: ${failure.message})`;
  }

  /** Describes the failures, as the end of the error message "Gave up after …". */
  describe(): string {
    const others = this.#silent.filter((each) => each !== this.#mostInformative?.endpoint);
    const silent = `no response from ${others.join(", ")}`;
    if (this.#mostInformative === undefined) return `with ${silent}${corsHint(others[0])}`;
    const { endpoint, failure } = this.#mostInformative;
    const isResponse = failure.kind === "responded";
    const which = isResponse && this.#mostInformative !== this.#last ? "response from" : "at";
    const told = `the last ${which} ${endpoint}: ${failure.message}`;
    if (isResponse) return told;
    return `${told}${others.length === 0 ? "" : `; ${silent}`}${corsHint(endpoint)}`;
  }
}

/** Returns the error of a request that is not retried after a failure. */
export function errorOfFinalFailure(failure: AttemptFailure, outcome: Outcome): KvError {
  const { message } = failure;
  if (failure.kind !== "responded") {
    return new KvError(message, { code: "unrecognized", retryable: false, outcome });
  }
  return new KvError(message, { code: failure.code, retryable: failure.retryable, outcome });
}

/** Creates the error of a request that has timed out. */
export function requestTimeoutError(
  { timeoutMs }: { readonly timeoutMs: number },
  { attempts, failures }: { readonly attempts: number; readonly failures: FailedAttempts },
  outcome: Outcome,
): KvError {
  const tries = attempts === 1 ? "one attempt" : `${attempts} attempts`;
  const message = `Gave up after ${Math.round(timeoutMs)} ms and ${tries}, ${failures.describe()}`;
  return retryableError("timeout", message, { outcome });
}

/** Returns the error of a request whose endpoints belong to different clusters. */
export function differentClustersError(
  { split, isSplitTransient }: StoreSelector,
  outcome: Outcome,
): KvError {
  // The members of a restored cluster come back one by one, so the conflict may be temporary.
  const detail = { code: "different_clusters", retryable: isSplitTransient, outcome } as const;
  return new KvError(`The endpoints belong to different clusters: ${split}`, detail);
}

/**
 * Whether a new failure explains a timeout at least as well as an earlier one. An error response
 * other than `timeout` stays the best explanation until another such response arrives, or until the
 * same endpoint refuses a connection or gives an unrecognized response.
 */
function isBetterTimeoutCause(
  { endpoint, failure }: FailedAttempt,
  earlier: FailedAttempt | undefined,
): boolean {
  if (failure.kind === "lost") return earlier === undefined || earlier.failure.kind === "lost";
  if (earlier?.failure.kind !== "responded" || earlier.failure.code === "timeout") return true;
  return failure.kind === "responded" ? failure.code !== "timeout" : endpoint === earlier.endpoint;
}

/**
 * In a web page, returns a hint about `--cors-origin` for an error message, since browsers report a
 * refused origin as a network error. Otherwise returns an empty string.
 */
function corsHint(endpoint: string | undefined): string {
  const origin = (globalThis as { location?: { origin: string } }).location?.origin;
  return origin === undefined || `${endpoint}/`.startsWith(`${origin}/`)
    ? ""
    : `; if the nodes are running, allow this page with --cors-origin ${origin}`;
}
