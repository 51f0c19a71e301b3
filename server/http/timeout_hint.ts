// Adds a hint about units to timeout errors. A plain number means milliseconds in `?timeout=`, but
// seconds on the command line. The code that fails a request has only the parsed time, so the hint
// is added here.

import { ApiError, type FailureCode } from "@raftkv/core/api";
import type { StorelessApiContext } from "./context.ts";

/** The failures with which a request ends when its time is up. */
const TIMEOUT_CODES: readonly FailureCode[] = [
  "timeout",
  "no_leader",
  "too_stale",
  "revision_not_reached",
];

/**
 * Adds a hint about units to a timeout failure if the request's `?timeout=` has no unit. Returns
 * any other failure unchanged.
 */
export function withTimeoutUnitHint(c: StorelessApiContext, failure: ApiError): ApiError {
  const { code, message, outcome } = failure;
  if (!TIMEOUT_CODES.includes(code)) return failure;
  const timeout = new URLSearchParams(c.get("raftkv").query).get("timeout") ?? "";
  if (!/^[\d.]{1,16}$/.test(timeout)) return failure;
  const hint = `timeout=${timeout} means ${timeout} ms; seconds need a unit, as in timeout=5s.`;
  return new ApiError(code, `${message} ${hint}`, outcome);
}
