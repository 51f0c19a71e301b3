// Failures as the responses of all interfaces report them.

import { ApiError, CompactedFailure, type FailureBody } from "@raftkv/core/api";

/** A failure that was the response to an earlier attempt of the same write. */
export class ReplayedFailure extends ApiError {
  /** Creates it from the first failure. */
  constructor({ code, message, outcome }: ApiError) {
    super(code, message, outcome);
  }
}

/** Returns the error that a client gets. Clients learn nothing about unexpected errors. */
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
