/**
 * Accepts TLS on the port of a node, and decides what a connection without it may do.
 *
 * @module
 */

import { X509Certificate } from "node:crypto";
import { createServer, type PeerCertificate, type TLSSocket } from "node:tls";
import { ApiError } from "@raftkv/core/api";
import type { Credentials } from "../auth/credentials.ts";
import { CertificateChain } from "../config/certificate_check.ts";
import type { ByteStream } from "./connection.ts";
import { ConnectionSocket } from "./connection_socket.ts";
import { SocketStream } from "./socket_stream.ts";

/** A connection after its handshake, if it has one. */
export interface Accepted {
  /** Its bytes, decrypted. */
  readonly stream: ByteStream;
  /** Whether it uses TLS. */
  readonly isSecure: boolean;
  /** The common name in the client's certificate, if the node's CA has signed that. */
  readonly commonName?: string | null;
  /** The failure of its requests, except for probes; null if they are served. */
  readonly clientFailure: ApiError | null;
  /** The failure of its request for a link between peers; null if it may try. */
  readonly peerFailure: ApiError | null;
}

/** Runs handshakes with the present certificates. */
export class TlsServer {
  readonly #credentials: Credentials;

  constructor(credentials: Credentials) {
    this.#credentials = credentials;
  }

  /**
   * Waits for the first bytes of a connection, and for its handshake if they begin one.
   *
   * @throws {Error} if the connection ends or the handshake fails
   */
  async accept(raw: ByteStream): Promise<Accepted> {
    const { requiresTls, tlsMode } = this.#credentials;
    const first = new Uint8Array(1);
    if (await raw.read(first) === null) throw new Error("The client disconnected");
    const socket = new ConnectionSocket(raw, first);
    if (first[0] !== HANDSHAKE_RECORD) {
      const failure = requiresTls ? new ApiError("tls_required") : null;
      return {
        stream: new SocketStream(socket, socket),
        isSecure: false,
        clientFailure: failure,
        peerFailure: failure,
      };
    }
    const secure = await this.#handshake(socket).catch((error) => {
      socket.destroy();
      throw error;
    });
    const { authorized } = secure;
    const { subject, subjectaltname = "" } = authorized ? secure.getPeerCertificate() : NOBODY;
    // The certificate of a client names no host, so that it cannot pose as a node.
    const isNode = /(?:^|, )(?:DNS|IP Address):/.test(subjectaltname);
    const lacking = (what: string) => refusalOf(what, authorized ? null : this.#faultOf(secure));
    return {
      stream: new SocketStream(secure, socket),
      isSecure: true,
      // A subject with several common names has a list.
      commonName: typeof subject?.CN === "string" ? subject.CN : null,
      clientFailure: tlsMode === "mutual" && !authorized ? lacking("a client certificate") : null,
      peerFailure: requiresTls && !isNode ? lacking("the certificate of a node") : null,
    };
  }

  /** Returns the reason why the certificate of a client is refused; null if it sent none. */
  #faultOf(secure: TLSSocket): string | null {
    const raw = secure.getPeerCertificate()?.raw;
    if (raw === undefined) return null;
    const own = { ...this.#credentials.certificates, cert: new X509Certificate(raw).toString() };
    const use = { isServer: false, isClient: true, url: null };
    return new CertificateChain(own, Date.now()).faultFor(use, Date.now());
  }

  #handshake(socket: ConnectionSocket): Promise<TLSSocket> {
    const certificates = this.#credentials.certificates!;
    return new Promise((resolve, reject) => {
      // A server for each connection: no session is resumed, so each shows its certificate.
      const server = createServer({
        ...certificates,
        // The faster protocol first. The first request tells which one the client speaks.
        ALPNProtocols: ["http/1.1", "h2"],
        requestCert: certificates.ca !== undefined,
        // A response can say what is missing, and an alert cannot.
        rejectUnauthorized: false,
      }, resolve);
      server.on("tlsClientError", reject);
      const onLeft = () => reject(new Error("The client disconnected"));
      socket.on("error", reject).on("end", onLeft).on("close", onLeft);
      server.emit("connection", socket);
    });
  }
}

function refusalOf(what: string, fault: string | null): ApiError {
  return new ApiError(
    "unauthenticated",
    `The connection needs ${what} that is valid and signed by the node's --tls-ca. ` +
      `${fault ?? "It must be of X.509 version 3"}.`,
  );
}

const NOBODY: Partial<PeerCertificate> = {};

/** The first byte of TLS (RFC 8446, section 5.1). No method of HTTP begins with it. */
const HANDSHAKE_RECORD = 22;
