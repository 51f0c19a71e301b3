// Sends a large response within its window: in pieces, or whole.

import { ApiError } from "@raftkv/core/api";
import {
  type Pieces,
  type ResponseWindow,
  StreamedResponse,
  type WindowRequest,
} from "../flow/mod.ts";
import { messageOf } from "./adapter.ts";
import type { ClusterContext } from "./context.ts";

/** The window of a body, and the check of its client's permission before each piece. */
export interface BodyOptions extends Partial<Omit<WindowRequest, "connection" | "onEvicted">> {
  readonly check: () => ApiError | null;
}

/**
 * Waits for a window, and returns a body that is created as its client reads.
 *
 * @throws {ApiError} `timeout` if no window becomes free, or the failure of the check
 */
export async function bodyInPieces(
  c: ClusterContext,
  pieces: Pieces,
  { check, ...request }: BodyOptions,
): Promise<ReadableStream<Uint8Array>> {
  const streamed = new StreamedResponse(pieces, { service: c.get("raftkv").service, check });
  const connection = messageOf(c.req.raw)?.connection;
  return ReadableStream.from(await streamed.open({ ...request, connection }));
}

/** Throws the failure of a wait for a window as the HTTP API and Deno KV name it. */
export function throwAsOverloaded(thrown: unknown): never {
  const isTimeout = thrown instanceof ApiError && thrown.code === "timeout";
  throw isTimeout ? new ApiError("overloaded", thrown.message) : thrown;
}

/** Returns the request for a window that holds a whole body, and the values that it is made of. */
export function wholeRequest(c: ClusterContext, bodyBytes: number): WindowRequest {
  // An evicted body stays with its connection, and the listener disconnects those that hold too much.
  const onEvicted = () => {};
  return { sizeBytes: 2 * bodyBytes, connection: messageOf(c.req.raw)?.connection, onEvicted };
}

/** Creates a response, and keeps its window until it is sent. Only the node's own listener tells when that is. */
export async function replyWhole(
  c: ClusterContext,
  window: ResponseWindow,
  respond: () => Response | Promise<Response>,
): Promise<Response> {
  const whenSent = messageOf(c.req.raw)?.whenSent;
  whenSent?.(window.release);
  try {
    return await respond();
  } finally {
    if (whenSent === undefined) window.release();
    else window.onBlocked();
  }
}
