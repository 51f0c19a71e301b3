// Tests a node's certificate by a TLS handshake with itself, in memory. This is needed because the
// runtime cannot use every key and signature that passes the other checks of certificates.

import { once } from "node:events";
import { duplexPair } from "node:stream";
import { TLSSocket } from "node:tls";
import { peerChainOf, unverifiedClientHandshake } from "@raftkv/transport";
import type { Handshake } from "../auth/certificate_validator.ts";
import { cachedTlsServerOptions } from "./tls_options.ts";

/** Runs both sides of a handshake with the options of real connections. */
export const handshakeWithItself: Handshake = async (certificates, options) => {
  const { isClient, trusted } = options;
  const { cert, key } = certificates;
  const failed = new AbortController();
  const signal = AbortSignal.any([options.signal, failed.signal]);
  using opened = new DisposableStack();
  const [near, far] = duplexPair();
  for (const end of [near, far]) opened.defer(() => end.on("error", () => {}).destroy());
  try {
    const server = new TLSSocket(far, { ...cachedTlsServerOptions(certificates), isServer: true });
    opened.defer(() => server.destroy());
    for (const event of ["error", "_tlsError"]) server.on(event, (error) => failed.abort(error));
    const own = isClient ? { cert, key } : {};
    const [client] = await Promise.all([
      unverifiedClientHandshake({ socket: near, ca: trusted ?? cert, ...own }, signal),
      once(server, "secure", { signal }),
    ]);
    opened.defer(() => client.destroy());
    if (trusted !== null && !client.authorized) throw new Error(`${client.authorizationError}`);
    if (isClient && peerChainOf(server).length === 0) throw new Error("No client certificate");
  } catch (error) {
    throw signal.aborted ? signal.reason : error;
  }
};
