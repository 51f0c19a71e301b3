// Sends a request without TLS on a connection of its own, which passes no proxy. `fetch` avoids a proxy
// only at the price of two lookups in a row, of which it shares neither with the node's other dials.

import { type IncomingMessage, request } from "node:http";
import { arrayBuffer } from "node:stream/consumers";
import { addressOf } from "@raftkv/core/api/address/internal";
import { connectTcp } from "@raftkv/transport/internal";
import type { OutgoingRequest } from "./host.ts";

const BROKEN_OFF = "The connection has closed before the end of a response";

/**
 * Returns the whole response from an `http:` URL.
 *
 * @throws {Error} if the connection fails, or the signal aborts
 */
export async function fetchPlain(
  url: string,
  { body, ...options }: OutgoingRequest,
): Promise<Response> {
  const socket = await connectTcp(addressOf(new URL(url)), options.signal);
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const outgoing = request(url, { ...options, createConnection: () => socket }, resolve);
      outgoing.on("error", reject);
      // After a response that switches protocols, there is no other event.
      outgoing.on("close", () => reject(new Error(BROKEN_OFF)));
      outgoing.end(body);
    });
    const bytes = await arrayBuffer(response).catch(() => {
      throw new Error(BROKEN_OFF);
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
