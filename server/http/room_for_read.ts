/**
 * The room in the allowance for a large response to a read that is sent as one body.
 *
 * @module
 */

import { ApiError } from "@raftkv/core/api";
import type { Room, RoomRequest } from "../service/response_room.ts";
import { messageOf } from "./adapter.ts";
import type { ApiContext } from "./context.ts";

/** Returns room for a response if it need not wait, and else null. */
export function maybeRoom(c: ApiContext, sizeBytes: number): Room | null {
  return c.get("raftkv").service.budget.responses.maybeAcquire(requestOf(c, sizeBytes));
}

/**
 * Waits for room for a response.
 *
 * @throws {ApiError} `overloaded` after `waitMsMax`
 */
export function awaitRoom(
  c: ApiContext,
  { sizeBytes, waitMsMax }: { readonly sizeBytes: number; readonly waitMsMax: number },
): Promise<Room> {
  const { responses } = c.get("raftkv").service.budget;
  return responses.acquire({ ...requestOf(c, sizeBytes), waitMsMax }).catch((thrown) => {
    throw new ApiError("overloaded", thrown.message);
  });
}

/** Creates a response, and keeps its room until it is sent. Only the node's own listener tells when that is. */
export async function replyInRoom(
  c: ApiContext,
  room: Room,
  respond: () => Response | Promise<Response>,
): Promise<Response> {
  const whenSent = messageOf(c.req.raw)?.whenSent;
  whenSent?.(room.release);
  try {
    return await respond();
  } finally {
    if (whenSent === undefined) room.release();
    else room.onBlocked();
  }
}

function requestOf(c: ApiContext, sizeBytes: number): RoomRequest {
  // An evicted body stays with its connection, and the listener disconnects those that hold too much.
  return { sizeBytes, connection: messageOf(c.req.raw)?.connection, onEvicted: () => {} };
}
