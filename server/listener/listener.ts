// The listener: one port for HTTP/1.1, HTTP/2, gRPC and WebSockets, with or without TLS.
//
// Clients share the port and the process with Raft. Those that are slow or too many must not take
// the memory and the file descriptors that the log and the peers need. The servers of Deno 2.9
// cannot ensure that cheaply. `Deno.serve` has no timeouts or connection limit, and stops
// at the first error of `accept`. `node:http` takes twice its CPU time. `node:http2` takes several
// times as much, and a client's GOAWAY can crash it. tests/runtime records the faults.
//
// So the listener reads the bytes itself. A connection passes these stages:
//
// 1. It is accepted if the limits allow one more. Otherwise it displaces the connection that has
//    waited longest for a request. If none waits, it enters the reserve for peers, probes and
//    operators (port_reserve.ts).
// 2. If the node has a certificate, the first byte tells whether a TLS handshake follows
//    (tls_server.ts).
// 3. A strict parser reads HTTP/1.1 (http1/). In tests/server/listener, http1_rules_test.ts names
//    its rules, and http1_differences.ts lists where it differs from Node's.
// 4. The preface of HTTP/2 hands the connection to http2/, which gRPC and Deno's KV client need. An
//    upgrade hands it to the package `ws` (websocket_server.ts), as a client or a peer.
//
// Invariants:
//
// - A connection is in `OpenConnections` (connection.ts) at every stage. That one set enforces the
//   deadlines, and bounds the bytes of unfinished requests and unread responses.
// - The clock of the deadlines stands still while the process is paused, so a pause expires no
//   client.
// - All work of a client passes admission control (../flow/admission.ts). The messages of peers
//   do not.
// - A node with a data directory keeps some file descriptors free of connections.
// - A client that lacks the required TLS or certificate reaches only `/livez` and `/readyz`.
// - An error of `accept` or of one connection never ends the listener.

import { errorMessageOf } from "@raftkv/core";
import type { Duplex } from "node:stream";
import { LogThrottle } from "@raftkv/core/reminder";
import { isOutOfFiles } from "@raftkv/storage";
import {
  closeQuietly,
  type Connection,
  type ConnectionOptions,
  OpenConnections,
} from "./connection.ts";
import { UpgradedConnectionDuplex } from "./connection_socket.ts";
import { Http1Connection } from "./http1/connection.ts";
import { Http2Connection } from "./http2/connection.ts";
import type { ListenerOptions, NodeListener } from "./options.ts";
import { WebSocketServer } from "./websocket_server.ts";
import type { ApiError } from "@raftkv/core/api";
import { PEER_PATH } from "@raftkv/transport";
import { GrpcError, type GrpcHandler, type GrpcStream, refuseCall, STATUS } from "./grpc.ts";
import { type Client, failureResponse, type HttpHandler, type HttpRequest } from "./message.ts";
import type { ClientConnection } from "../monitor/client_monitor.ts";
import { type NegotiatedConnection, TlsServer } from "./tls_server.ts";
import { TlsStream } from "./tls_stream.ts";
import { AdmissionControlledStream } from "./admitted_stream.ts";
import { upgradeFailure } from "./websocket_upgrade.ts";
import type { ByteStream, IncomingConnection, ListeningPort } from "../host/host.ts";
import { Admission, type Admit } from "../flow/mod.ts";
import { FileDescriptorGuard } from "./open_files.ts";
import { ConnectionReserve, RESERVE_CONNECTIONS_MAX } from "./port_reserve.ts";
import { isHealthPath, isPublicProbePath, mayUseConnectionReserve } from "./urgent_paths.ts";
import { sleep } from "../host/clock.ts";
import { FLAG_NAMES } from "../config/setting_names.ts";

/**
 * Starts to listen on a port.
 *
 * @throws {PortTakenError} if another program has it
 */
export function listen(options: ListenerOptions): NodeListener {
  return new PortListener(options);
}

class PortListener implements NodeListener {
  readonly host: string;
  readonly port: number;
  readonly clients = new Set<ClientConnection>();
  readonly #options: ListenerOptions;
  readonly #port: ListeningPort;
  readonly #connections: OpenConnections;
  readonly #webSockets: WebSocketServer;
  /** Resolves when the accept loop has ended, and the port is free again. */
  readonly #accepting: Promise<void>;
  readonly #tls: TlsServer | null;
  readonly #files: FileDescriptorGuard | null;
  readonly #reserve: ConnectionReserve;
  /** The connections that have sent no request yet. */
  readonly #withoutRequest = new WeakMap<Connection, AdmittedConnection>();
  readonly #admission: Admission;
  /**
   * A separate admission queue for new TLS handshakes. If they shared the queue of socket reads,
   * the reads that finish a handshake would wait behind all new handshakes of a burst.
   */
  readonly #handshakes: Admission;
  readonly #refusals = new LogThrottle();
  #isClosing = false;

  constructor(options: ListenerOptions) {
    const { host, limits, credentials, dataDirectory = null } = options;
    this.#tls = credentials?.tlsMode ? new TlsServer(credentials, host) : null;
    this.#files = dataDirectory === null
      ? null
      : new FileDescriptorGuard(host.resources, dataDirectory);
    this.#reserve = new ConnectionReserve(host.clock);
    this.#admission = new Admission(host);
    this.#handshakes = new Admission(host);
    this.#options = options;
    this.#port = host.network.listen(options.address);
    this.host = this.#port.address.host;
    this.port = this.#port.address.port;
    const { headersMsMax, requestMsMax, answerMsMax, idleMsMax } = limits;
    this.#connections = new OpenConnections(host, {
      limitMsMin: Math.min(headersMsMax, requestMsMax, answerMsMax, idleMsMax),
      budget: options.budget,
    });
    this.#webSockets = new WebSocketServer(options);
    this.#accepting = this.#acceptAll();
  }

  get connections(): number {
    return this.#connections.size;
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    this.#port.close();
    await this.#accepting;
    await this.#connections.close(this.#options.limits.closeMsMax);
    this.#admission.close();
    this.#handshakes.close();
    this.#webSockets.close();
  }

  async #acceptAll(): Promise<void> {
    while (!this.#isClosing) {
      try {
        const { stream, remoteAddress, localAddress } = await this.#port.accept();
        const source = { address: remoteAddress, credential: "" };
        const admit = (cost: number) => this.#admission.admit(source, cost);
        const incoming = {
          stream: new AdmissionControlledStream(stream, admit),
          remoteAddress,
          localAddress,
          source,
          admit,
        };
        if (this.#isBelowLimits() || this.#maybeDisplaceIdle()) void this.#open(incoming, false);
        else if (this.#maybeAdmitToReserve(incoming)) void this.#open(incoming, true);
        else incoming.stream.close();
      } catch (error) {
        if (this.#isClosing) return;
        this.#report(errorMessageOf(error));
        if (isOutOfFiles(error)) this.#connections.evict(this.#connections.longestWaiting());
        await sleep(this.#options.host.clock, ACCEPT_RETRY_PAUSE_MS);
      }
    }
  }

  /** Whether the limits allow one more connection. */
  #isBelowLimits(): boolean {
    const { nowMs } = this.#connections;
    const inReserve = this.#reserve.size;
    const size = this.#connections.size - this.#connections.sizeInReserve;
    const limit = size >= this.#options.limits.connectionsMax
      ? (this.#options.names ?? FLAG_NAMES).of("connections-max")
      : this.#files?.allows(size + 1, { inReserve, nowMs }) === false
      ? "the limit of open files (ulimit -n)"
      : null;
    if (limit !== null) this.#report(`${size} connections are open, and ${limit} allows no more`);
    return limit === null;
  }

  /**
   * Frees a slot by displacing the connection that has waited longest for a request. If that one
   * has not sent any request yet, it may be a peer's, and moves to the reserve where possible.
   * Returns whether a slot was freed.
   */
  #maybeDisplaceIdle(): boolean {
    const oldest = this.#connections.longestWaiting();
    if (oldest === undefined) return false;
    const admitted = this.#withoutRequest.get(oldest);
    if (admitted !== undefined && this.#maybeAdmitToReserve(admitted.incoming)) {
      admitted.isInReserve = true;
      this.#connections.add(oldest, true);
    } else this.#connections.evict(oldest);
    return true;
  }

  #maybeAdmitToReserve(incoming: IncomingConnection): boolean {
    return this.#reserve.maybeAdmit(incoming, this.#files?.reserveMax ?? RESERVE_CONNECTIONS_MAX);
  }

  #report(reason: string): void {
    if (this.#refusals.isDue(this.#connections.nowMs)) this.#options.onRefusing?.(reason);
  }

  async #open(incoming: AcceptedConnection, isInReserve: boolean): Promise<void> {
    const { stream } = incoming;
    const admitted = { incoming, isInReserve };
    try {
      const accepted = this.#tls === null
        ? { stream, isSecure: false, clientFailure: null, peerFailure: () => null }
        : await this.#handshake(admitted, this.#tls);
      await this.#serve(admitted, accepted);
    } catch {
      // The client has left, its handshake has failed, or a limit has ended it.
      closeQuietly(stream);
    } finally {
      this.#reserve.onServed(incoming);
    }
  }

  /**
   * Waits for the TLS handshake, if the client begins one. The timeout for request headers applies
   * to it.
   */
  async #handshake(admitted: AdmittedConnection, tls: TlsServer): Promise<NegotiatedConnection> {
    const { incoming, isInReserve } = admitted;
    const { nowMs } = this.#connections;
    const close = () => closeQuietly(incoming.stream);
    const waiting = {
      waitingSinceMs: nowMs,
      deadlineMs: nowMs + this.#options.limits.headersMsMax,
      heldBytes: 0,
      expire: close,
      close,
      terminate: close,
    };
    this.#connections.add(waiting, isInReserve);
    this.#withoutRequest.set(waiting, admitted);
    try {
      // The reserve offers no HTTP/2: a gRPC client that has negotiated it would not try another node.
      return await tls.accept(incoming.stream, {
        offersHttp2: !isInReserve,
        localAddress: incoming.localAddress,
        admit: (cost) => this.#handshakes.admit(incoming.source, cost),
      });
    } finally {
      this.#connections.delete(waiting);
    }
  }

  async #serve(admitted: AdmittedConnection, accepted: NegotiatedConnection): Promise<void> {
    const { host, limits, budget } = this.#options;
    const { stream: raw, remoteAddress: address, source, admit } = admitted.incoming;
    const { stream, isSecure, commonName = null, clientFailure, peerFailure } = accepted;
    const identified = <Request extends Client>(request: Request): Request => {
      request.address = address;
      request.isSecure = isSecure;
      request.commonName = commonName;
      request.source = source;
      return request;
    };
    const handle: HttpHandler = (request) => {
      this.#withoutRequest.delete(connection);
      if (admitted.isInReserve) {
        if (!mayUseConnectionReserve(request.path)) throw CONNECTION_LIMIT_ERROR;
        // It closes after this response.
        connection.close();
      }
      const failure = clientFailure ?? this.#hostFailureOf(request, accepted);
      return failure === null || isPublicProbePath(request.path)
        ? this.#options.handle(identified(request))
        : failureResponse(failure);
    };
    const { onReceived } = this.#connections;
    const options = {
      host,
      handle,
      handleGrpc: this.#grpcHandlerOf(accepted, identified),
      limits,
      budget,
      onReceived,
      admit,
      clock: this.#connections,
    };
    const connection = new Http1Connection(stream, options);
    this.#connections.add(connection, admitted.isInReserve);
    this.#withoutRequest.set(connection, admitted);
    this.clients.add(source);
    let isHandedOver = false;
    try {
      const request = await connection.serve();
      const isPeer = request?.protocol === "websocket" && request.path === PEER_PATH;
      if (request === null || (admitted.isInReserve && !isPeer)) return;
      raw.isPeer = isPeer;
      if (request.protocol === "h2") {
        const http2 = new Http2Connection(stream, options);
        this.#connections.add(http2);
        this.#connections.delete(connection);
        await http2.serve(connection.rest()).finally(() => this.#connections.delete(http2));
      } else {
        const refusal =
          (isPeer ? peerFailure() : clientFailure ?? this.#hostFailureOf(request, accepted)) ??
            upgradeFailure(request, this.#options.origins);
        if (refusal !== null) return await connection.refuse(refusal);
        const upgrade = { request: identified(request), stream, received: connection.rest() };
        if (isPeer) this.#acceptPeer(upgrade, admitted);
        else this.#acceptClient(upgrade, options);
        isHandedOver = true;
      }
    } catch {
      // The connection broke, or a limit ended it.
    } finally {
      if (!isHandedOver) connection.terminate();
      this.#connections.delete(connection);
      this.clients.delete(source);
    }
  }

  /** Checks the `Host` header, unless the browser has compared it with a certificate. */
  #hostFailureOf(
    { path, headers }: Pick<HttpRequest, "path" | "headers">,
    { isSecure }: NegotiatedConnection,
  ): ApiError | null {
    const failure = isSecure ? null : this.#options.hostFailureOf?.(headers.get("host")) ?? null;
    return failure === null || isHealthPath(path) ? null : failure;
  }

  /** Returns the handler of one connection's gRPC calls; undefined if the node serves no gRPC. */
  #grpcHandlerOf(
    { clientFailure }: NegotiatedConnection,
    identified: (call: GrpcStream) => GrpcStream,
  ): GrpcHandler | undefined {
    const { handleGrpc } = this.#options;
    if (handleGrpc === undefined) return undefined;
    if (clientFailure === null) return (call) => handleGrpc(identified(call));
    return (call) => refuseCall(call, new GrpcError(STATUS.unauthenticated, clientFailure.message));
  }

  #acceptClient({ request, stream, received }: AcceptedUpgrade, options: ConnectionOptions): void {
    const socket = new UpgradedConnectionDuplex(stream, received);
    socket.limitMessages(options);
    this.#connections.add(socket);
    this.#deleteWhenClosed(socket, socket);
    this.#webSockets.acceptClient(request, socket);
  }

  /**
   * Hands a peer's connection to the WebSocket server. The peer transport has its own limits, so
   * with TLS it gets the socket of `node:tls` without a wrapper.
   */
  #acceptPeer(
    { request, stream, received }: AcceptedUpgrade,
    { incoming, isInReserve }: AdmittedConnection,
  ): void {
    const socket = stream instanceof TlsStream
      ? stream.handOver(received)
      : new UpgradedConnectionDuplex(stream, received);
    const connection = {
      waitingSinceMs: Infinity,
      deadlineMs: Infinity,
      heldBytes: 0,
      expire: () => {},
      close: () => {},
      terminate: () => void socket.destroy(),
    };
    this.#connections.add(connection, isInReserve);
    this.#deleteWhenClosed(socket, connection);
    if (isInReserve) socket.on("close", this.#reserve.keepAsPeer(incoming));
    this.#webSockets.acceptPeer(request, socket);
  }

  #deleteWhenClosed(socket: Duplex, connection: Connection): void {
    socket.on("close", () => this.#connections.delete(connection));
    // Without a handler, an error would end the process.
    socket.on("error", () => {});
  }
}

/** A connection that the operating system has accepted, before the connection limits are checked. */
interface AcceptedConnection extends IncomingConnection {
  readonly stream: AdmissionControlledStream;
  readonly source: ClientConnection;
  readonly admit: Admit;
}

/** A connection that has passed the connection limits, or has entered the reserve. */
interface AdmittedConnection {
  readonly incoming: AcceptedConnection;
  /**
   * Whether it is in the port's reserve, and so is closed unless it turns out to be a peer's, a
   * health probe or an operator's request.
   */
  isInReserve: boolean;
}

/** A connection whose request for a WebSocket is accepted. */
interface AcceptedUpgrade {
  readonly request: HttpRequest;
  readonly stream: ByteStream;
  /** The bytes after the request. */
  readonly received: Uint8Array;
}

/**
 * Thrown to close a connection in the reserve without a response, so that its client tries another
 * node.
 */
const CONNECTION_LIMIT_ERROR = new Error("The port has reached its connection limit");

/** The pause after an error of `accept`, so that a lasting error causes no busy loop. */
const ACCEPT_RETRY_PAUSE_MS = 100;
