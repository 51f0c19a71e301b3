// Shows the certificate that a node presents.

import { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { connectTls, peerChainOf } from "@raftkv/transport";

/** Returns the certificate of the node at a URL, or rejects unless `ca` accepts it for that host. */
export async function certificateAt(url: string, ca: string): Promise<X509Certificate> {
  const signal = AbortSignal.timeout(60_000);
  const socket = await connectTls(url, { ca, protocol: "http/1.1", signal });
  const [own] = peerChainOf(socket as TLSSocket);
  socket.destroy();
  return new X509Certificate(own!);
}
