// What the calls of a program get once its node has ended. Its client has no other node to try, so the
// failure is not retryable, and names the cause.

import { errorMessageOf } from "@raftkv/core";
import type { DirectResponse, Outcome } from "@raftkv/core/api";

/** Says that a node has failed with an error, or was closed if that is null. */
export function describeNodeEnd(error: unknown): string {
  return error === null ? "The node is closed" : `The node has ended: ${errorMessageOf(error)}`;
}

/** Returns the response to a call of a node that has ended. */
export function nodeEndedFailure(message: string, outcome: Outcome): DirectResponse {
  const error = { code: "stopping", message, retryable: false, outcome } as const;
  return { error, from: { nodeId: null, leaderId: null } };
}

/** Returns that response over HTTP. */
export function nodeEndedResponse(message: string, outcome: Outcome): Response {
  return Response.json({ error: nodeEndedFailure(message, outcome).error }, { status: 503 });
}
