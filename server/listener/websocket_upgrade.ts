// Decides whether to accept a request to upgrade to a WebSocket.

import { ApiError } from "@raftkv/core/api";
import { PEER_PATH } from "@raftkv/transport";
import type { HttpRequest } from "./message.ts";
import { forbiddenOriginError, Origins } from "../config/origins.ts";
import { SUBPROTOCOL, WEBSOCKET_PATH } from "./client_socket.ts";

/** Returns the reason for which a request for a WebSocket is refused; null if it is accepted. */
export function upgradeFailure(
  { path, headers, failure }: Pick<HttpRequest, "path" | "headers" | "failure">,
  origins: Origins = NO_ORIGINS,
): ApiError | null {
  if (failure !== null) return failure;
  // Browsers let any page open sockets to localhost, but always send an origin. Peers never do.
  const origin = headers.get("origin");
  switch (path) {
    case PEER_PATH:
      return origin === undefined ? handshakeFailure(headers) : new ApiError("forbidden_origin");
    case WEBSOCKET_PATH:
      return origin !== undefined &&
          origins.policyFor(origin, headers.get("host") ?? null) === "foreign"
        ? forbiddenOriginError(origin)
        : handshakeFailure(headers) ?? subprotocolFailure(headers.get("sec-websocket-protocol"));
    default:
      return new ApiError("route_not_found");
  }
}

const NO_ORIGINS = new Origins();

/** Returns the failure of an invalid WebSocket handshake (RFC 6455, section 4.2.1), or null. */
function handshakeFailure(headers: HttpRequest["headers"]): ApiError | null {
  if (headers.get("sec-websocket-version") !== "13") {
    return new ApiError("invalid_argument", "The only supported Sec-WebSocket-Version is 13.");
  }
  return /^[\w+/]{22}==$/.test(headers.get("sec-websocket-key") ?? "")
    ? null
    : new ApiError("invalid_argument", "Sec-WebSocket-Key must be 16 bytes in base64.");
}

function subprotocolFailure(offer: string | undefined): ApiError | null {
  if (offer === undefined) return null;
  const names = offer.split(",").map((name) => name.trim());
  return names.includes(SUBPROTOCOL)
    ? null
    : new ApiError("invalid_argument", UNSUPPORTED_SUBPROTOCOL_MESSAGE);
}

const UNSUPPORTED_SUBPROTOCOL_MESSAGE =
  `None of the offered subprotocols is supported: Use ${SUBPROTOCOL}`;
