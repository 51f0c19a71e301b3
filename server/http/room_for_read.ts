// The room in the allowance for a large response to a read that is sent as one body.

import { ApiError } from "@raftkv/core/api";
import { type Executed, type ReadCall, repeatRead } from "../service/service_call.ts";
import type { Room, RoomRequest } from "../flow/response_windows.ts";
import { messageOf } from "./adapter.ts";
import type { ApiContext } from "./context.ts";

/** A read with a large response. */
export interface LargeRead<Result> {
  readonly call: ReadCall<Result>;
  readonly sizeBytes: number;
  readonly respond: (c: ApiContext, executed: Executed<Result>) => Response | Promise<Response>;
}

/**
 * Responds to a read that was executed. If it must wait for room, the node drops its result and repeats it
 * later, so that waiting takes no memory. No closure of the caller may refer to the result.
 */
export function replyLarge<Result>(
  c: ApiContext,
  executed: Executed<Result>,
  read: LargeRead<Result>,
): Promise<Response> {
  const room = c.get("raftkv").service.budget.responses.maybeAcquire(requestOf(c, read.sizeBytes));
  return room === null ? readAgain(c, read) : replyInRoom(c, room, () => read.respond(c, executed));
}

async function readAgain<Result>(
  c: ApiContext,
  { call, sizeBytes, respond }: LargeRead<Result>,
): Promise<Response> {
  const { service, caller } = c.get("raftkv");
  const room = await awaitRoom(c, { sizeBytes, waitMsMax: call.timeoutMs });
  return replyInRoom(c, room, async () => respond(c, await repeatRead(service, call, caller)));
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
