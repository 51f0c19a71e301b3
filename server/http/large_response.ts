// Sends a large response, in chunks or whole. Either way the response first reserves a window: a
// share of the node's memory for responses (../flow/response_windows.ts).

import { ApiError } from "@raftkv/core/api";
import type { StateView } from "@raftkv/core/replica";
import {
  type ChunkSource,
  type ResponseMemoryGrant,
  type ResponseMemoryRequest,
  StreamedResponse,
} from "../flow/mod.ts";
import { listenerRequestOf } from "./adapter.ts";
import type { StorelessApiContext } from "./context.ts";

/**
 * The memory to reserve for a streamed body, and `check`, which verifies the client's permission
 * again before each chunk.
 */
interface ChunkedBodyOptions
  extends Partial<Omit<ResponseMemoryRequest, "connection" | "onEvicted">> {
  readonly check: () => ApiError | null;
  /** The view from which the chunks are read. It is disposed of when the body ends or fails. */
  readonly view?: StateView | undefined;
}

/**
 * Waits for a response window (reserved memory), and returns a body whose chunks are created as the
 * client reads them.
 *
 * @throws {ApiError} `timeout` if no window becomes free, or the failure of the check
 */
export async function openChunkedBody(
  c: StorelessApiContext,
  chunks: ChunkSource,
  { check, view, ...request }: ChunkedBodyOptions,
): Promise<ReadableStream<Uint8Array>> {
  const streamed = new StreamedResponse(chunks, { service: c.get("raftkv").service, check, view });
  const connection = listenerRequestOf(c.req.raw)?.connection;
  return ReadableStream.from(await streamed.open({ ...request, connection }));
}

/**
 * Rethrows the failure of a wait for a response window. `timeout` becomes `overloaded`, which is
 * how the HTTP API and Deno KV report it.
 */
export function rethrowTimeoutAsOverloaded(thrown: unknown): never {
  const isTimeout = thrown instanceof ApiError && thrown.code === "timeout";
  throw isTimeout ? new ApiError("overloaded", thrown.message) : thrown;
}

/**
 * Returns the memory reservation for a response that is sent whole: twice the size of the body, to
 * cover the body and the values that it is built from.
 */
export function memoryRequestForWholeBody(
  c: StorelessApiContext,
  bodyBytes: number,
): ResponseMemoryRequest {
  // Eviction cannot take back a body that its connection already holds. The listener disconnects
  // the connections that hold too much memory.
  const onEvicted = () => {};
  return {
    sizeBytes: 2 * bodyBytes,
    connection: listenerRequestOf(c.req.raw)?.connection,
    onEvicted,
  };
}

/**
 * Creates a response, and keeps its memory window reserved until it has been sent. Only the node's own
 * listener reports that; under another server, the window is released once the response is created.
 */
export async function replyHoldingMemoryWindow(
  c: StorelessApiContext,
  window: ResponseMemoryGrant,
  respond: () => Response | Promise<Response>,
): Promise<Response> {
  const whenSent = listenerRequestOf(c.req.raw)?.whenSent;
  whenSent?.(window.release);
  try {
    return await respond();
  } finally {
    if (whenSent === undefined) window.release();
    else window.onBlocked();
  }
}
