/**
 * The listener of a node for programs that are no node: HTTP/1.1 and HTTP/2 without TLS.
 *
 * @module
 */

import type { ListenAddress } from "../config/listen_address.ts";
import type { HttpHandler } from "./message.ts";
import { listen } from "./listener.ts";
import { type Listener, LISTENER_LIMITS } from "./options.ts";
import { Origins, withCors } from "./origin_policy.ts";

export {
  isLoopback,
  type ListenAddress,
  parseListenAddress,
  urlOfAddress,
} from "../config/listen_address.ts";
export type { HttpHandler, HttpRequest, HttpResponse } from "./message.ts";
export { ByteBudget, type Reservation, SMALL_REQUEST_BYTES } from "../service/byte_budget.ts";
export type { Listener };

/**
 * Opens a port with the default limits. It refuses foreign web pages, and closes WebSockets.
 *
 * @throws {PortTakenError} if another program has it
 */
export function listenPlain(address: ListenAddress, handle: HttpHandler): Listener {
  return listen({
    ...address,
    limits: LISTENER_LIMITS,
    handle: withCors(handle, new Origins([], [address.host])),
    onPeerSocket: (socket) => socket.terminate(),
    onClientSocket: (socket) => socket.close(1008, "This is no node"),
  });
}
