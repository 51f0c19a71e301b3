// Reads the certificates that the other side of a connection has sent.

import type { DetailedPeerCertificate, TLSSocket } from "node:tls";

/** The private `_handle` of a `TLSSocket` in Deno, which exposes the peer's raw certificates. */
interface SocketWithHandle {
  readonly _handle?: {
    getPeerCertificateChain?(): { readonly certificates: readonly Uint8Array[] } | null;
  } | null;
}

/**
 * Returns the peer's own certificate and then the others, in DER; nothing if it has sent none.
 *
 * It prefers the runtime's private handle. The public method parses the chain and all CAs for each
 * connection, throws for a malformed extra certificate, and never returns if two CAs certify each other.
 */
export function peerChainOf(socket: TLSSocket): readonly Uint8Array[] {
  const handle = (socket as SocketWithHandle)._handle;
  if (handle?.getPeerCertificateChain !== undefined) {
    return handle.getPeerCertificateChain()?.certificates ?? [];
  }
  const sent = new Set<DetailedPeerCertificate>();
  // A root is its own issuer.
  for (let each = socket.getPeerCertificate(true); each?.raw !== undefined && !sent.has(each);) {
    sent.add(each);
    each = each.issuerCertificate;
  }
  return [...sent].map(({ raw }) => raw);
}
