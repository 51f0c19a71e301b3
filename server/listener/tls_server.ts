// Accepts TLS on the port of a node, and decides what a connection without it may do.

import type { TLSSocket, TLSSocketOptions } from "node:tls";
import { ApiError } from "@raftkv/core/api";
import { peerChainOf, type PresentedCertificates } from "@raftkv/transport";
import type { Credentials } from "../auth/credentials.ts";
import { type CertifiedConnection, TrustedConnections } from "../auth/trusted_connections.ts";
import type { Certificates } from "../config/credential_files.ts";
import { HANDSHAKE_COST } from "../flow/limits.ts";
import type { Admit } from "../flow/mod.ts";
import { cachedTlsServerOptions } from "./tls_options.ts";
import { HANDSHAKE_RECORD_TYPE, TlsStream } from "./tls_stream.ts";
import type { ByteStream, Host } from "../host/host.ts";
import { describeFlagEnvAndOption } from "@raftkv/core/api/setting-names";

/** A connection after its TLS handshake, or one that uses no TLS. */
export interface NegotiatedConnection {
  /** The connection's bytes, decrypted if it uses TLS. */
  readonly stream: ByteStream;
  /** Whether it uses TLS. */
  readonly isSecure: boolean;
  /** The common name in the client's certificate, if the node's CA has signed that. */
  readonly commonName?: string | null;
  /**
   * The error that all its requests except `/livez` and `/readyz` get, because TLS or a certificate
   * is missing; null if they are served.
   */
  readonly clientFailure: ApiError | null;
  /**
   * Returns the error that refuses this connection as a link between peers; null if TLS does not
   * forbid it.
   */
  readonly peerFailure: () => ApiError | null;
}

/** Runs the server's side of TLS handshakes, with the node's current certificates. */
export class TlsServer {
  readonly #credentials: Credentials;
  readonly #clients: TrustedConnections;

  constructor(credentials: Credentials, host: Host) {
    this.#clients = new TrustedConnections(credentials, host);
    this.#credentials = credentials;
  }

  /**
   * Waits for the first bytes of a connection, and for its handshake if they begin one. Handshakes
   * are queued fairly by address, since nothing else tells a peer from a client yet. The queue does
   * not wait for a handshake to end, so a client that stalls holds up no other.
   *
   * @throws {Error} if the connection ends or the handshake fails
   */
  async accept(
    raw: ByteStream,
    { offersHttp2, localAddress, admit }: {
      readonly offersHttp2: boolean;
      readonly localAddress?: string | undefined;
      readonly admit: Admit;
    },
  ): Promise<NegotiatedConnection> {
    const { requiresTls, tlsMode } = this.#credentials;
    const first = await readByte(raw);
    if (first !== HANDSHAKE_RECORD_TYPE) {
      const failure = requiresTls ? new ApiError("tls_required") : null;
      const stream = withFirstByte(raw, first);
      return { stream, isSecure: false, clientFailure: failure, peerFailure: () => failure };
    }
    await admit(HANDSHAKE_COST);
    // A connection that has ended during its wait fails here, and costs no handshake.
    const second = await readByte(raw);
    const stream = new TlsStream(raw);
    const certificates = this.#credentials.certificatesAt(localAddress)!;
    const options = cachedTlsServerOptions(certificates);
    const secure = await stream.handshake(
      offersHttp2 ? options : { ...options, ALPNProtocols: ["http/1.1"] },
      Uint8Array.of(first, second),
      (socket) => this.#restartOptionsFor(socket, certificates),
    );
    const connection: CertifiedConnection = {
      ...presentedCertificateOf(secure),
      end: () => stream.abort(),
    };
    const decision = this.#clients.admit(connection);
    secure.once("close", () => this.#clients.forget(connection));
    const client = decision.kind === "accepted" ? decision : null;
    const fault = decision.kind === "refused" ? decision.reason : "The certificate names no host";
    const reason = secure.isSessionReused() ? `${fault}. ${RESUMED_SESSION_ADVICE}` : fault;
    const lacking = (what: string) => invalidOrMissingCertificateError(what, reason);
    return {
      stream,
      isSecure: true,
      commonName: client?.commonName ?? null,
      clientFailure: tlsMode === "mutual" && client === null
        ? lacking("a client certificate")
        : null,
      // A client's certificate names no host, which keeps a client from posing as a node.
      peerFailure: () =>
        requiresTls && !client?.hasHost ? lacking("the certificate of a node") : null,
    };
  }

  /**
   * Returns the TLS options with which to restart a handshake that would resume a session whose
   * certificate now fails the check; none otherwise. A full handshake makes a client that has
   * renewed its certificate present the new one. The runtime resumes every session, but only in
   * that session's TLS version, so the options force the other version. A 401 would not help, since
   * the client would already have a new ticket for the same certificate.
   */
  #restartOptionsFor(socket: TLSSocket, certificates: Certificates): TLSSocketOptions[] {
    const shown = presentedCertificateOf(socket);
    if (!socket.isSessionReused() || shown.chain().length === 0) return [];
    if (this.#clients.verify(shown).kind === "accepted") return [];
    const otherVersion = socket.getProtocol() === "TLSv1.3" ? "TLSv1.2" : "TLSv1.3";
    const full = cachedTlsServerOptions(certificates, otherVersion);
    // A client that lacks the other TLS version drops its session after the fatal alert (RFC 5246,
    // section 7.2.2). But where no certificate is required, it may be served with the session that
    // it has.
    return this.#credentials.tlsMode === "mutual"
      ? [full]
      : [full, cachedTlsServerOptions(certificates)];
  }
}

/**
 * Added to a certificate error on a resumed TLS session. Where clients need no certificate, a
 * session is resumed if the node cannot force a full handshake.
 */
const RESUMED_SESSION_ADVICE =
  "The TLS session was resumed: restart the client if it has a new certificate";

function presentedCertificateOf(socket: TLSSocket): PresentedCertificates {
  return { chain: () => peerChainOf(socket), role: { kind: "client" } };
}

async function readByte(stream: ByteStream): Promise<number> {
  const byte = new Uint8Array(1);
  if (await stream.read(byte) === null) throw new Error("The client disconnected");
  return byte[0]!;
}

/** Returns a stream that begins with a byte that was read from it already. */
function withFirstByte(raw: ByteStream, byte: number): ByteStream {
  let isFirst = true;
  return {
    read: (space) => {
      if (!isFirst) return raw.read(space);
      isFirst = false;
      space[0] = byte;
      return Promise.resolve(1);
    },
    write: (bytes) => raw.write(bytes),
    closeWrite: () => raw.closeWrite(),
    close: () => raw.close(),
  };
}

function invalidOrMissingCertificateError(what: string, fault: string): ApiError {
  return new ApiError(
    "unauthenticated",
    `The connection needs ${what} that is valid and signed by a CA in the node's ${
      describeFlagEnvAndOption("--tls-ca")
    }. ${fault}.`,
  );
}
