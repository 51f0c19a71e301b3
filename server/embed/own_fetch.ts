// Carries the requests of a program to its own node, without a connection.

import type { Fetch } from "@raftkv/client";
import type { FailureBody } from "@raftkv/core/api";
import type { RunningNode } from "@raftkv/server";
import type { Wording } from "./wording.ts";

/**
 * Returns the `fetch` of a node's own client. That client has no other node to turn to, so it gets a
 * final failure with the cause once the node has ended.
 */
export function ownFetch(node: RunningNode, wording: Wording): Fetch {
  let end: string | null = null;
  node.finished.then(
    () => end = "The node is closed",
    (error) => end = `The node has ended: ${error instanceof Error ? error.message : error}`,
  );
  return async (url, init) => {
    if (end !== null) return endedResponse(end);
    const response = await node.fetch(new Request(url, init));
    return hasAdvice(response) ? await reworded(response, wording) : response;
  };
}

function endedResponse(message: string): Response {
  const body: FailureBody = {
    error: { code: "stopping", message, retryable: false, outcome: "not_applied" },
  };
  return Response.json(body, { status: 503 });
}

/** Whether a response may name a flag. A missing key or a failed condition is frequent, and names none. */
function hasAdvice({ status, headers }: Response): boolean {
  return status >= 400 && status !== 404 && status !== 412 &&
    headers.get("content-type")?.startsWith("application/json") === true;
}

async function reworded(response: Response, wording: Wording): Promise<Response> {
  const { status, headers } = response;
  const body: Partial<FailureBody> = await response.clone().json();
  if (body.error === undefined) return response;
  const error = { ...body.error, message: wording.ofText(body.error.message) };
  return Response.json({ ...body, error }, { status, headers });
}
