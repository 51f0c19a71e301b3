// An attempt is one try of a request at one endpoint. It ends with a response or a failure.

import type { FailureCode, Outcome } from "@raftkv/core/api";
import type { StoreIdentity } from "@raftkv/core/identity/internal";
import { bytesOfBase64 } from "../wire/base64.ts";
import { isTimed, type OperationRequest } from "../wire/operation.ts";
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
  /**
   * `refused`: no connection was established, so the request was certainly not sent. `lost`: the connection
   * broke or gave no response, so the request may have been applied.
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

/** Returns the failure of an attempt that has had no response for a time. */
export function silence(silentMs: number): AttemptFailure {
  return { kind: "lost", message: `No response within ${Math.round(silentMs)} ms`, silentMs };
}

/** Returns the result of an attempt that got no response. */
export function noResponse(failure: AttemptFailure): AttemptResult {
  return { kind: "failure", failure, from: null };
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

/** Returns the result of a message that has succeeded; null if it is a read whose response needs HTTP. */
export function messageSuccessOf(
  { op, message }: OperationRequest,
  { body, from }: { readonly body: unknown; readonly from: ResponseSource },
): AttemptResult | null {
  if (message !== undefined) {
    const output: Readonly<Record<string, unknown>> = Object(body);
    if (op === "snapshotRead" && output.isLarge === true) return null;
    if (typeof output.message === "string") body = bytesOfBase64(output.message);
  }
  return { kind: "success", body, status: 200, from };
}

/** The server's share of the remaining time, so that its response arrives before the client gives up. */
const SERVER_SHARE = 0.9;
/** The longest timeout that the server accepts. */
export const SERVER_MS_MAX = 60_000;

/** An operation to send to one endpoint. */
export interface Attempt {
  readonly operation: OperationRequest;
  readonly request: RequestKind;
  /** Ends the attempt. An attempt has no time limit of its own. */
  readonly signal: AbortSignal;
  /** Returns the time that its request has left. */
  readonly remainingMs: () => number;
  /** The store that it is meant for. A node of another store does not carry it out. */
  readonly store?: StoreIdentity;
  /** The longest wait for a connection, after which it counts as refused; none if not given. */
  readonly connectMsMax?: number;
  /** Whether the client sends it on its own behalf, so that it keeps no connection open. */
  readonly isBackground?: boolean;
  /**
   * Whether it only needs to learn which node responds, so that a ping on the socket may replace
   * it.
   */
  readonly mayPing?: boolean;
  /**
   * The start of another attempt of its request that waits in vain at this endpoint, by the timers' clock.
   * It then needs another connection.
   */
  readonly repeatsMs?: number | undefined;
  /** Whether it renews a lease, so that this other connection may be the client's spare socket. */
  readonly isRenewal?: boolean;
  /** Called if a socket carries it. The argument tells whether that has shown signs of life since. */
  readonly onSocket?: (isHeard: () => boolean) => void;
  /** Called if a new socket has replaced its own, which was dropped or whose node has no leader. */
  readonly onStranded?: (() => void) | undefined;
}

/** The reasons for which a request ends one of its attempts and does not give up. */
export const ENDINGS: Readonly<Record<"needless" | "overtaken" | "replaced", DOMException>> = {
  needless: new DOMException("An earlier attempt got a response", "AbortError"),
  overtaken: new DOMException("A later attempt got a response", "AbortError"),
  replaced: new DOMException("Replaced by a new attempt", "TimeoutError"),
};

/** Sends an operation to one endpoint. It does not reject when the attempt's signal is aborted. */
export type SendRequest = (endpoint: string, attempt: Attempt) => Promise<AttemptResult>;

/** Returns the failure of a response that is not of this API. */
export function unrecognized(status: number): AttemptFailure {
  const message = status === 401
    ? "A proxy or middleware in front of the node refused the credentials (HTTP 401)"
    : `The response (HTTP ${status}) is not from RaftKV, or from a version that this client does not support`;
  return { kind: "unrecognized", status, message };
}

/** Returns the time limit that the node is told, in milliseconds; undefined if it is told none. */
export function serverMsOf({ operation, remainingMs }: Attempt): number | undefined {
  const limitMs = Math.max(1, Math.min(SERVER_MS_MAX, Math.floor(remainingMs() * SERVER_SHARE)));
  return isTimed(operation.op, limitMs) ? limitMs : undefined;
}

/**
 * The statuses with which a proxy refuses a request before it forwards it. It may send 408 and 499 later,
 * and `raftkv proxy` sends 409 for an unknown outcome.
 */
const UNFORWARDED: ReadonlySet<number> = new Set(
  [400, 401, 403, 404, 405, 407, 411, 413, 414, 415, 421, 424, 426, 429, 431],
);

/** Returns what one failed attempt says about the outcome of a write. */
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
