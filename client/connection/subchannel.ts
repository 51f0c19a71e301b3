// One WebSocket to a node, from its dial to its end. It turns what happens into the events of states.ts.

import { OPERATIONS } from "@raftkv/core/api";
import { WEBSOCKET_REQUEST_BYTES_MAX } from "@raftkv/core/api/deno-kv";
import type { Timers } from "../time/timers.ts";
import { encodeMessage, type OperationRequest } from "../wire/operation.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import {
  type AttemptResult,
  failureOfResponse,
  noResponseResult,
  serverTimeoutMsOf,
} from "./attempt.ts";
import { SLOW_RESPONSE_THRESHOLD_MS, TRANSFER_MS_PER_CHARACTER } from "./limits.ts";
import type { Link, LinkRequest } from "./link.ts";
import {
  type ClientSocket,
  type Listener,
  type OpenSocket,
  type SocketMessage,
  SocketMultiplexer,
} from "./socket.ts";
import {
  nextSocketState,
  type SocketEvent,
  type SocketState,
  type SuspicionCause,
} from "./states.ts";

const WEBSOCKET_SUBPROTOCOL = "raftkv.v1";

export interface SocketConnectionContext {
  readonly open: OpenSocket;
  readonly timers: Timers;
  /**
   * Called when a node announces a new leader, new members or the id of its store. `SocketChannel`
   * also calls it when a new socket replaces an open one, since that may lead to another node.
   */
  readonly onAnnounced: (endpoint: string, from: ResponseSource) => void;
  /** Called when a part of a large message has arrived, if the socket reports that. */
  readonly onPart: () => void;
  /**
   * Called at least when the socket has opened, ended, become busy or idle, or been heard after a
   * silence.
   */
  readonly onChange: () => void;
}

/** The listener of a request, with the attempt that waits for its response. */
type RequestListener = Listener & { request?: LinkRequest | undefined };

/** One WebSocket connection to a node, with its state and the times that show whether it is alive. */
export class SocketConnection implements Link {
  readonly socket: SocketMultiplexer;
  /** Resolves when the connection is closed. */
  readonly closed: Promise<void>;
  readonly #endpoint: string;
  readonly #context: SocketConnectionContext;
  readonly #webSocket: ClientSocket;
  #state: SocketState;
  #from: ResponseSource = { nodeId: null, leaderId: null };
  #isReferenced = true;
  /**
   * The time of the node's `hello`, or the last time it was known to have a leader; null before the
   * `hello`.
   */
  #hadLeaderMs: number | null = null;
  #heardMs: number;
  /**
   * The time since which the client has been waiting for any message from the node; null if it
   * expects none.
   */
  #awaitingSinceMs: number | null = null;

  /** Connects to the node at a base URL. */
  constructor(endpoint: string, context: SocketConnectionContext) {
    const { open, timers } = context;
    this.#endpoint = endpoint;
    this.#context = context;
    this.#heardMs = timers.nowMs();
    this.#state = { kind: "connecting", askedMs: this.#heardMs };
    const webSocket = open(
      endpoint.replace(/^http/, "ws") + OPERATIONS.webSocket.path,
      WEBSOCKET_SUBPROTOCOL,
    );
    this.#webSocket = webSocket;
    this.socket = new SocketMultiplexer({
      send: (frame) => webSocket.send(frame),
      onRequest: (listener) => {
        const nowMs = timers.nowMs();
        if (listener !== undefined) listener.sentMs = nowMs;
        this.#awaitingSinceMs ??= nowMs;
        this.#onUse();
      },
      onForget: () => this.#onUse(),
    });
    webSocket.addEventListener("message", ({ data }) => this.#onFrame(data));
    this.closed = new Promise((resolve) => {
      const onEnded = () => {
        this.#end();
        resolve();
      };
      webSocket.addEventListener("close", onEnded);
      // In some runtimes, no close event follows a failed dial.
      webSocket.addEventListener("error", onEnded);
    });
  }

  get state(): SocketState {
    return this.#state.askedMs === null ? this.#state : this.#stateAfter("time_passed");
  }

  /** The identity of the node at the other end, with its cluster and leader. */
  get from(): ResponseSource {
    return this.#from;
  }

  /**
   * How the socket is being used. `busy`: it carries a request or a watch. `parked`: no response is
   * pending, it does not keep the process alive, and it closes by itself after
   * `UNREFERENCED_SOCKET_IDLE_MS_MAX`. `unused`: it is neither, so an idle client must close it.
   */
  get use(): "busy" | "unused" | "parked" {
    if (this.socket.requests.size + this.socket.watches.size > 0) return "busy";
    const isReleased = !this.#isReferenced && "setReferenced" in this.#webSocket;
    return isReleased && this.#awaitingSinceMs === null ? "parked" : "unused";
  }

  /**
   * Why another node would serve better than this one; null if there is no reason. A problem counts
   * only after `SLOW_RESPONSE_THRESHOLD_MS`, since most elections end sooner. `stuck` counts from
   * the oldest request instead: a node whose disk hangs has already let a request wait by the time
   * it reports no leader.
   */
  get problem(): "stuck" | "leaderless" | "silent" | null {
    if (this.#from.leaderId === null) {
      const [oldest] = this.socket.requests.values();
      if (this.#ageOf(oldest?.sentMs ?? null) >= SLOW_RESPONSE_THRESHOLD_MS) return "stuck";
      if (this.#ageOf(this.#hadLeaderMs) >= SLOW_RESPONSE_THRESHOLD_MS) return "leaderless";
    }
    return this.silentMs >= SLOW_RESPONSE_THRESHOLD_MS ? "silent" : null;
  }

  /** The time since the dial or ping that has had no response yet; 0 if there is none. */
  get silentMs(): number {
    return this.#ageOf(this.#state.askedMs);
  }

  get heardMs(): number {
    return this.#heardMs;
  }

  /** The time since the last message from the node. */
  get quietMs(): number {
    return this.#ageOf(this.#heardMs);
  }

  /** Whether the socket is ready, and has received a message after `timeMs`. */
  isHeardSince(timeMs: number): boolean {
    return this.#heardMs > timeMs && this.state.kind === "ready";
  }

  start(request: LinkRequest): boolean {
    const { operation: { op, fields, message }, idempotencyKey, mayPing } = request.attempt;
    const bytes = message && encodeMessage(message);
    if (bytes !== undefined && bytes.length > WEBSOCKET_REQUEST_BYTES_MAX) return false;
    const timeout = serverTimeoutMsOf(request.attempt);
    const listener = this.#newListener();
    listener.request = request;
    const id = this.socket.request(
      mayPing
        ? { op: "ping" }
        : { op, ...fields, idempotencyKey, timeout, message: bytes?.toBase64() },
      listener,
    );
    request.id = id ?? 0;
    return id !== null;
  }

  forget({ id }: LinkRequest, { isUnanswered }: { readonly isUnanswered: boolean }): void {
    const listener: RequestListener | undefined = this.socket.requests.get(id);
    if (listener !== undefined) listener.request = undefined;
    this.socket.forget(id);
    if (isUnanswered) this.suspect("unanswered_request");
  }

  /**
   * Returns a listener that ends its request, and then drops it. The JavaScript engine keeps a map's
   * old hash tables for a long time, and through the listener they would keep the whole request.
   */
  #newListener(): RequestListener {
    const listener: RequestListener = (message) => {
      const { request } = listener;
      listener.request = undefined;
      request?.end(resultOfMessage(request.attempt.operation, message, this.#from));
    };
    return listener;
  }

  /**
   * Returns how much longer the node may stay silent, if the limit for a pending response is
   * `limitMs`. A node responds only to whole frames, so the limit is extended if a slow link could
   * still be carrying the oldest request.
   */
  silenceLeftMs(limitMs: number): number {
    const [oldest] = this.socket.requests.values();
    return Math.max(limitMs, (oldest?.frameLength ?? 0) * TRANSFER_MS_PER_CHARACTER) -
      this.#ageOf(this.#awaitingSinceMs);
  }

  /**
   * Pings the node if it has sent nothing for `SLOW_RESPONSE_THRESHOLD_MS` while a response is
   * pending. The ping tells a slow request from a dead connection.
   */
  maybePing(): void {
    if (this.#ageOf(this.#awaitingSinceMs) >= SLOW_RESPONSE_THRESHOLD_MS) this.#ping();
  }

  /**
   * Marks the socket as suspect until its next message. Also pings the node, and ends the socket's
   * watches.
   */
  suspect(cause: SuspicionCause): void {
    this.#ping();
    this.#apply(cause);
    this.#endWatches();
  }

  /**
   * Stops using the socket: ends its watches, and closes it once its pending requests have their
   * responses. With `isStranded`, it tells those requests that they may hedge at once.
   */
  retire({ isStranded = false } = {}): void {
    if (isDrainingOrClosed(this.#state)) return;
    this.#apply("retired");
    this.#context.onChange();
    this.#endWatches();
    if (isStranded) this.socket.requests.forEach((each: RequestListener) => each.request?.strand());
  }

  close(): void {
    this.#end();
    this.#webSocket.close(1000);
  }

  #stateAfter(event: SocketEvent): SocketState {
    return nextSocketState(this.#state, { event, nowMs: this.#context.timers.nowMs() });
  }

  /** Applies an event to the socket's state, and returns whether the state changed. */
  #apply(event: SocketEvent): boolean {
    const before = this.#state;
    this.#state = this.#stateAfter(event);
    return this.#state !== before;
  }

  #ageOf(timeMs: number | null): number {
    return timeMs === null ? 0 : this.#context.timers.nowMs() - timeMs;
  }

  #ping(): void {
    if (this.#apply("pinged")) this.socket.request({ op: "ping" });
  }

  #onFrame(frame: unknown): void {
    if (this.#state.kind === "closed") return;
    this.#heardMs = this.#context.timers.nowMs();
    if (frame === undefined) this.#context.onPart();
    this.socket.receive(frame, (message) => this.#onNotice(message));
    this.#awaitingSinceMs = this.socket.requests.size > 0 ? this.#heardMs : null;
    const hasHello = this.#hadLeaderMs !== null;
    if (hasHello && this.#apply("heard")) this.#context.onChange();
    this.#onUse();
  }

  #onNotice(message: SocketMessage): void {
    const { type, membersIndex } = message;
    if (type !== "hello" && type !== "leader") return;
    if (type === "hello" || this.#from.leaderId !== null) this.#hadLeaderMs = this.#heardMs;
    this.#from = {
      nodeId: stringFieldOf(message, "nodeId") ?? this.#from.nodeId,
      clusterId: stringFieldOf(message, "clusterId") ?? this.#from.clusterId ?? null,
      storeId: stringFieldOf(message, "storeId"),
      membersIndex: typeof membersIndex === "number" ? membersIndex : null,
      leaderId: stringFieldOf(message, "leaderId"),
    };
    if (type === "leader" && !isDrainingOrClosed(this.#state)) {
      this.#context.onAnnounced(this.#endpoint, this.#from);
    }
  }

  /**
   * Called when the socket's requests or watches change. Closes a retired socket that has drained.
   * Otherwise lets the socket keep the process alive only while it is busy, or was marked by `suspect`.
   */
  #onUse(): void {
    const state = this.#state;
    const isBusy = this.use === "busy";
    if (state.kind === "draining" && !isBusy) return this.close();
    if (state.kind !== "ready" && state.kind !== "suspect") return;
    const isNeeded = isBusy || (state.kind === "suspect" && state.cause !== "slow_ping");
    if (isNeeded && this.#isReferenced) return;
    if (isNeeded !== this.#isReferenced) this.#webSocket.setReferenced?.(isNeeded);
    this.#isReferenced = isNeeded;
    this.#context.onChange();
  }

  #endWatches(): void {
    for (const [id, listener] of [...this.socket.watches]) {
      // The request that opens the watch may still wait for its response.
      const listeners = new Set([this.socket.requests.get(id), listener]);
      this.socket.forget(id);
      for (const each of listeners) each?.(null);
    }
    this.#onUse();
  }

  #end(): void {
    if (!this.#apply("closed")) return;
    this.socket.end();
    this.#context.onChange();
  }
}

/** Returns null for a read of Deno KV whose response is too large for a message. */
function resultOfMessage(
  operation: OperationRequest,
  message: SocketMessage | null,
  from: ResponseSource,
): AttemptResult | null {
  if (message === null) return noResponseResult({ kind: "lost", message: "The connection broke" });
  let body = message.result;
  if (body === undefined) {
    return { kind: "failure", failure: failureOfResponse(message, 200), from };
  }
  if (operation.message !== undefined) {
    const output: SocketMessage = Object(body);
    if (operation.op === "snapshotRead" && output.isLarge === true) return null;
    if (typeof output.message === "string") body = Uint8Array.fromBase64(output.message);
  }
  return { kind: "success", body, status: 200, from };
}

function isDrainingOrClosed({ kind }: SocketState): boolean {
  return kind === "draining" || kind === "closed";
}

function stringFieldOf(message: SocketMessage, name: string): string | null {
  const value = message[name];
  return typeof value === "string" ? value : null;
}
