// Decides whether and when to retry a request.
//
// Every attempt of a write has the same idempotency key, so a retry is safe while its session
// exists. The fate of a write depends on all its attempts: if the response to an earlier one was
// lost, a later `not_applied` does not say that the write had no effect.

import type { Outcome } from "@raftkv/core/api";
import {
  type AttemptFailure,
  lastCopyOutcomeOf,
  outcomeOf,
  type RequestKind,
  SERVER_MS_MAX,
} from "../connection/attempt.ts";
import { backoffMs } from "../time/backoff.ts";

/** The state of a request after a failed attempt. */
export interface RetryQuestion {
  readonly failure: AttemptFailure;
  readonly request: RequestKind;
  /** The number of attempts, including this one. */
  readonly attempts: number;
  /** Whether an earlier attempt with the same idempotency key may have been applied. */
  readonly mayBeApplied: boolean;
  readonly elapsedMs: number;
  readonly timeoutMs: number;
  /** A number in [0, 1). */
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

/** The shortest time for which a change risks a retry, unless that is a large share of its time. */
const RETRY_MS_MIN = 100;
const RETRY_SHARE_MAX = 1 / 10;
/** An attempt is alone for this share of the remaining time, so that there is time to ask other nodes. */
const ATTEMPT_SHARE = 1 / 3;
/** The shortest share, enough for an election or a slow disk. */
const SHARE_MS_MIN = 1_000;
/** The share in a request without a time limit: twice the length of an election. */
const SHARE_MS_ENDLESS = 5_000;

/** The time after which every node that is alive has responded. */
export const RESPONSE_MS_MAX: number = SERVER_MS_MAX + 2 * SHARE_MS_ENDLESS;

/** Decides the next step after a failed attempt. */
export function decideRetry(question: RetryQuestion): RetryDecision {
  const { failure, request, timeoutMs } = question;
  const unknown = request !== "read" &&
    (question.mayBeApplied || outcomeOf(failure) === "unknown");
  const verdict = verdictOf(question);
  if (verdict === "final") return { kind: unknown ? "unknown" : "give_up" };
  const afterMs = backoffMs(question.attempts, question.random);
  const isAtRisk = request !== "read" && !unknown;
  if (!hasTimeFor({ startMs: question.elapsedMs + afterMs, timeoutMs, isAtRisk })) {
    return { kind: "timeout", outcome: unknown ? "unknown" : "not_applied" };
  }
  return { kind: verdict, afterMs };
}

/**
 * Whether an attempt is worth its start. One that has no time for its response would only turn a certain
 * outcome, which `isAtRisk` stands for, into an unknown one.
 */
export function hasTimeFor(
  { startMs, timeoutMs, isAtRisk }: {
    readonly startMs: number;
    readonly timeoutMs: number;
    readonly isAtRisk: boolean;
  },
): boolean {
  const neededMs = isAtRisk ? Math.min(RETRY_MS_MIN, timeoutMs * RETRY_SHARE_MAX) : 0;
  return startMs + neededMs < timeoutMs;
}

/** Returns the time after which an attempt is overdue, if its request has `remainingMs` left. */
export function shareMsOf(remainingMs: number): number {
  if (remainingMs === Infinity) return SHARE_MS_ENDLESS;
  return Math.min(Math.max(SHARE_MS_MIN, remainingMs * ATTEMPT_SHARE), RESPONSE_MS_MAX);
}

function verdictOf(question: RetryQuestion): "retry" | "retry_in_new_session" | "final" {
  const { failure, request, mayBeApplied } = question;
  // The last copy decides: after a refusal, another attempt risks no more than that copy did.
  if (request === "admin" && lastCopyOutcomeOf(failure) === "unknown") return "final";
  switch (failure.kind) {
    case "refused":
    case "lost":
      return "retry";
    case "responded":
      // If an earlier attempt may have been applied, the write could be applied twice in a new
      // session.
      if (failure.code === "session_expired" && request === "write") {
        if (!mayBeApplied && outcomeOf(failure) === "not_applied") return "retry_in_new_session";
      }
      return failure.retryable ? "retry" : "final";
    case "unrecognized":
      return failure.status >= 500 || failure.status === 429 ? "retry" : "final";
  }
}
