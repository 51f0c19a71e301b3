// An attempt is one try of a request at one endpoint. It ends with a response or a failure.

import type { FailureCode, Outcome } from "@raftkv/core/api";
import type { StoreIdentity } from "@raftkv/core/identity";
import type { Timers } from "../time/timers.ts";
import { type OperationRequest, shouldSendTimeout } from "../wire/operation.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import type { SocketMultiplexer } from "./socket.ts";
import { isFailureBody } from "../wire/response_checks.ts";

/**
 * The kind of a request. A `write` has an idempotency key. An `idempotent_write` has none, because it
 * may be applied twice. An `admin` request, such as a change of members or tokens, must not be
 * repeated if it may have had an effect. Opening a session counts as a `read`, because an unused
 * session does no harm.
 */
export type RequestKind = "read" | "write" | "idempotent_write" | "admin";

/** The failure of an attempt. */
export type AttemptFailure =
  /**
   * `refused`: the request certainly had no effect, because it was not sent or a node of another
   * store did not apply it. `lost`: the request may have been applied, because the connection
   * broke, gave no response, or led to another store.
   */
  | {
    readonly kind: "refused" | "lost";
    readonly message: string;
    /** The time for which the client waited, if no response came. */
    readonly silentMs?: number;
  }
  /** The server responded with a failure. */
  | {
    readonly kind: "responded";
    readonly code: FailureCode;
    readonly message: string;
    readonly retryable: boolean;
    readonly outcome: Outcome;
    /**
     * Set if `fetch` may have resent a write, and this failure may be the response to the second
     * copy, while the first copy was applied.
     */
    readonly mayBeSecondCopy?: true;
  }
  /** The response is not of RaftKV's API. */
  | {
    readonly kind: "unrecognized";
    readonly message: string;
    readonly status: number;
    readonly mayBeSecondCopy?: true;
  };

/** Creates the failure of an attempt that has waited `silentMs` without a response. */
export function silenceFailure(silentMs: number): AttemptFailure {
  return { kind: "lost", message: `No response within ${Math.round(silentMs)} ms`, silentMs };
}

/** Returns the result of an attempt that got no response. */
export function noResponseResult(failure: AttemptFailure): AttemptResult {
  return { kind: "failure", failure, from: null };
}

/** Creates the failure of an attempt that reached a node of a different store than the client's. */
export function otherStoreFailure(outcome: Outcome): AttemptFailure {
  const message = "The node belongs to another store";
  return { kind: outcome === "unknown" ? "lost" : "refused", message };
}

/** The result of an attempt: the content of the response, or a failure. */
export type AttemptResult =
  | {
    readonly kind: "success";
    readonly body: unknown;
    readonly status: number;
    readonly from: ResponseSource;
  }
  | {
    readonly kind: "failure";
    readonly failure: AttemptFailure;
    /** The node that responded; null if there was no response. */
    readonly from: ResponseSource | null;
  };

/**
 * The share of a request's remaining time that is sent to the server as its timeout, so that the
 * server's response arrives before the client gives up.
 */
const SERVER_TIMEOUT_SHARE_OF_TIME_LEFT = 0.9;
/** The longest timeout that the server accepts. */
export const SERVER_TIMEOUT_MS_MAX = 60_000;

/** One try of a request at one endpoint: the operation, and how to send it. */
export interface Attempt {
  readonly operation: OperationRequest;
  /** The key under which the store applies a write at most once. */
  readonly idempotencyKey?: string | undefined;
  readonly request: RequestKind;
  /** Set if the attempt has been sent already, and only its result is missing. */
  readonly sent?: SentAttempt | undefined;
  /** Aborts the attempt. An attempt has no time limit of its own. */
  readonly signal: AbortSignal;
  /** Returns the time that is left until the whole request times out. */
  readonly remainingMs: () => number;
  /** The store that the attempt is meant for. A node of another store refuses it. */
  readonly store?: StoreIdentity;
  /**
   * The longest wait for a connection, after which the attempt fails as `refused`; no limit if not
   * given.
   */
  readonly connectMsMax?: number;
  /**
   * Whether this is the client's own background request. Those do not keep connections from going idle.
   */
  readonly isBackground?: boolean;
  /**
   * Whether a WebSocket ping may be sent instead, because only the responding node's identity matters.
   */
  readonly mayPing?: boolean;
  /**
   * Set if an earlier attempt of the same request still waits at this endpoint: the time at which
   * that one started, by `Timers.nowMs`. This attempt then needs a different connection.
   */
  readonly repeatsMs?: number | undefined;
  /**
   * Called if the attempt is sent on a WebSocket other than the spare. `isHeard` tells whether that
   * socket is ready and has received anything since. Called again, with a function that returns
   * false, if the attempt then moves to HTTP.
   */
  readonly onSocket?: (isHeard: () => boolean) => void;
  /**
   * Set if the attempt opens a watch. Called if it is sent on a WebSocket, on which the messages of
   * the watch then follow with this id.
   */
  readonly onWatchSent?: (socket: SocketMultiplexer, id: number) => void;
  /**
   * Called if a new socket has replaced the attempt's socket, because the network dropped the old
   * one or its node has no leader. The request can then retry at once.
   */
  readonly onStranded?: (() => void) | undefined;
}

/** An attempt that has left on a link (link.ts). */
interface SentAttempt {
  resultFor(attempt: Attempt, timers: Timers): Promise<AttemptResult | null>;
}

/** The abort reasons with which a request cancels one of its attempts without failing itself. */
export const ABORT_REASONS: Readonly<Record<"needless" | "overtaken" | "replaced", DOMException>> =
  {
    needless: new DOMException("An earlier attempt got a response", "AbortError"),
    overtaken: new DOMException("A later attempt got a response", "AbortError"),
    replaced: new DOMException("Replaced by a new attempt", "TimeoutError"),
  };

/** Sends an operation to one endpoint. It does not reject when the attempt's signal is aborted. */
export type SendAttempt = (endpoint: string, attempt: Attempt) => Promise<AttemptResult>;

/** Returns the failure that a response without a result means, by its field `error`. */
export function failureOfResponse(body: unknown, status: number): AttemptFailure {
  return isFailureBody(body)
    ? { ...body.error, kind: "responded" }
    : unrecognizedResponseFailure(status);
}

/** Returns the failure of a response that is not of this API. */
export function unrecognizedResponseFailure(status: number): AttemptFailure {
  const message = status === 401
    ? "A proxy or middleware in front of the node refused the credentials (HTTP 401)"
    : `The response (HTTP ${status}) is not from RaftKV, or from a version that this client does not support`;
  return { kind: "unrecognized", status, message };
}

/** Returns the timeout to send to the node with an attempt, in milliseconds; undefined to send none. */
export function serverTimeoutMsOf(
  { operation, remainingMs }: Pick<Attempt, "operation" | "remainingMs">,
): number | undefined {
  const limitMs = Math.max(
    1,
    Math.min(SERVER_TIMEOUT_MS_MAX, Math.floor(remainingMs() * SERVER_TIMEOUT_SHARE_OF_TIME_LEFT)),
  );
  return shouldSendTimeout(operation.op, limitMs) ? limitMs : undefined;
}

/**
 * The HTTP statuses with which a proxy refuses a request before forwarding it, so that the write
 * was not applied. A proxy may send 408 and 499 after forwarding, and `raftkv proxy` sends 409 for
 * an unknown outcome, so those are not listed.
 */
const NOT_FORWARDED_STATUSES: ReadonlySet<number> = new Set(
  [400, 401, 403, 404, 405, 407, 411, 413, 414, 415, 421, 424, 426, 429, 431],
);

/** Returns what one failed attempt says about the outcome of a write. */
export function writeOutcomeOf(failure: AttemptFailure): Outcome {
  return "mayBeSecondCopy" in failure ? "unknown" : outcomeIgnoringResendsOf(failure);
}

/**
 * Like {@linkcode writeOutcomeOf}, but ignores that `fetch` may have sent an earlier copy of the
 * request.
 */
export function outcomeIgnoringResendsOf(failure: AttemptFailure): Outcome {
  switch (failure.kind) {
    case "refused":
      return "not_applied";
    case "lost":
      return "unknown";
    case "responded":
      // The node cannot rule out an earlier attempt with the same key, but the client knows of those.
      return failure.code === "session_expired" ? "not_applied" : failure.outcome;
    case "unrecognized":
      return NOT_FORWARDED_STATUSES.has(failure.status) ? "not_applied" : "unknown";
  }
}
