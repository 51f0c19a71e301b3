// The WebSocket that the client opens by itself in Deno, for tests that must pass it as an option.
// It is in the harness so that the tests of a release, which may import no private module, can
// borrow it.

import { assertInstanceOf } from "@std/assert";
import type { SocketLike, TlsOptions } from "@raftkv/client";
import { denoSocketOpener } from "../../../../client/runtime/deno.ts";
import { TcpWebSocket } from "../../../../client/runtime/tcp_web_socket.ts";

/** A socket that the client keeps open while it is idle. */
export interface KeptSocket extends SocketLike {
  setReferenced(isReferenced: boolean): void;
}

/** Returns the option `webSocket` of one client. It throws rather than use the runtime's class. */
export function productionSockets(
  tls?: TlsOptions,
): (url: string, protocol: string) => KeptSocket {
  const open = denoSocketOpener(tls, () => ({}));
  return (url, protocol) => {
    const socket = open(url, protocol);
    assertInstanceOf(socket, TcpWebSocket);
    return socket;
  };
}
