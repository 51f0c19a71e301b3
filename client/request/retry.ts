// Decides whether and when to retry a request.
//
// Every attempt of a write has the same idempotency key, so a retry is safe while its session
// exists. The outcome of a write depends on all its attempts: if the response to an earlier one was
// lost, a later `not_applied` does not say that the write had no effect.

import type { Outcome } from "@raftkv/core/api";
import {
  type AttemptFailure,
  outcomeIgnoringResendsOf,
  type RequestKind,
  SERVER_TIMEOUT_MS_MAX,
  writeOutcomeOf,
} from "../connection/attempt.ts";
import { backoffMs } from "../time/backoff.ts";

/** The input of {@linkcode decideRetry}: a failed attempt, and the state of its request. */
interface RetryInput {
  readonly failure: AttemptFailure;
  readonly request: RequestKind;
  /** The number of attempts, including this one. */
  readonly attempts: number;
  /** Whether an earlier attempt with the same idempotency key may have been applied. */
  readonly mayBeApplied: boolean;
  readonly elapsedMs: number;
  readonly timeoutMs: number;
  /** A random number in [0, 1), for the jitter of the backoff. */
  readonly random: number;
}

/** The next step after a failed attempt. */
export type RetryDecision =
  /** Wait, then send the same request with the same idempotency key. */
  | { readonly kind: "retry"; readonly afterMs: number }
  /** Wait, then send the request in a new session: the old one has expired. */
  | { readonly kind: "retry_in_new_session"; readonly afterMs: number }
  /** Fail; the write was certainly not applied. */
  | { readonly kind: "give_up" }
  /** Fail; the write may have been applied, or may still be. */
  | { readonly kind: "unknown" }
  /** Fail with a timeout and this outcome. */
  | { readonly kind: "timeout"; readonly outcome: Outcome };

/**
 * The time that must be left to retry a write whose outcome is still certain, since a retry without
 * a response would make it unknown. A write needs as much to be hedged. A tenth of the write's
 * timeout suffices if that is less.
 */
const WRITE_RETRY_RESERVE_MS = 100;
const WRITE_RETRY_RESERVE_TIMEOUT_SHARE = 1 / 10;
/** The hedging delay as a share of the remaining time, which leaves time to ask other nodes. */
const HEDGE_DELAY_SHARE_OF_TIME_LEFT = 1 / 3;
/** The shortest hedging delay, enough for an election or a slow disk. */
const HEDGE_DELAY_MS_MIN = 1_000;
/** The hedging delay of a request without a timeout: more than twice the default election timeout. */
const NO_TIMEOUT_HEDGE_DELAY_MS = 5_000;

/** The time within which any live node responds: the server's longest timeout, plus a margin. */
const LIVE_NODE_RESPONSE_MS_MAX: number = SERVER_TIMEOUT_MS_MAX +
  2 * NO_TIMEOUT_HEDGE_DELAY_MS;

/** Decides the next step after a failed attempt. */
export function decideRetry(input: RetryInput): RetryDecision {
  const { failure, request, timeoutMs } = input;
  const unknown = request !== "read" &&
    (input.mayBeApplied || writeOutcomeOf(failure) === "unknown");
  const nextStep = retryKindIgnoringTimeOf(input);
  if (nextStep === "final") return { kind: unknown ? "unknown" : "give_up" };
  const afterMs = backoffMs(input.attempts, input.random);
  const isAtRisk = request !== "read" && !unknown;
  if (!hasTimeFor({ startMs: input.elapsedMs + afterMs, timeoutMs, isAtRisk })) {
    return { kind: "timeout", outcome: unknown ? "unknown" : "not_applied" };
  }
  return { kind: nextStep, afterMs };
}

/**
 * Whether enough time is left to start an attempt at `startMs`. `isAtRisk` means that an attempt
 * without a response would make a write's outcome unknown, so there must also be time for the response.
 */
export function hasTimeFor(
  { startMs, timeoutMs, isAtRisk }: {
    readonly startMs: number;
    readonly timeoutMs: number;
    readonly isAtRisk: boolean;
  },
): boolean {
  const neededMs = isAtRisk
    ? Math.min(WRITE_RETRY_RESERVE_MS, timeoutMs * WRITE_RETRY_RESERVE_TIMEOUT_SHARE)
    : 0;
  return startMs + neededMs < timeoutMs;
}

/**
 * Returns the time after which an attempt is overdue, if its request has `remainingMs` left. A renewal
 * is of no use after its lease's time to live.
 */
export function hedgeDelayMsOf(remainingMs: number, renewsTtlMs = Infinity): number {
  if (renewsTtlMs < remainingMs) {
    return Math.min(hedgeDelayMsOf(remainingMs), hedgeDelayMsOf(renewsTtlMs));
  }
  if (remainingMs === Infinity) return NO_TIMEOUT_HEDGE_DELAY_MS;
  return Math.min(
    Math.max(HEDGE_DELAY_MS_MIN, remainingMs * HEDGE_DELAY_SHARE_OF_TIME_LEFT),
    LIVE_NODE_RESPONSE_MS_MAX,
  );
}

/** Returns how long an attempt may take. An administrative one is never hedged, and only given up. */
export function overdueDelayMsOf(request: RequestKind | undefined, hedgeDelayMs: number): number {
  return request === "admin" ? LIVE_NODE_RESPONSE_MS_MAX : hedgeDelayMs;
}

function retryKindIgnoringTimeOf(input: RetryInput): "retry" | "retry_in_new_session" | "final" {
  const { failure, request, mayBeApplied } = input;
  // Only the last copy of a resent request counts here. If that was refused, another attempt is no
  // more likely to apply the change twice than that copy was.
  if (request === "admin" && outcomeIgnoringResendsOf(failure) === "unknown") return "final";
  switch (failure.kind) {
    case "refused":
    case "lost":
      return "retry";
    case "responded":
      // If an earlier attempt may have been applied, the write could be applied twice in a new
      // session.
      if (failure.code === "session_expired" && request === "write") {
        if (!mayBeApplied && writeOutcomeOf(failure) === "not_applied") {
          return "retry_in_new_session";
        }
      }
      return failure.retryable ? "retry" : "final";
    case "unrecognized":
      return failure.status >= 500 || failure.status === 429 ? "retry" : "final";
  }
}
