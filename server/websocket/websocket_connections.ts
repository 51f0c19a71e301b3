// All WebSocket connections of a node. docs/websocket.md describes the protocol.

import type { Services, StoreService } from "../service/services.ts";
import { type ClientSocket, SUBPROTOCOL } from "../listener/client_socket.ts";
import { SOCKET_OPERATIONS } from "../operations/routes.ts";
import { Connection, type ConnectionOptions } from "./connection.ts";
import { WEBSOCKET_LIMITS, type WebSocketLimits } from "./limits.ts";
import { ANONYMOUS, type Caller } from "@raftkv/core/kv";

/** Settings of the connections. */
interface WebSocketConnectionsOptions {
  /** Receives unexpected errors. */
  readonly onInternalError: (thrown: unknown) => void;
  /** The operations by `op`, if the node offers more than `SOCKET_OPERATIONS`. */
  readonly operations?: ConnectionOptions["operations"];
  /** Opens a watch of Deno KV, if the node serves that. */
  readonly watchKeys?: ConnectionOptions["watchKeys"];
  /** The limits of one client. */
  readonly limits?: WebSocketLimits;
  /**
   * If all clients together have more unread bytes than this, the read requests of slow clients wait.
   */
  readonly allUnreadBytesMax?: number;
}

/** Manages all client WebSocket connections of a node. */
export class WebSocketConnections {
  readonly #services: Services;
  readonly #service: StoreService;
  readonly #options: WebSocketConnectionsOptions;
  readonly #limits: WebSocketLimits;
  readonly #allUnreadBytesMax: number;
  readonly #connections = new Set<Connection>();
  #leaderId: string | null = null;
  #term = 0;
  #hasStoreId = false;
  #membersIndex = 0;
  #checkedMs = 0;

  constructor({ service, admin, reports }: Services, options: WebSocketConnectionsOptions) {
    this.#services = { service, admin, reports };
    this.#service = service;
    this.#options = options;
    this.#limits = options.limits ?? WEBSOCKET_LIMITS;
    this.#allUnreadBytesMax = options.allUnreadBytesMax ?? service.budget.sizeBytes;
    service.monitor.clients.addConnections(() =>
      this.#connections.values().map(({ caller }) => caller)
    );
  }

  /** The number of clients. */
  get size(): number {
    return this.#connections.size;
  }

  /** About how many bytes the clients have not read. */
  get unreadBytes(): number {
    let bytes = 0;
    for (const connection of this.#connections) bytes += connection.unreadBytes;
    return bytes;
  }

  /** The total number of watches on all connections. */
  get watchCount(): number {
    return this.#connections.values().reduce((sum, { watchCount }) => sum + watchCount, 0);
  }

  /** Takes over a client's socket. Call it in the same turn in which the socket was created. */
  accept(socket: ClientSocket, caller: Caller = ANONYMOUS): void {
    if (this.#connections.size === 0) this.#maybeNoteChange();
    const connection: Connection = new Connection(socket, this.#hello(), {
      ...this.#services,
      caller,
      limits: this.#limits,
      operations: this.#options.operations ?? SOCKET_OPERATIONS,
      watchKeys: this.#options.watchKeys,
      refusedAboveBytes: Math.min(this.#limits.unreadBytesMax / 4, this.#allUnreadBytesMax),
      isCrowded: () => this.unreadBytes > this.#allUnreadBytesMax,
      onInternalError: this.#options.onInternalError,
      onEnd: () => this.#connections.delete(connection),
    });
    this.#connections.add(connection);
  }

  /**
   * A periodic check. It closes the connections that have had no valid token for a while, and tells
   * all clients of a new leader, new members or the store's id.
   */
  review(): void {
    if (this.#connections.size === 0) return;
    this.#checkTokens();
    if (!this.#maybeNoteChange()) return;
    const message = `{"type":"leader",${this.#leaderFields()}}`;
    for (const connection of this.#connections) connection.announce(message);
  }

  /** Ends all connections, since the node stops. */
  close(): void {
    for (const connection of this.#connections) connection.close(1012, "The node is shutting down");
  }

  /**
   * Checks each connection's token, at most every `TOKEN_CHECK_INTERVAL_MS`. A token can become
   * invalid without a log entry: it expires, or the node's credential files change.
   */
  #checkTokens(): void {
    const nowMs = this.#service.host.clock.nowMs();
    if (nowMs - this.#checkedMs < TOKEN_CHECK_INTERVAL_MS) return;
    this.#checkedMs = nowMs;
    for (const connection of this.#connections) connection.checkToken(nowMs);
  }

  #hello(): string {
    const { nodeId, clusterId } = this.#service;
    const denoKv = this.#options.operations?.has("snapshotRead");
    const identity = JSON.stringify({
      protocol: SUBPROTOCOL,
      denoKv,
      denoKvJson: denoKv,
      clusterId,
      nodeId,
    });
    const { revision } = this.#service.events;
    return `{"type":"hello",${identity.slice(1, -1)},${this.#leaderFields()},` +
      `"revision":${revision},"limits":${JSON.stringify(this.#limits)}}`;
  }

  #maybeNoteChange(): boolean {
    const leaderId = this.#service.servingLeaderId;
    const { term } = this.#service.status();
    const hasStoreId = this.#service.storeId !== null;
    const { index } = this.#service.membership();
    const isChanged = leaderId !== this.#leaderId || term !== this.#term ||
      hasStoreId !== this.#hasStoreId || index !== this.#membersIndex;
    this.#leaderId = leaderId;
    this.#term = term;
    this.#hasStoreId = hasStoreId;
    this.#membersIndex = index;
    return isChanged;
  }

  #leaderFields(): string {
    const leaderId = this.#service.servingLeaderId;
    const { term } = this.#service.status();
    const leaderUrl = this.#service.members().find(({ id }) => id === leaderId)?.url ?? null;
    const storeId = this.#service.storeId ?? undefined;
    const membersIndex = this.#service.membership().index;
    return JSON.stringify({ leaderId, leaderUrl, term, storeId, membersIndex }).slice(1, -1);
  }
}

const TOKEN_CHECK_INTERVAL_MS = 500;
