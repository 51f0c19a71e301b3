// The sockets of a node's links. With TLS, a link moves to a new connection when a certificate at either
// end changes, and ends when the CAs no longer accept the other end.

import { LINK_ID_HEADER_NAMES, MovingSocket, type PeerSocket } from "@raftkv/transport";
import type { Credentials } from "../auth/credentials.ts";
import { type CertifiedConnection, TrustedConnections } from "../auth/trusted_connections.ts";
import type { Host } from "../host/host.ts";
import type { HttpRequest } from "../listener/message.ts";

/** Opens and accepts the sockets that the mesh of peers uses. */
export class PeerDialerAndAcceptor {
  readonly #host: Host;
  readonly #credentials: Credentials;
  readonly #servers: TrustedConnections;
  readonly #dialed = new Set<MovingSocket>();
  /** The accepted TLS links, by the id that the dialing node has chosen for each. */
  readonly #accepted = new Map<string, MovingSocket>();

  constructor(credentials: Credentials, host: Host) {
    this.#host = host;
    this.#credentials = credentials;
    this.#servers = new TrustedConnections(credentials, host);
    let shown = credentials.certificates?.cert;
    credentials.watchCertificates(({ cert }) => {
      if (cert === shown) return;
      shown = cert;
      for (const link of [...this.#dialed, ...this.#accepted.values()]) link.renew();
    });
  }

  /** Opens a socket to a peer's `ws:` or `wss:` URL. */
  dial(givenUrl: string): PeerSocket {
    const url = this.#credentials.secured(givenUrl);
    const { certificates } = this.#credentials;
    if (certificates === null || !url.startsWith("wss:")) {
      return this.#host.network.dialPeer(url, certificates);
    }
    const id = this.#host.randomBytes(16).toHex();
    const link = new MovingSocket(this.#connect(url, { [LINK_ID_HEADER_NAMES.opens]: id }), {
      redial: () => this.#connect(url, { [LINK_ID_HEADER_NAMES.moves]: id }),
      onEnd: () => this.#dialed.delete(link),
    });
    this.#dialed.add(link);
    return link;
  }

  /**
   * Accepts a peer's connection, and returns the socket to give to the mesh. Returns null if the
   * connection takes over an existing link after a certificate change, or was closed.
   */
  accept(socket: PeerSocket, { headers, isSecure }: HttpRequest): PeerSocket | null {
    const moved = headers.get(LINK_ID_HEADER_NAMES.moves);
    const id = headers.get(LINK_ID_HEADER_NAMES.opens);
    if (moved !== undefined) {
      const link = isSecure === true ? this.#accepted.get(moved) : undefined;
      if (link === undefined) socket.terminate();
      else link.moveTo(socket);
      return null;
    }
    // If a proxy ends TLS, the link is not recorded here. The dialer may still try to move it. The
    // code above then closes the new connection, and the link keeps its old one.
    if (id === undefined || isSecure !== true || this.#accepted.has(id)) return socket;
    const link = new MovingSocket(socket, { redial: null, onEnd: () => this.#accepted.delete(id) });
    this.#accepted.set(id, link);
    return link;
  }

  #connect(url: string, headers: Readonly<Record<string, string>>): PeerSocket {
    let server: CertifiedConnection | null = null;
    const socket = this.#host.network.dialPeer(url, this.#credentials.certificates, {
      headers,
      onServer: (shown) => {
        server = { ...shown, end: () => socket.terminate() };
        // The CAs may have changed during the handshake.
        const decision = this.#servers.admit(server);
        if (decision.kind === "accepted") return;
        throw new Error(`Refused the server's certificate: ${decision.reason}`);
      },
      onEnd: () => void (server !== null && this.#servers.forget(server)),
    });
    return socket;
  }
}
