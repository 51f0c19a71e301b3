// Opens a TLS connection, and returns it only after the server's certificate has been verified. So
// no caller can send a credential to the wrong server.

import { once } from "node:events";
import { isIP } from "node:net";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers";
import { connect, type ConnectionOptions, type TLSSocket } from "node:tls";
import { hostAndPortOf } from "@raftkv/core/api/address";
import { type Address, systemLookups } from "../lookup.ts";
import { connectTcp } from "../tcp.ts";
import { bareHostOfUrl } from "./names.ts";
import { peerChainOf } from "./peer_chain.ts";
import { loadSignatureLibraries } from "./signature.ts";
import { CertificateVerifier, type PresentedCertificates } from "./trust.ts";

/** Options of `connectTls`. */
export interface ConnectTlsOptions {
  /** The CAs in PEM, in place of the runtime's. */
  readonly ca?: string | undefined;
  /** The certificate of this side, in PEM. */
  readonly cert?: string | undefined;
  /** The private key of `cert`. */
  readonly key?: string | undefined;
  /** The protocol to ask for by ALPN. */
  readonly protocol: "h2" | "http/1.1";
  /** Aborts the attempt. It has no effect once the connection is returned. */
  readonly signal: AbortSignal;
  /**
   * Called with the server's certificates once `ca` has accepted them, before the connection is
   * returned. Without `ca` it is never called.
   */
  readonly onServer?: ((shown: PresentedCertificates) => void) | undefined;
}

/**
 * Connects to the host and port of a URL.
 *
 * @throws {Error} if the connection fails, or the server's certificate is refused
 */
export async function connectTls(url: string, options: ConnectTlsOptions): Promise<Duplex> {
  const { ca, cert, key, protocol, signal } = options;
  const address = hostAndPortOf(new URL(url));
  if (ca === undefined) {
    await probeThatServerResponds(address, signal);
    return await systemLookups.runWithParallelLookup(
      address,
      signal,
      () => connectWithRuntimeCas(address, options),
    );
  }
  await loadSignatureLibraries();
  const host = bareHostOfUrl(url);
  const plain = await connectTcp(address, signal);
  const socket = await unverifiedClientHandshake({
    ...address,
    socket: plain,
    ca,
    cert,
    key,
    ALPNProtocols: [protocol],
    ...isIP(host) === 0 ? { servername: host } : {},
  }, signal).catch((error) => {
    plain.destroy();
    throw error;
  });
  try {
    const chain = peerChainOf(socket);
    const shown: PresentedCertificates = { chain: () => chain, role: { kind: "server", host } };
    const decision = new CertificateVerifier(ca).verify(shown, Date.now());
    if (decision.kind === "refused" || !socket.authorized) {
      const reason = decision.kind === "refused" ? decision.reason : socket.authorizationError;
      throw new Error(`Refused the server's certificate: ${reason}`);
    }
    options.onServer?.(shown);
    signal.throwIfAborted();
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/**
 * Runs the client's side of a TLS handshake. It accepts any server, so the caller must verify the
 * certificate. The socket must be connected, since Deno never frees a TLS socket that has failed to
 * connect.
 *
 * @throws {Error} if the handshake fails
 */
export async function unverifiedClientHandshake(
  options: ConnectionOptions & { readonly socket: Duplex },
  signal: AbortSignal,
): Promise<TLSSocket> {
  const socket = connect({
    ...options,
    // Our own check gives a better reason than the runtime's alert, and also compares the host.
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  // The runtime calls this for `checkServerIdentity`, where its error would end the process.
  Object.assign(socket, { getPeerCertificate: () => ({}) });
  socket.on("error", () => {}).setNoDelay(true);
  // If the server closes right after the handshake, Deno may finish no write and never close the socket.
  socket.once("end", () => setImmediate(() => socket.destroy()));
  try {
    await once(socket, "secureConnect", { signal });
    Reflect.deleteProperty(socket, "getPeerCertificate");
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/**
 * Probes whether a server responds to a TLS handshake, on a separate connection that is then
 * closed. Deno's own TLS keeps its socket until the handshake ends, even after `close`, so each
 * dial of a frozen server would otherwise leak one.
 *
 * @throws {Error} if the TCP connection fails, or the signal aborts
 */
async function probeThatServerResponds(address: Address, signal: AbortSignal): Promise<void> {
  const plain = await connectTcp(address, signal);
  const name = isIP(address.host) === 0 ? { servername: address.host } : {};
  try {
    (await unverifiedClientHandshake({ ...address, ...name, socket: plain }, signal)).destroy();
  } catch {
    // A refusal also shows that the server responds. The real attempt reports the reason.
    signal.throwIfAborted();
  } finally {
    plain.destroy();
  }
}

/**
 * Connects with the strict verifier of `fetch`. Only the runtime knows its own CAs: `node:tls` lists them
 * with a further permission, and without those of `DENO_CERT`.
 */
async function connectWithRuntimeCas(
  { host: hostname, port }: Address,
  { cert, key, protocol, signal }: ConnectTlsOptions,
): Promise<Duplex> {
  const options = { hostname, alpnProtocols: [protocol] };
  let connection: Deno.TlsConn;
  if (cert !== undefined && key !== undefined) {
    connection = await Deno.connectTls({ ...options, port, cert, key });
  } else {
    // `Deno.startTls` allows TCP_NODELAY, but only `Deno.connectTls` takes a client certificate.
    const plain = await Deno.connect({ hostname, port, signal });
    plain.setNoDelay(true);
    connection = await Deno.startTls(plain, options);
  }
  const stream = denoTlsConnToDuplex(connection).on("error", () => {});
  const abort = () => void stream.destroy();
  signal.addEventListener("abort", abort);
  try {
    signal.throwIfAborted();
    await connection.handshake();
    signal.throwIfAborted();
    return stream;
  } catch (error) {
    abort();
    throw error;
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

function denoTlsConnToDuplex(connection: Deno.TlsConn): Duplex {
  const writer = connection.writable.getWriter();
  const space = new Uint8Array(16_384);
  return new Duplex({
    allowHalfOpen: false,
    read() {
      connection.read(space).then(
        (size) => this.push(size === null ? null : space.slice(0, size)),
        (error) => this.destroy(error),
      );
    },
    write: (bytes, _encoding, onDone) => void writer.write(bytes).then(() => onDone(), onDone),
    final: (onDone) => void connection.closeWrite().then(() => onDone(), onDone),
    destroy(error, onDone) {
      try {
        connection.close();
      } catch {
        // A failed write has closed it.
      }
      onDone(error);
    },
  });
}
