// Accepts WebSockets under `Deno.serve`. The node's own listener takes them before they reach the app.

import { Hono } from "hono";
import type { Origins } from "../config/origins.ts";
import { type ClientSocket, SUBPROTOCOL, WEBSOCKET_PATH } from "../listener/client_socket.ts";
import { upgradeFailure } from "../listener/websocket_upgrade.ts";
import type { WebSocketConnections } from "../websocket/websocket_connections.ts";
import { ApiError } from "@raftkv/core/api";
import { listenerRequestOf } from "./adapter.ts";
import type { ApiEnv } from "./context.ts";

/** Creates the sub-app that hands WebSockets to the node. */
export function webSocketRoutes(sockets: WebSocketConnections, origins: Origins): Hono<ApiEnv> {
  return new Hono<ApiEnv>().get(WEBSOCKET_PATH, (c) => {
    const { raw } = c.req;
    const { service, caller } = c.get("raftkv");
    const isUpgrade = c.req.header("upgrade")?.toLowerCase() === "websocket";
    if (!isUpgrade || listenerRequestOf(raw) !== undefined) throw new ApiError("route_not_found");
    if (service.isStopping) throw new ApiError("stopping");
    const headers = new Map(raw.headers);
    const failure = upgradeFailure({ path: WEBSOCKET_PATH, headers, failure: null }, origins);
    if (failure !== null) throw failure;
    if (isCopiedRequest(raw)) {
      throw new ApiError(
        "route_not_found",
        "WebSockets need the request of Deno.serve, not a copy: Use app.route or node.handler.",
      );
    }
    const { socket, response } = upgradeToWebSocket(raw);
    // Wait for `open`: middleware may still replace the response, and the socket then fires no
    // event at all.
    socket.onopen = () => {
      if (service.isStopping) socket.close(1012, "The node is shutting down");
      else sockets.accept(clientSocketOf(socket), caller);
    };
    return response;
  });
}

/**
 * Whether a request is a copy of the one that `Deno.serve` made. Only the original has immutable
 * headers. Deno would upgrade a copy without an error, and leave the client waiting.
 */
function isCopiedRequest({ headers }: Request): boolean {
  try {
    headers.set("upgrade", "websocket");
    return true;
  } catch {
    return false;
  }
}

function upgradeToWebSocket(request: Request): Deno.WebSocketUpgrade {
  const options = request.headers.has("sec-websocket-protocol") ? { protocol: SUBPROTOCOL } : {};
  try {
    return Deno.upgradeWebSocket(request, options);
  } catch {
    throw new ApiError("invalid_argument", "This request cannot be upgraded to a WebSocket.");
  }
}

/** Adapts an open standard `WebSocket` to the `ClientSocket` interface. */
function clientSocketOf(socket: WebSocket): ClientSocket {
  return {
    get bufferedBytes() {
      return socket.bufferedAmount;
    },
    listen: ({ onOpen, onMessage, onClose }) => {
      socket.onmessage = ({ data }) => onMessage(typeof data === "string" ? data : null);
      socket.onclose = onClose;
      onOpen();
    },
    send: (text) => {
      if (socket.readyState === WebSocket.OPEN) socket.send(text);
    },
    close: (code, reason) => socket.close(code, reason),
    terminate: () => socket.close(),
    // A standard `WebSocket` cannot pause reading. The connection instead refuses requests beyond
    // its limits.
    pause: () => {},
    resume: () => {},
  };
}
