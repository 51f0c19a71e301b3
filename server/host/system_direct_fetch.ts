// Sends a request on a connection of its own, which is made like a link to a peer, and so bypasses any
// proxy. With TLS, `fetch` cannot do that. Without, it needs two DNS lookups in a row, neither of which
// is shared with the node's other connection attempts.

import { type IncomingMessage, request } from "node:http";
import { request as requestWithTls } from "node:https";
import { arrayBuffer } from "node:stream/consumers";
import { hostAndPortOf } from "@raftkv/core/api/address";
import { connectTcp, connectTls, type DialCertificates, hasTls } from "@raftkv/transport";
import type { OutgoingRequest } from "./host.ts";

const CLOSED_EARLY_MESSAGE = "The connection has closed before the end of a response";

/**
 * Sends a request without a proxy, and returns the response once its body has
 * arrived.
 *
 * @throws {Error} if the connection fails, or the signal aborts
 */
export async function fetchWithoutProxy(
  url: string,
  { body, certificates, ...options }: OutgoingRequest & {
    readonly certificates?: DialCertificates | null;
  },
): Promise<Response> {
  const { signal } = options;
  const socket =
    await (hasTls(url)
      ? connectTls(url, { ...certificates, protocol: "http/1.1", signal })
      : connectTcp(hostAndPortOf(new URL(url)), signal));
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const send = hasTls(url) ? requestWithTls : request;
      const outgoing = send(url, { ...options, createConnection: () => socket }, resolve);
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
