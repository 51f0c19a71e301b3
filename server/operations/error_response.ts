/**
 * Converts failures into responses.
 *
 * @module
 */

import { ApiError, CompactedFailure, type FailureBody, FAILURES } from "@raftkv/core/api";
import type { HttpResponse } from "../listener/message.ts";

/** A failure as a response. */
export interface FailureReply {
  /** The HTTP status. */
  readonly status: number;
  /** The body. */
  readonly json: string;
  /** Headers of this failure. */
  readonly headers: Readonly<Record<string, string>>;
}

/** The header of a response to a repeated write. */
export const REPLAYED: Readonly<Record<string, string>> = { "idempotent-replayed": "true" };

/** A failure that was the response to an earlier attempt of the same write. */
export class ReplayedFailure extends ApiError {
  /** Creates it from the first failure. */
  constructor({ code, message, outcome }: ApiError) {
    super(code, message, outcome);
  }
}

/** Returns the failure for an error. Clients learn nothing about unexpected errors. */
export function failureOf(thrown: unknown): ApiError {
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

/** Returns status, body and headers of a failure. */
export function failureReply(failure: ApiError): FailureReply {
  const { status } = FAILURES[failure.code];
  const mayPass = status === 429 ||
    status === 503;
  return {
    status,
    json: JSON.stringify(failureBody(failure)),
    headers: {
      ...(mayPass ? { "retry-after": RETRY_AFTER_SECONDS } : {}),
      ...(status === 401 ? { "www-authenticate": "Bearer" } : {}),
      ...(failure instanceof ReplayedFailure ? REPLAYED : {}),
    },
  };
}

/** Creates a response outside of the app, without the headers that name the node. */
export function failureResponse(failure: ApiError): HttpResponse {
  const { status, json, headers } = failureReply(failure);
  return {
    status,
    headers: { "content-type": "application/json", ...headers },
    body: `${json}\n`,
  };
}

/** About the duration of an election: an earlier retry would fail again. */
const RETRY_AFTER_SECONDS = "1";
