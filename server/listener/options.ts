// Options of the listener.

import type { ApiError } from "@raftkv/core/api";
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
import type { SettingNames } from "../config/setting_names.ts";

export { LISTENER_LIMITS, type ListenerLimits } from "../config/connection_limits.ts";

/** A server that listens on a port. */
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

/** A `Listener` that also lists its clients, which only a node needs. */
export interface NodeListener extends Listener {
  /** The open connections of HTTP/1.1 and HTTP/2. One that becomes a WebSocket leaves the set. */
  readonly clients: ReadonlySet<ClientConnection>;
}

/** Address, limits and handlers of a listener. */
export interface ListenerOptions {
  readonly host: Host;
  readonly address: PortAddress;
  /** Handles an HTTP request. */
  readonly handle: HttpHandler;
  /** Handles a gRPC call, if the port serves gRPC. */
  readonly handleGrpc?: GrpcHandler;
  /** Takes over a peer's WebSocket. It must set the socket's callbacks in the same event-loop turn. */
  readonly onPeerSocket: (socket: PeerSocket, request: HttpRequest) => void;
  /**
   * Takes over a client's WebSocket. It must set the socket's callbacks in the same event-loop turn.
   */
  readonly onClientSocket: (socket: ClientSocket, request: HttpRequest) => void;
  /** The web pages that may open WebSockets besides the node's own; none if not given. */
  readonly origins?: Origins;
  /**
   * Returns the error for a `Host` header that the port does not serve; otherwise null. It is not
   * asked about health probes, peers, gRPC and connections with TLS.
   */
  readonly hostFailureOf?: (host: string | undefined) => ApiError | null;
  readonly limits: ListenerLimits;
  /** The names of the limits in messages; those of the flags if not given. */
  readonly names?: SettingNames;
  /** The memory budget for which large requests wait before they are read. */
  readonly budget?: ByteBudget;
  /** The certificates of TLS, if the node has any. */
  readonly credentials?: Credentials;
  /**
   * The node's data directory. If it is given, the listener keeps file descriptors free for it,
   * however many clients connect.
   */
  readonly dataDirectory?: string | null;
  /** Receives the reason for which clients are turned away, at most every ten seconds. */
  readonly onRefusing?: (reason: string) => void;
}
