// The large responses of etcd's JSON gateway. Each holds room in the allowance until it is sent.

import { Buffer } from "node:buffer";
import { jsonPieces } from "../etcd/protocol/json.ts";
import { heldBytesOf, type Message, type MessageType } from "../etcd/protocol/message_type.ts";
import type { ClusterService } from "../service/kv_service.ts";

/** The node that sends a response, and the connection that takes it. */
export interface Recipient {
  readonly service: Pick<ClusterService, "host" | "budget">;
  readonly connection: object | undefined;
}

/**
 * Waits for room, and returns a body that encodes each piece once the client has taken the last one.
 *
 * @throws {ApiError} `timeout` if no room becomes free
 */
export async function largeBody(
  type: MessageType,
  message: Message,
  { service: { host, budget }, connection }: Recipient,
): Promise<ReadableStream<Uint8Array>> {
  const pieces = jsonPieces(type, message);
  let controller: ReadableStreamDefaultController<Uint8Array>;
  let isEnded = false;
  const end = () => {
    isEnded = true;
    pieces.return(undefined);
    room.release();
  };
  const fail = (reason: unknown) => {
    end();
    controller.error(reason);
  };
  const room = await budget.responses.acquire({
    sizeBytes: heldBytesOf(type, message),
    connection,
    onEvicted: () => fail(new Error("The client has stopped reading")),
  });
  const sendPiece = async () => {
    room.onTaken();
    for (await host.scheduler.pause(); !isEnded;) {
      const { done, value } = pieces.next();
      if (done) {
        end();
        return controller.close();
      }
      if (value !== "") {
        room.onBlocked();
        return controller.enqueue(Buffer.from(value));
      }
      if (host.scheduler.isSpent) await host.scheduler.pause();
    }
  };
  room.onBlocked();
  return new ReadableStream({
    start: (given) => void (controller = given),
    pull: () => sendPiece().catch(fail),
    cancel: end,
  }, { highWaterMark: 0 });
}
