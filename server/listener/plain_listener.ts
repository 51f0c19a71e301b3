/**
 * The listener of a node for programs that are no node: HTTP/1.1 and HTTP/2 without TLS.
 *
 * @module
 */

import type { ListenAddress } from "../config/listen_address.ts";
import { failureResponse, type HttpHandler } from "./message.ts";
import { listen } from "./listener.ts";
import { type Listener, LISTENER_LIMITS } from "./options.ts";
import { Origins } from "../config/origins.ts";

export {
  isLoopback,
  type ListenAddress,
  parseListenAddress,
  urlOfAddress,
} from "../config/listen_address.ts";
export type { Client, HttpHandler, HttpRequest, HttpResponse } from "./message.ts";
export { ByteBudget, type Reservation, SMALL_REQUEST_BYTES } from "../service/byte_budget.ts";
export type { Listener };

/**
 * Opens a port with the default limits. It refuses foreign web pages, and closes WebSockets.
 *
 * @throws {PortTakenError} if another program has it
 */
export function listenPlain(address: ListenAddress, handle: HttpHandler): Listener {
  const origins = new Origins([], [address.host]);
  return listen({
    ...address,
    limits: LISTENER_LIMITS,
    handle: (request) => {
      const { method, headers } = request;
      const host = headers.get("host") ?? null;
      const failure = origins.failureOf({ method, origin: headers.get("origin"), host });
      return failure === null ? handle(request) : failureResponse(failure);
    },
    onPeerSocket: (socket) => socket.terminate(),
    onClientSocket: (socket) => socket.close(1008, "This is no node"),
  });
}
