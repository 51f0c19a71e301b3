// Failures as the responses of all interfaces report them.

import { ApiError, CompactedFailure, type FailureBody } from "@raftkv/core/api";

/** The failure of an earlier attempt of a write, which is returned again for a retry. */
export class ReplayedFailure extends ApiError {
  constructor({ code, message, outcome }: ApiError) {
    super(code, message, outcome);
  }
}

/**
 * Returns the error that a client gets. Anything but an `ApiError` becomes `internal`, without details.
 */
export function apiErrorOf(thrown: unknown): ApiError {
  return thrown instanceof ApiError ? thrown : new ApiError("internal");
}

/** Returns the JSON of a failure. */
export function failureBody(failure: ApiError): FailureBody {
  const { code, message, retryable, outcome } = failure;
  const detail = failure instanceof CompactedFailure
    ? { compactRevision: failure.compactRevision }
    : {};
  return { error: { code, message, retryable, outcome, ...detail } };
}
