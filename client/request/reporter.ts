// Reports to a program the failures that the client is still retrying. Each cause is reported once
// for as long as it lasts.

import type { AttemptFailure } from "../connection/attempt.ts";
import { KvError, retryableError } from "../kv_error.ts";
import type { Timers } from "../time/timers.ts";

/**
 * A call must have waited this long before its cause is reported, so that a normal failover reports
 * nothing.
 */
export const REPORT_AFTER_WAIT_MS = 3_000;
/**
 * A cause that has not recurred for this time is forgotten, and is reported again if it returns.
 * This is longer than any pause between retries.
 */
const FORGET_REPORTED_CAUSE_MS = 60_000;

/** The error messages of Deno and Node when HTTPS reaches a port without TLS. */
const NON_TLS_PORT_ERROR_PATTERN = /InvalidContentType|wrong version number/;

/** Called with the failure of a call that keeps retrying, and the time for which that call has waited. */
export type OnRetryWait = (cause: KvError, waitedMs: number) => void;

/** The functions through which the parts of a client report problems to `onError` or the console. */
export interface RetryErrorReporter {
  /**
   * Reports why a call is still waiting. Undefined without `onError`, to avoid creating unused errors.
   */
  readonly onWait: OnRetryWait | undefined;
  /**
   * Reports a failure of a mirror or a registration at once. Without `onError`, outages are not
   * reported.
   */
  readonly report: (error: Error) => void;
  /**
   * Prints the cause of a long wait to the console. Undefined with `onError`, since `onWait`
   * reports it then.
   */
  readonly warn: ((error: Error) => void) | undefined;
}

/** Creates a client's {@linkcode RetryErrorReporter}, which reports each cause only once while it lasts. */
export function createRetryErrorReporter(
  timers: Timers,
  onError?: (error: Error) => void,
): RetryErrorReporter {
  /** The last time at which each cause occurred, oldest first. */
  const seen = new Map<string, number>();
  const tell = async (error: Error) => {
    // Messages that differ only in a time, a port or an address count as one cause. But two keys may
    // differ only in a digit, so a message that may name a key is compared whole.
    const mayNameKey = !(error instanceof KvError) || error.code === "precondition_failed";
    const cause = mayNameKey ? error.message : error.message.replace(/\d+/g, "");
    const nowMs = timers.nowMs();
    for (const [each, seenMs] of seen) {
      if (nowMs - seenMs <= FORGET_REPORTED_CAUSE_MS) break;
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
      if (waitedMs >= REPORT_AFTER_WAIT_MS) void tell(cause);
    }),
    report(error) {
      if (onError !== undefined || !isOutage(error)) void tell(error);
    },
    warn: onError === undefined ? tell : undefined,
  };
}

/**
 * The failure to report for a node that responds to pings, but lets calls wait because it has no
 * leader. It is also reported when a watch's stream ends without an error, as when its node stops.
 */
export const NO_LEADER_FAILURE: AttemptFailure = {
  kind: "responded",
  code: "no_leader",
  message: "The node has no leader",
  retryable: true,
  outcome: "not_applied",
};

/**
 * Converts a failed attempt into the error that `onError` gets. Without a response, its code is
 * `timeout`.
 */
export function reportableErrorOf(endpoint: string, failure: AttemptFailure): KvError {
  const code = failure.kind === "responded"
    ? failure.code
    : failure.kind === "unrecognized"
    ? failure.kind
    : "timeout";
  // The call has not ended, so nothing is known of its outcome.
  const hint = NON_TLS_PORT_ERROR_PATTERN.test(failure.message) ? "; the node may expect http" : "";
  return retryableError(code, `Cannot use ${endpoint}: ${failure.message}${hint}`, {
    outcome: "unknown",
  });
}

/** Whether an error is transient. A conflict over a key is not, since somebody must resolve it. */
function isOutage(error: Error): boolean {
  return error instanceof KvError && error.code !== "precondition_failed" &&
    (error.retryable || error.code === "session_expired");
}
