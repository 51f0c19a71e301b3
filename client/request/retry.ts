// Decides whether and when to retry a request.
//
// Every attempt of a write has the same idempotency key, so a retry is safe while its session
// exists. The outcome of a write depends on all its attempts: if the response to an earlier one was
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

/** A write is retried only with this much time left, unless that is a large share of its timeout. */
const RETRY_MS_MIN = 100;
const RETRY_SHARE_MAX = 1 / 10;
/** The hedging delay as a share of the remaining time, which leaves time to ask other nodes. */
const HEDGE_DELAY_SHARE = 1 / 3;
/** The shortest hedging delay, enough for an election or a slow disk. */
const HEDGE_DELAY_MS_MIN = 1_000;
/** The hedging delay of a request without a time limit: twice the length of an election. */
const HEDGE_DELAY_MS_ENDLESS = 5_000;

/** The time after which every node that is alive has responded. */
export const RESPONSE_MS_MAX: number = SERVER_MS_MAX + 2 * HEDGE_DELAY_MS_ENDLESS;

/** Decides the next step after a failed attempt. */
export function decideRetry(question: RetryQuestion): RetryDecision {
  const { failure, request, timeoutMs } = question;
  const unknown = request !== "read" &&
    (question.mayBeApplied || outcomeOf(failure) === "unknown");
  const nextStep = nextStepOf(question);
  if (nextStep === "final") return { kind: unknown ? "unknown" : "give_up" };
  const afterMs = backoffMs(question.attempts, question.random);
  const isAtRisk = request !== "read" && !unknown;
  if (!hasTimeFor({ startMs: question.elapsedMs + afterMs, timeoutMs, isAtRisk })) {
    return { kind: "timeout", outcome: unknown ? "unknown" : "not_applied" };
  }
  return { kind: nextStep, afterMs };
}

/**
 * Whether enough time is left to start an attempt. With `isAtRisk`, it must also have time for its
 * response, since it would otherwise make the outcome of a write unknown.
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
export function hedgeDelayMsOf(remainingMs: number): number {
  if (remainingMs === Infinity) return HEDGE_DELAY_MS_ENDLESS;
  return Math.min(Math.max(HEDGE_DELAY_MS_MIN, remainingMs * HEDGE_DELAY_SHARE), RESPONSE_MS_MAX);
}

function nextStepOf(question: RetryQuestion): "retry" | "retry_in_new_session" | "final" {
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
