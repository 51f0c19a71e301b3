// An attempt is one try of a request at one endpoint. It ends with a response or a failure.

import type { FailureCode, Outcome } from "@raftkv/core/api";
import type { StoreIdentity } from "@raftkv/core/identity/internal";
import type { RequestScope } from "../time/request_scope.ts";
import type { OperationRequest } from "../wire/operation.ts";
import type { ResponseSource } from "../wire/response_source.ts";

/**
 * The kind of a request. A `write` has an idempotency key. An `idempotent_write` has none, because
 * it may be applied twice. An `admin` request changes the cluster, and must not be repeated if it
 * may have had an effect. Opening a session counts as a `read`, because an unused session does no
 * harm.
 */
export type RequestKind = "read" | "write" | "idempotent_write" | "admin";

/** The failure of an attempt. */
export type AttemptFailure =
  /** No connection was established, so the request was certainly not sent. */
  | { readonly kind: "refused"; readonly message: string }
  /** The connection broke, or no response came in time: the request may have been applied. */
  | {
    readonly kind: "lost";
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
    /** Whether it may be the response to a second copy, after a first one that was applied. */
    readonly mayBeSecondCopy?: true;
  }
  /** The response is not of RaftKV's API. */
  | {
    readonly kind: "unrecognized";
    readonly message: string;
    readonly status: number;
    readonly mayBeSecondCopy?: true;
  };

/** Returns the failure of an attempt that got no response within its time. */
export function silence(limitMs: number): AttemptFailure {
  return {
    kind: "lost",
    message: `No response within ${Math.round(limitMs)} ms`,
    silentMs: limitMs,
  };
}

/** Returns the failure of an attempt at a node of another store. */
export function otherStore(outcome: Outcome): AttemptFailure {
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
    /** Null if there was no response. */
    readonly from: ResponseSource | null;
  };

/**
 * The server's share of an attempt's time, so that it can respond before the client's timer ends.
 */
const SERVER_SHARE = 0.9;
/** The longest timeout that the server accepts. */
const SERVER_MS_MAX = 60_000;

/** An operation to send, and the time limit of its response. */
export interface Attempt {
  readonly operation: OperationRequest;
  readonly request: RequestKind;
  readonly scope: RequestScope;
  readonly limitMs: number;
  /** The longest wait for a sign that the node is up, if the attempt needs one before it is sent. */
  readonly connectMsMax?: number;
  /** The store that it is meant for. A node of another store does not carry it out. */
  readonly store?: StoreIdentity;
}

/**
 * Sends an operation to one endpoint. Rejects only if the caller aborts the request, with its
 * reason.
 */
export type SendRequest = (endpoint: string, attempt: Attempt) => Promise<AttemptResult>;

/** Returns the failure of a response that is not of this API. */
export function unrecognized(status: number): AttemptFailure {
  const message = status === 401
    ? "A proxy or middleware in front of the node refused the credentials (HTTP 401)"
    : `The response (HTTP ${status}) is not from RaftKV, or from a version that this client does not support`;
  return { kind: "unrecognized", status, message };
}

/** Returns the server's part of an attempt's time, in milliseconds. */
export function serverMs(limitMs: number): number {
  return Math.max(1, Math.min(SERVER_MS_MAX, Math.floor(limitMs * SERVER_SHARE)));
}

/**
 * The statuses with which a proxy refuses a request before it forwards it. It may send 408 and 499 later,
 * and `raftkv proxy` sends 409 for an unknown outcome.
 */
const UNFORWARDED: ReadonlySet<number> = new Set(
  [400, 401, 403, 404, 405, 407, 411, 413, 414, 415, 421, 424, 426, 429, 431],
);

/** Returns what one failed attempt says about the fate of a write. */
export function outcomeOf(failure: AttemptFailure): Outcome {
  return "mayBeSecondCopy" in failure ? "unknown" : lastCopyOutcomeOf(failure);
}

/** Returns the same for the last copy of a request that `fetch` may have sent twice. */
export function lastCopyOutcomeOf(failure: AttemptFailure): Outcome {
  switch (failure.kind) {
    case "refused":
      return "not_applied";
    case "lost":
      return "unknown";
    case "responded":
      return failure.outcome;
    case "unrecognized":
      return UNFORWARDED.has(failure.status) ? "not_applied" : "unknown";
  }
}
