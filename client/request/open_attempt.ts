// An attempt as its request sees it, from its start to its result.

import { isOtherStore, type StoreIdentity } from "@raftkv/core/identity/internal";
import {
  type AttemptFailure,
  type AttemptResult,
  otherStore,
  outcomeOf,
  unrecognized,
} from "../connection/attempt.ts";
import { discard } from "../connection/http.ts";
import type { MonitoredAttempt } from "../nodes/leader_monitor.ts";
import type { Call } from "../wire/operation.ts";

/** An attempt whose result the request has not taken yet. */
export interface OpenAttempt extends MonitoredAttempt {
  /** The age of the request at its start. */
  readonly startMs: number;
  /** The client's token at its start. */
  readonly token: string | undefined;
  readonly ending: AbortController;
  /** Whether its share of the time is over. */
  isOverdue: boolean;
  /** Whether its node has answered the last ping since it became overdue. */
  isNodeUp: boolean;
  /** Whether its connection has shown signs of life. Only a socket does. */
  isHeard: () => boolean;
}

/**
 * Returns the one of two overdue attempts that a third may replace. The older has come further, so it stays
 * unless its node cannot serve. Two that are known to be under way both stay.
 */
export function replaceableOf(
  [older, newer]: readonly OpenAttempt[],
  lacksLeader: (endpoint: string) => boolean,
): OpenAttempt | undefined {
  if (older === undefined || !newer?.isOverdue) return undefined;
  if (!(older.isHeard() || older.isNodeUp) || lacksLeader(older.endpoint)) return older;
  return newer.isHeard() && !lacksLeader(newer.endpoint) ? undefined : newer;
}

/** The meaning of an attempt's result for its request. */
export type Verdict<T> =
  | { readonly kind: "success"; readonly response: T }
  | { readonly kind: "failure"; readonly failure: AttemptFailure };

/** Ends a session with its store. In the next one, its id may be that of another client's session. */
export const STORE_REPLACED: AttemptFailure = {
  kind: "responded",
  code: "session_expired",
  message: "The session has ended: Another store has replaced its store",
  retryable: false,
  outcome: "not_applied",
};

/** Judges a result. Only a response of the present store counts, in the shape that the call expects. */
export function verdictOn<T>(
  result: AttemptResult,
  { call, store, hasSession }: {
    readonly call: Call<T>;
    readonly store: StoreIdentity;
    readonly hasSession: boolean;
  },
): Verdict<T> {
  // A node of an earlier release does not refuse a request for another store.
  if (isOtherStore(store, result.from ?? {})) {
    discard(result);
    const outcome = result.kind === "success" ? "unknown" : outcomeOf(result.failure);
    return { kind: "failure", failure: otherStore(outcome) };
  }
  if (result.kind === "failure") {
    return { kind: "failure", failure: hasSession ? inSession(result.failure) : result.failure };
  }
  if (call.check(result.body)) return { kind: "success", response: result.body };
  return { kind: "failure", failure: unrecognized(result.status) };
}

/**
 * Returns a failure as it counts in a session. The client uses each number once, so a reused one proves that
 * the session is another client's: its own was in a store that no id tells from this one. Or an earlier
 * attempt was applied with another token, which alone gets the result. That attempt is then in doubt, so the
 * write does not move to a new session.
 */
function inSession(failure: AttemptFailure): AttemptFailure {
  if (failure.kind !== "responded" || failure.code !== "idempotency_key_reused") return failure;
  const message = `${STORE_REPLACED.message}, or an earlier attempt had another token`;
  return { ...failure, code: "session_expired", message };
}
