/**
 * A node's HTTP listener for use by other programs: HTTP/1.1 and HTTP/2 without TLS.
 *
 * @module
 */

import { copyIfTransient } from "@raftkv/core/codec";
import type { ListenAddress } from "../config/listen_address.ts";
import { failureResponse, type HttpHandler } from "./message.ts";
import { listen } from "./listener.ts";
import { type Listener, LISTENER_LIMITS } from "./options.ts";
import { Origins } from "../config/origins.ts";
import { BUDGET_BYTES_MAX } from "../config/memory_limits.ts";
import { systemHost } from "../host/system_host.ts";
import { ByteBudget as ClockedBudget } from "../flow/mod.ts";

export { isLoopback, parseListenAddress, urlOfAddress } from "../config/listen_address.ts";
export { ALLOW_UNAUTHENTICATED_SETTING, ANY_HOST } from "../config/open_access.ts";
export { Origins };
export type { HttpRequest, HttpResponse } from "./message.ts";
export { SMALL_REQUEST_BYTES } from "../flow/limits.ts";

/**
 * A memory budget that bounds the total size of the large requests that a program processes at a time.
 */
export class ByteBudget extends ClockedBudget {
  /** Creates an unused budget of `sizeBytes` bytes. */
  constructor(sizeBytes: number = BUDGET_BYTES_MAX) {
    super(sizeBytes, systemHost.clock);
  }
}

/**
 * Opens a port with the default limits. It refuses foreign web pages, and closes WebSockets.
 *
 * @throws {PortTakenError} if another program has it
 */
export function listenPlain(address: ListenAddress, handle: HttpHandler): Listener {
  const origins = new Origins([], [address.host]);
  return listen({
    host: systemHost,
    address,
    limits: LISTENER_LIMITS,
    handle: async (request) => {
      const { method, headers } = request;
      const host = headers.get("host") ?? null;
      const failure = origins.denialOf({ method, origin: headers.get("origin"), host });
      if (failure !== null) return failureResponse(failure);
      // The listener frees large bodies after use, and a program may keep its own.
      const response = await handle({ ...request, body: copyIfTransient(request.body) });
      const { body } = response;
      return body instanceof Uint8Array ? { ...response, body: copyIfTransient(body) } : response;
    },
    onPeerSocket: (socket) => socket.terminate(),
    onClientSocket: (socket) =>
      socket.close(1008, "This server is not a node, and accepts no WebSockets"),
  });
}
