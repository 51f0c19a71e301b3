// What the calls of a program get once its node has ended. Its client has no other node to try, so the
// failure is not retryable, and names the cause.

import { errorMessageOf } from "@raftkv/core";
import type { FailureBody, Outcome } from "@raftkv/core/api";

/** Says that a node has failed with an error, or was closed if that is null. */
export function describeNodeEnd(error: unknown): string {
  return error === null ? "The node is closed" : `The node has ended: ${errorMessageOf(error)}`;
}

/** Returns the response to a call of a node that has ended. */
export function nodeEndedResponse(message: string, outcome: Outcome): Response {
  const body: FailureBody = { error: { code: "stopping", message, retryable: false, outcome } };
  return Response.json(body, { status: 503 });
}
