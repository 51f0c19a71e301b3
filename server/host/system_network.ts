// The ports and connections of this machine.

import { hostAndPortOf } from "@raftkv/core/api/address";
import { dialWsWithHeadersAndCallbacks, systemLookups } from "@raftkv/transport";
import { type IncomingConnection, type Network, type PortAddress, PortTakenError } from "./host.ts";
import { fetchWithoutProxy } from "./system_direct_fetch.ts";
import { directWay } from "./system_proxy_bypass.ts";

const REDIRECT_STATUSES = [301, 302, 303, 307, 308];

/** The network of this machine. */
export const systemNetwork: Network = {
  listen(address) {
    const listener = openPort(address);
    const { hostname, port } = listener.addr;
    return {
      address: { host: hostname, port },
      accept: () => accept(listener),
      close: () => listener.close(),
    };
  },
  async fetch(url, init, certificates) {
    const direct = await fetchWithoutProxy(url, { ...init, certificates });
    // A redirected request has had no effect. The runtime sends it again, and follows.
    if (!REDIRECT_STATUSES.includes(direct.status)) return direct;
    using way = directWay(url, certificates ?? undefined);
    const send = () => fetch(url, { ...init, ...way });
    const response = await systemLookups.runWithParallelLookup(
      hostAndPortOf(new URL(url)),
      init.signal,
      send,
    );
    // The body must arrive before its client is closed.
    return response.body === null ? response : new Response(await response.bytes(), response);
  },
  isLookingUp: (signal) => systemLookups.isAwaitedBy(signal),
  dialPeer: (url, certificates, extras = {}) =>
    dialWsWithHeadersAndCallbacks(url, certificates ?? {}, extras),
};

function openPort({ host, port }: PortAddress): Deno.TcpListener {
  try {
    return Deno.listen({ hostname: host, port });
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) throw new PortTakenError(host, port);
    // Only the message is changed, so that a program can still tell the causes apart by the error's
    // class.
    if (error instanceof Error) {
      const reason = error instanceof Deno.errors.AddrNotAvailable
        ? "This machine has no such address"
        : error.message;
      error.message = `Cannot listen on ${
        host.includes(":") ? `[${host}]` : host
      }:${port}: ${reason}`;
    }
    throw error;
  }
}

/** Accepts the next connection, and skips those whose client has already disconnected. */
async function accept(listener: Deno.TcpListener): Promise<IncomingConnection> {
  for (;;) {
    const stream = await listener.accept().catch((error) => {
      if (CLIENT_DISCONNECT_ERRORS.some((type) => error instanceof type)) return null;
      throw error;
    });
    if (stream === null) continue;
    try {
      stream.setNoDelay(true);
      return {
        stream,
        remoteAddress: stream.remoteAddr.hostname,
        localAddress: stream.localAddr.hostname,
      };
    } catch {
      stream.close();
    }
  }
}

/**
 * The errors of `accept` that only mean that a client has already disconnected. The port still
 * works.
 */
const CLIENT_DISCONNECT_ERRORS = [
  Deno.errors.NotConnected,
  Deno.errors.ConnectionAborted,
  Deno.errors.ConnectionReset,
];
