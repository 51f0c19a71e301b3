// Reports to a program the failures that the client is still retrying. Each cause is reported once
// for as long as it lasts.

import type { AttemptFailure } from "../connection/attempt.ts";
import { KvError } from "../kv_error.ts";
import type { Timers } from "../time/timers.ts";

/** The client reports no shorter wait, so that an ordinary failover stays quiet. */
export const QUIET_MS = 3_000;
/** A cause that has not recurred for this time is over. It exceeds the pauses of every retry. */
const FORGET_MS = 60_000;

/** The error messages of Deno and Node when HTTPS reaches a port without TLS. */
const NOT_TLS = /InvalidContentType|wrong version number/;

/** Called with the failure of a call that keeps retrying, and the time for which that call has waited. */
export type OnWait = (cause: KvError, waitedMs: number) => void;

/** The ways in which the parts of a client reach its `onError`. */
export interface Reporter {
  /** Undefined without `onError`, so that no error is made in vain. */
  readonly onWait: OnWait | undefined;
  /** Tells of a failure of a mirror or a registration, at once. */
  readonly report: (error: Error) => void;
  /** Prints the cause of a long wait. Undefined with `onError`, since `onWait` has reported it. */
  readonly warn: ((error: Error) => void) | undefined;
}

/** Returns the reporter of a client. */
export function reporterOf(timers: Timers, onError?: (error: Error) => void): Reporter {
  /** The last time of each cause, oldest first. */
  const seen = new Map<string, number>();
  const tell = async (error: Error) => {
    // Messages that differ only in a time, a port or an address count as one cause. But two keys may
    // differ only in a digit, so a message that may name a key is compared whole.
    const mayNameKey = !(error instanceof KvError) || error.code === "precondition_failed";
    const cause = mayNameKey ? error.message : error.message.replace(/\d+/g, "");
    const nowMs = timers.nowMs();
    for (const [each, seenMs] of seen) {
      if (nowMs - seenMs <= FORGET_MS) break;
      seen.delete(each);
    }
    const isKnown = seen.delete(cause);
    seen.set(cause, nowMs);
    if (isKnown) return;
    try {
      if (onError === undefined) console.warn(`RaftKV: ${error.message}`);
      else await onError(error);
    } catch {
      // An error in `onError` must not end the waiting call.
    }
  };
  return {
    onWait: onError && ((cause, waitedMs) => {
      if (waitedMs >= QUIET_MS) void tell(cause);
    }),
    report(error) {
      if (onError !== undefined || !isOutage(error)) void tell(error);
    },
    warn: onError === undefined ? tell : undefined,
  };
}

/** The failure of a node that responds, but lets calls wait for a leader. */
export const NO_LEADER: AttemptFailure = {
  kind: "responded",
  code: "no_leader",
  message: "The node has no leader",
  retryable: true,
  outcome: "not_applied",
};

/** Returns a failed attempt as the cause of a wait. Without a response, its code is `timeout`. */
export function causeOf(endpoint: string, failure: AttemptFailure): KvError {
  const code = failure.kind === "responded"
    ? failure.code
    : failure.kind === "unrecognized"
    ? failure.kind
    : "timeout";
  // The call has not ended, so nothing is known of its outcome.
  const detail = { code, retryable: true, outcome: "unknown" } as const;
  const hint = NOT_TLS.test(failure.message) ? "; the node may expect http" : "";
  return new KvError(`Cannot use ${endpoint}: ${failure.message}${hint}`, detail);
}

/** Whether a failure is transient. A conflict over a key is not: somebody must resolve it. */
function isOutage(error: Error): boolean {
  return error instanceof KvError && error.code !== "precondition_failed" &&
    (error.retryable || error.code === "session_expired");
}
