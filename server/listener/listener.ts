// The listener: one port for HTTP/1.1, HTTP/2, gRPC and WebSockets, with or without TLS.
//
// Clients share the port and the process with Raft. Those that are slow or too many must not take
// the memory and the file descriptors that the log and the peers need. The servers of Deno 2.9
// cannot ensure that at a fair price. `Deno.serve` has no timeouts or connection limit, and stops
// at the first error of `accept`. `node:http` takes twice its CPU time. `node:http2` takes several
// times as much, and a client's GOAWAY can crash it. tests/runtime records the faults.
//
// So the listener reads the bytes itself. A connection passes these stages:
//
// 1. It is accepted if the limits allow one more. Otherwise it displaces the connection that has
//    waited longest for a request, or is closed if none waits.
// 2. If the node has a certificate, the first byte tells whether a TLS handshake follows
//    (tls_server.ts).
// 3. A strict parser reads HTTP/1.1 (http1/). In tests/server/listener, http1_rules_test.ts names
//    its rules, and http1_differences.ts lists where it differs from Node's.
// 4. The preface of HTTP/2 hands the connection to http2/, which gRPC and Deno's KV client need. An
//    upgrade hands it to the package `ws` (websocket_server.ts), as a client or a peer.
//
// Invariants:
//
// - A connection is in `Connections` (connection.ts) at every stage. That one set enforces the
//   deadlines, and bounds the bytes of unfinished requests and unread responses.
// - The clock of the deadlines stands still while the process is paused, which is no fault of a
//   client.
// - A node with a data directory keeps some file descriptors free of connections.
// - A client that lacks the required TLS or certificate reaches only `/livez` and `/readyz`.
// - An error of `accept` or of one connection never ends the listener.

import type { Duplex } from "node:stream";
import { Reminder } from "@raftkv/core/reminder/internal";
import { isOutOfFiles } from "@raftkv/storage";
import { type Connection, type ConnectionOptions, Connections, end } from "./connection.ts";
import { ConnectionSocket } from "./connection_socket.ts";
import { Http1Connection } from "./http1/connection.ts";
import { Http2Connection } from "./http2/connection.ts";
import type { ListenerOptions, NodeListener } from "./options.ts";
import { WebSocketServer } from "./websocket_server.ts";
import { PEER_PATH } from "@raftkv/transport";
import { GrpcError, type GrpcHandler, refuseCall, STATUS } from "./grpc.ts";
import { type Client, failureResponse, type HttpHandler, type HttpRequest } from "./message.ts";
import type { ClientConnection } from "../monitor/client_monitor.ts";
import { type Accepted, TlsServer } from "./tls_server.ts";
import { TlsStream } from "./tls_stream.ts";
import { upgradeFailure } from "./websocket_upgrade.ts";
import type { ByteStream, IncomingConnection, Port, Resources } from "../host/host.ts";
import { sleep } from "../host/clock.ts";

/**
 * Opens a port.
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
  readonly #port: Port;
  readonly #connections: Connections;
  readonly #webSockets: WebSocketServer;
  /** Ends when the port is free again. */
  readonly #accepting: Promise<void>;
  readonly #tls: TlsServer | null;
  readonly #files: OpenFiles | null;
  readonly #refusals = new Reminder();
  #isClosing = false;

  constructor(options: ListenerOptions) {
    const { host, limits, credentials, dataDirectory = null } = options;
    this.#tls = credentials?.tlsMode ? new TlsServer(credentials, host) : null;
    this.#files = dataDirectory === null ? null : new OpenFiles(host.resources, dataDirectory);
    this.#options = options;
    this.#port = host.network.listen(options.address);
    this.host = this.#port.address.host;
    this.port = this.#port.address.port;
    const { headersMsMax, requestMsMax, answerMsMax, idleMsMax } = limits;
    this.#connections = new Connections(host, {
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
    this.#webSockets.close();
  }

  async #acceptAll(): Promise<void> {
    while (!this.#isClosing) {
      try {
        const incoming = await this.#port.accept();
        if (this.#hasRoom() || this.#connections.evict()) void this.#open(incoming);
        else incoming.stream.close();
      } catch (error) {
        if (this.#isClosing) return;
        this.#report(error instanceof Error ? error.message : String(error));
        if (isOutOfFiles(error)) this.#connections.evict();
        await sleep(this.#options.host.clock, ACCEPT_PAUSE_MS);
      }
    }
  }

  /** Whether the limits allow one more connection. */
  #hasRoom(): boolean {
    const { size, nowMs } = this.#connections;
    const limit = size >= this.#options.limits.connectionsMax
      ? "--connections-max"
      : this.#files?.allows(size + 1, nowMs) === false
      ? "the limit of open files (ulimit -n)"
      : null;
    if (limit !== null) this.#report(`${size} are open, and ${limit} allows no more`);
    return limit === null;
  }

  #report(reason: string): void {
    if (this.#refusals.isDue(this.#connections.nowMs)) this.#options.onRefusing?.(reason);
  }

  async #open({ stream, remoteAddress }: IncomingConnection): Promise<void> {
    try {
      const accepted = this.#tls === null
        ? { stream, isSecure: false, clientFailure: null, peerFailure: () => null }
        : await this.#handshake(stream, this.#tls);
      await this.#serve(accepted, remoteAddress);
    } catch {
      // The client has left, its handshake has failed, or a limit has ended it.
      end(stream);
    }
  }

  /** Waits for the handshake, under the limits of a connection that owes its headers. */
  async #handshake(stream: ByteStream, tls: TlsServer): Promise<Accepted> {
    const { nowMs } = this.#connections;
    const close = () => end(stream);
    const waiting = {
      waitingSinceMs: nowMs,
      deadlineMs: nowMs + this.#options.limits.headersMsMax,
      heldBytes: 0,
      expire: close,
      close,
      terminate: close,
    };
    this.#connections.add(waiting);
    try {
      return await tls.accept(stream);
    } finally {
      this.#connections.delete(waiting);
    }
  }

  async #serve(
    { stream, isSecure, commonName = null, clientFailure, peerFailure }: Accepted,
    address: string,
  ): Promise<void> {
    const { host, limits, budget, handleGrpc: handleCall } = this.#options;
    const source = { address, credential: "" };
    const identified = <Request extends Client>(request: Request): Request => {
      request.address = address;
      request.isSecure = isSecure;
      request.commonName = commonName;
      request.source = source;
      return request;
    };
    const handle: HttpHandler = (request) => {
      if (clientFailure !== null && !PROBES.test(request.path)) {
        return failureResponse(clientFailure);
      }
      return this.#options.handle(identified(request));
    };
    const handleGrpc: GrpcHandler | undefined = handleCall &&
      ((call) =>
        clientFailure === null
          ? handleCall(identified(call))
          : refuseCall(call, new GrpcError(STATUS.unauthenticated, clientFailure.message)));
    const { onReceived } = this.#connections;
    const options = {
      host,
      handle,
      handleGrpc,
      limits,
      budget,
      onReceived,
      clock: this.#connections,
    };
    const connection = new Http1Connection(stream, options);
    this.#connections.add(connection);
    this.clients.add(source);
    let isHandedOver = false;
    try {
      const request = await connection.serve();
      if (request?.protocol === "h2") {
        const http2 = new Http2Connection(stream, options);
        this.#connections.add(http2);
        this.#connections.delete(connection);
        await http2.serve(connection.rest()).finally(() => this.#connections.delete(http2));
      } else if (request !== null) {
        const isPeer = request.path === PEER_PATH;
        const refusal = (isPeer ? peerFailure() : clientFailure) ??
          upgradeFailure(request, this.#options.origins);
        if (refusal !== null) return await connection.refuse(refusal);
        const upgrade = { request: identified(request), stream, received: connection.rest() };
        if (isPeer) this.#acceptPeer(upgrade);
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

  #acceptClient({ request, stream, received }: Upgrade, options: ConnectionOptions): void {
    const socket = new ConnectionSocket(stream, received);
    socket.limitMessages(options);
    this.#keepUntilClosed(socket, socket);
    this.#webSockets.acceptClient(request, socket);
  }

  /** The mesh limits a peer, so with TLS it needs no stream besides that of `node:tls`. */
  #acceptPeer({ request, stream, received }: Upgrade): void {
    const socket = stream instanceof TlsStream
      ? stream.handOver(received)
      : new ConnectionSocket(stream, received);
    this.#keepUntilClosed(socket, {
      waitingSinceMs: Infinity,
      deadlineMs: Infinity,
      heldBytes: 0,
      expire: () => {},
      close: () => {},
      terminate: () => void socket.destroy(),
    });
    this.#webSockets.acceptPeer(request, socket);
  }

  #keepUntilClosed(socket: Duplex, connection: Connection): void {
    this.#connections.add(connection);
    socket.on("close", () => this.#connections.delete(connection));
    // Without a handler, an error would end the process.
    socket.on("error", () => {});
  }
}

/** A connection whose request for a WebSocket is accepted. */
interface Upgrade {
  readonly request: HttpRequest;
  readonly stream: ByteStream;
  /** The bytes after the request. */
  readonly received: Uint8Array;
}

/** Descriptors that stay free. */
const RESERVED_FILES = 32;
/** Connections that one check admits. */
const CONNECTIONS_PER_CHECK = 32;
/** The time for which a limit counts once it is found: the program around the node may close files. */
const RECHECK_MS = 10_000;

/** Keeps connections from taking the file descriptors that log, snapshots and peers need. */
class OpenFiles {
  readonly #resources: Resources;
  readonly #path: string;
  #connectionsMax = 0;
  #recheckAtMs = 0;

  /** @param path A file or directory that the process may read. */
  constructor(resources: Resources, path: string) {
    this.#resources = resources;
    this.#path = path;
  }

  /** Whether the reserve is free with so many connections open. */
  allows(connections: number, nowMs: number): boolean {
    if (connections > this.#connectionsMax && nowMs >= this.#recheckAtMs) {
      const free = this.#resources.freeDescriptors(
        this.#path,
        RESERVED_FILES + CONNECTIONS_PER_CHECK,
      );
      // With a very low limit, clients get half of what there is.
      this.#connectionsMax = Math.max(
        connections + free - RESERVED_FILES,
        (connections + free) / 2,
      );
      if (free < RESERVED_FILES + CONNECTIONS_PER_CHECK) this.#recheckAtMs = nowMs + RECHECK_MS;
    }
    return connections <= this.#connectionsMax;
  }
}

/** Paths that need neither TLS nor a certificate: supervisors ask them, and they reveal nothing. */
const PROBES = /^\/(?:livez|readyz)(?:\/[a-z_]+)?$/;

/** The pause after an error of `accept`, so that one that stays does not take the processor. */
const ACCEPT_PAUSE_MS = 100;
