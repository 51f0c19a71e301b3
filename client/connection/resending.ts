// Keeps `not_applied` certain although a `fetch` may send a request twice. When a reused connection
// breaks, some runtimes send the request again, and report only the outcome of the second copy.
//
// `fetchOnce` avoids that where it can. Elsewhere a failure says nothing about the first copy, unless
// both copies must have the same outcome.

import type { FailureCode } from "@raftkv/core/api";
import type { AttemptFailure } from "./attempt.ts";

/** The errors that depend only on the request's content, so that every copy of it gets the same one. */
const CONTENT_DETERMINED_ERROR_CODES: ReadonlySet<FailureCode> = new Set([
  "invalid_json",
  "invalid_body",
  "invalid_key",
  "invalid_argument",
  "invalid_session",
  "too_many_operations",
  "duplicate_key",
  "tls_required",
  "forbidden_origin",
  "route_not_found",
  "method_not_allowed",
  "body_too_large",
  "value_too_large",
  "unsupported_encoding",
  "headers_too_large",
]);

/**
 * The errors that the store returns after looking up the idempotency key, so that every copy of a
 * write with that key gets the same one.
 */
const IDEMPOTENT_REPLAY_ERROR_CODES: ReadonlySet<FailureCode> = new Set([
  "precondition_failed",
  "future_revision",
  "compacted",
  "not_an_integer",
  "out_of_range",
  "range_too_large",
  "key_not_found",
  "lease_not_found",
  "lease_exists",
  "lease_full",
]);

/**
 * Adjusts the failure of a write that `fetch` may have sent twice, so that it counts as
 * `not_applied` only if both copies must have failed.
 */
export function adjustFailureForResend(
  failure: AttemptFailure,
  { hasIdempotencyKey }: { readonly hasIdempotencyKey: boolean },
): AttemptFailure {
  if (failure.kind !== "responded" && failure.kind !== "unrecognized") {
    return { ...failure, kind: "lost" };
  }
  const isShared = failure.kind === "responded" &&
    (CONTENT_DETERMINED_ERROR_CODES.has(failure.code) ||
      (hasIdempotencyKey && IDEMPOTENT_REPLAY_ERROR_CODES.has(failure.code)));
  return isShared ? failure : { ...failure, mayBeSecondCopy: true };
}
