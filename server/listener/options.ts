// Options of the listener.

import type { PeerSocket } from "@raftkv/transport";
import type { ListenerLimits } from "../config/connection_limits.ts";
import type { GrpcHandler } from "./grpc.ts";
import type { HttpHandler, HttpRequest } from "./message.ts";
import type { Origins } from "../config/origins.ts";
import type { ClientSocket } from "./client_socket.ts";
import type { Credentials } from "../auth/credentials.ts";
import type { ByteBudget } from "../flow/mod.ts";
import type { Host, PortAddress } from "../host/host.ts";
import type { ClientConnection } from "../monitor/client_monitor.ts";

export { LISTENER_LIMITS, type ListenerLimits } from "../config/connection_limits.ts";

/** An open port. */
export interface Listener {
  /** The address it is bound to. */
  readonly host: string;
  /** The port it is bound to; the system's choice for port 0. */
  readonly port: number;
  /** The number of open connections. */
  readonly connections: number;

  /**
   * Accepts no more connections, waits for pending requests, and closes all connections after
   * `closeMsMax`. The owners of WebSockets close them before.
   */
  close(): Promise<void>;
}

/** An open port, with what only a node needs of it. */
export interface NodeListener extends Listener {
  /** The open connections of HTTP/1.1 and HTTP/2. One that becomes a WebSocket leaves the set. */
  readonly clients: ReadonlySet<ClientConnection>;
}

/** Address, limits and handlers of a listener. */
export interface ListenerOptions {
  readonly host: Host;
  readonly address: PortAddress;
  /** Answers a request. */
  readonly handle: HttpHandler;
  /** Answers a call of gRPC, if the port serves any. */
  readonly handleGrpc?: GrpcHandler;
  /** Takes a WebSocket of a peer; must set its callbacks in the same turn. */
  readonly onPeerSocket: (socket: PeerSocket, request: HttpRequest) => void;
  /** Takes a WebSocket of a client; must set its callbacks in the same turn. */
  readonly onClientSocket: (socket: ClientSocket, request: HttpRequest) => void;
  /** The web pages that may open WebSockets besides the node's own; none if not given. */
  readonly origins?: Origins;
  readonly limits: ListenerLimits;
  /** The budget in which large requests wait for room. */
  readonly budget?: ByteBudget;
  /** The certificates of TLS, if the node has any. */
  readonly credentials?: Credentials;
  /** The directory whose files the process must still be able to open, however many clients come. */
  readonly dataDirectory?: string | null;
  /** Receives the reason for which clients are turned away, at most every ten seconds. */
  readonly onRefusing?: (reason: string) => void;
}
