// An attempt as its request sees it, from its start to its result.

import { isOtherStore, type StoreIdentity } from "@raftkv/core/identity";
import {
  type AttemptFailure,
  type AttemptResult,
  otherStoreFailure,
  unrecognizedResponseFailure,
  writeOutcomeOf,
} from "../connection/attempt.ts";
import { cancelResultBody } from "../connection/http.ts";
import type { MonitoredAttempt } from "../nodes/leader_monitor.ts";
import type { Call } from "../wire/operation.ts";

/** An attempt that was started, and whose result the request has not handled yet. */
export interface OpenAttempt extends MonitoredAttempt {
  /** The time from the start of the request to the start of this attempt. */
  readonly startMs: number;
  /** The client's access token when the attempt started. */
  readonly token: string | undefined;
  readonly ending: AbortController;
  /** Whether the attempt's hedging delay has passed, or the leader that it went to was replaced. */
  isOverdue: boolean;
  /** Whether the attempt's node responded to the last ping since the attempt became overdue. */
  isNodeUp: boolean;
  /**
   * Whether the attempt's WebSocket is ready, and has received any message since the attempt was
   * sent. Always false over HTTP.
   */
  isHeard: () => boolean;
}

/**
 * Returns which of two overdue attempts a third may replace. The older attempt is probably closer
 * to its response, so it stays unless its node is silent or has no leader. The newer one stays too
 * if its socket has received messages and its node has a leader.
 */
export function pickAttemptToReplace(
  [older, newer]: readonly OpenAttempt[],
  lacksLeader: (endpoint: string) => boolean,
): OpenAttempt | undefined {
  if (older === undefined || !newer?.isOverdue) return undefined;
  if (!(older.isHeard() || older.isNodeUp) || lacksLeader(older.endpoint)) return older;
  return newer.isHeard() && !lacksLeader(newer.endpoint) ? undefined : newer;
}

/**
 * The result of an attempt, after checking that it comes from the client's store and has the
 * expected shape.
 */
export type CheckedResult<T> =
  | { readonly kind: "success"; readonly response: T }
  | { readonly kind: "failure"; readonly failure: AttemptFailure };

/**
 * The failure of a write whose session was opened in a store that has since been replaced. The new
 * store may give the same session id to another client.
 */
export const STORE_REPLACED_FAILURE: AttemptFailure = {
  kind: "responded",
  code: "session_expired",
  message: "The session has ended: Its store was replaced",
  retryable: false,
  outcome: "not_applied",
};

/** Accepts a response only from the client's store, and only in the shape that the call expects. */
export function checkResultStoreAndShape<T>(
  result: AttemptResult,
  { call, store, hasSession }: {
    readonly call: Call<T>;
    readonly store: StoreIdentity;
    readonly hasSession: boolean;
  },
): CheckedResult<T> {
  // A node refuses a request for another store only if the request names one, and a proxy may
  // drop that header.
  if (isOtherStore(store, result.from ?? {})) {
    cancelResultBody(result);
    const outcome = result.kind === "success" ? "unknown" : writeOutcomeOf(result.failure);
    return { kind: "failure", failure: otherStoreFailure(outcome) };
  }
  if (result.kind === "failure") {
    return {
      kind: "failure",
      failure: hasSession ? keyReuseAsSessionExpired(result.failure) : result.failure,
    };
  }
  if (call.check(result.body)) return { kind: "success", response: result.body };
  return { kind: "failure", failure: unrecognizedResponseFailure(result.status) };
}

/**
 * Converts `idempotency_key_reused` into `session_expired`. The client uses each sequence number
 * once, so that error has two possible causes. The store may have been replaced unnoticed, and the
 * session's id now belongs to another client. Or an earlier attempt was applied with another token,
 * and only that token gets the result. The outcome of that attempt is then unknown, so the write
 * does not move to a new session.
 */
function keyReuseAsSessionExpired(failure: AttemptFailure): AttemptFailure {
  if (failure.kind !== "responded" || failure.code !== "idempotency_key_reused") return failure;
  const message = `${STORE_REPLACED_FAILURE.message}, or an earlier attempt had another token`;
  return { ...failure, code: "session_expired", message };
}
