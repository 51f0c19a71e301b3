// Listens on the port of a node. HTTP/1.1, HTTP/2 and WebSockets share it, with or without TLS.

import { isOutOfFiles } from "@raftkv/storage";
import { Connections, end } from "./connection.ts";
import { ConnectionSocket } from "./connection_socket.ts";
import { Http1Connection } from "./http1/connection.ts";
import { Http2Connection } from "./http2/connection.ts";
import { OpenFiles } from "./open_files.ts";
import type { Listener, ListenerOptions } from "./options.ts";
import { WebSocketServer } from "./websocket_server.ts";
import { PEER_PATH } from "@raftkv/transport";
import { GrpcError, type GrpcHandler, refuseCall, STATUS } from "./grpc.ts";
import { type Client, failureResponse, type HttpHandler } from "./message.ts";
import { type Accepted, TlsServer } from "./tls_server.ts";
import type { ByteStream, IncomingConnection, Port } from "../host/host.ts";
import { sleep } from "../host/clock.ts";

/**
 * Opens a port.
 *
 * @throws {PortTakenError} if another program has it
 */
export function listen(options: ListenerOptions): Listener {
  return new PortListener(options);
}

class PortListener implements Listener {
  readonly host: string;
  readonly port: number;
  readonly #options: ListenerOptions;
  readonly #port: Port;
  readonly #connections: Connections;
  readonly #webSockets: WebSocketServer;
  /** Ends when the port is free again. */
  readonly #accepting: Promise<void>;
  readonly #tls: TlsServer | null;
  readonly #files: OpenFiles | null;
  #reportedMs = -Infinity;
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
    const { nowMs } = this.#connections;
    if (nowMs - this.#reportedMs < REPORT_PAUSE_MS) return;
    this.#reportedMs = nowMs;
    this.#options.onRefusing?.(reason);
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
    const identified = <Request extends Client>(request: Request): Request => {
      request.address = address;
      request.isSecure = isSecure;
      request.commonName = commonName;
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
    let isHandedOver = false;
    const socketOf = (isPeer: boolean) => {
      isHandedOver = true;
      const socket = this.#socketOf(stream, connection.rest());
      if (!isPeer) socket.limitMessages(options);
      return socket;
    };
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
          this.#webSockets.accept(identified(request), () => socketOf(isPeer));
        if (refusal !== null) await connection.refuse(refusal);
      }
    } catch {
      // The connection broke, or a limit ended it.
    } finally {
      if (!isHandedOver) connection.terminate();
      this.#connections.delete(connection);
    }
  }

  #socketOf(stream: ByteStream, received: Uint8Array): ConnectionSocket {
    const socket = new ConnectionSocket(stream, received);
    this.#connections.add(socket);
    socket.on("close", () => this.#connections.delete(socket));
    // Without a handler, an error would end the process.
    socket.on("error", () => {});
    return socket;
  }
}

/** Paths that need neither TLS nor a certificate: supervisors ask them, and they reveal nothing. */
const PROBES = /^\/(?:livez|readyz)(?:\/[a-z_]+)?$/;

/** The pause after an error of `accept`, so that one that stays does not take the processor. */
const ACCEPT_PAUSE_MS = 100;
const REPORT_PAUSE_MS = 10_000;
