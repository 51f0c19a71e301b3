// Sends a request without TLS on a connection of its own, bypassing any proxy. `fetch` could avoid
// a proxy only with two DNS lookups in a row, neither of which is shared with the node's other
// connection attempts.

import { type IncomingMessage, request } from "node:http";
import { arrayBuffer } from "node:stream/consumers";
import { hostAndPortOf } from "@raftkv/core/api/address";
import { connectTcp } from "@raftkv/transport";
import type { OutgoingRequest } from "./host.ts";

const CLOSED_EARLY_MESSAGE = "The connection has closed before the end of a response";

/**
 * Sends a request to an `http:` URL without a proxy, and returns the response once its body has
 * arrived.
 *
 * @throws {Error} if the connection fails, or the signal aborts
 */
export async function fetchPlainHttpWithoutProxy(
  url: string,
  { body, ...options }: OutgoingRequest,
): Promise<Response> {
  const socket = await connectTcp(hostAndPortOf(new URL(url)), options.signal);
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const outgoing = request(url, { ...options, createConnection: () => socket }, resolve);
      outgoing.on("error", reject);
      // After a response that switches protocols, there is no other event.
      outgoing.on("close", () => reject(new Error(CLOSED_EARLY_MESSAGE)));
      outgoing.end(body);
    });
    const bytes = await arrayBuffer(response).catch(() => {
      throw new Error(CLOSED_EARLY_MESSAGE);
    });
    const headers = Object.entries(response.headers).map(([name, value]) => [name, `${value}`]);
    return new Response(bytes.byteLength === 0 ? null : bytes, {
      status: response.statusCode!,
      headers,
    });
  } finally {
    socket.destroy();
  }
}
