// Sends requests over one WebSocket for each node, and over HTTP if there is none.
//
// An open socket keeps a process alive, so the pool closes idle ones. Occasional requests after that
// use HTTP, whose connections the runtime keeps without that effect.

import { isSocketOperation } from "@raftkv/core/api";
import { isOtherStore } from "@raftkv/core/identity/internal";
import { isFailure } from "../wire/response_checks.ts";
import {
  type Attempt,
  type AttemptResult,
  otherStore,
  type SendRequest,
  serverMs,
  silence,
  unrecognized,
} from "./attempt.ts";
import { lookupGate } from "./lookup_gate.ts";
import { isTimed } from "../wire/operation.ts";
import { TIMED_OUT } from "../time/request_scope.ts";
import { Socket, type SocketContext, type SocketMessage } from "./socket.ts";

/** The options of a {@linkcode SocketPool}. */
export interface SocketPoolContext extends SocketContext {
  /** Sends the requests that cannot use a socket. */
  readonly fallback: SendRequest;
  /** Whether HTTP may send a change twice. A socket then carries even an occasional one. */
  readonly mayResend: boolean;
  /** Whether the program has chosen its sockets: they may have credentials that HTTP lacks. */
  readonly isChosen?: boolean;
}

/** The delay before another attempt to open a socket, in milliseconds. */
const BACKOFF_MS = 10_000;
/** The longest wait for a socket before HTTP is used, in milliseconds. */
const OPEN_MS_MAX = 1_000;
/** The longest wait for the node to confirm the end of a socket, in milliseconds. */
const CLOSE_MS_MAX = 1_000;
/** The time without a request after which a socket without watches is closed, in milliseconds. */
const IDLE_MS = 500;
/** The same for a socket that has not opened yet. */
const HANDSHAKE_MS_MAX = 3_000;
/** The time after which such a socket is closed although requests keep waiting for it. */
const OVERDUE_MS = 10_000;

interface PooledSocket {
  socket: Socket | null;
  /** No new attempt to connect before this time. */
  backoffUntilMs: number;
  /** The time of the last request. */
  usedMs: number;
  /** Whether its last socket was closed because it was idle. */
  isResting: boolean;
  cancelIdleCheck?: () => void;
}

/** The sockets of one client. */
export class SocketPool {
  readonly #context: SocketPoolContext;
  readonly #sockets = new Map<string, PooledSocket>();
  #isClosed = false;

  constructor(context: SocketPoolContext) {
    this.#context = context;
  }

  /** Sends an operation over the endpoint's socket, or over HTTP if there is none. */
  readonly send: SendRequest = async (endpoint, attempt) => {
    const needsSocket = this.#context.mayResend && attempt.request !== "read";
    if (
      !isSocketOperation(attempt.operation.op) || (!needsSocket && this.#isOccasional(endpoint))
    ) {
      return await this.#context.fallback(endpoint, attempt);
    }
    const { scope } = attempt;
    const endMs = scope.elapsedMs + attempt.limitMs;
    const socket = await this.socketOf(endpoint, scope.signal, attempt.limitMs);
    const rest = { ...attempt, limitMs: Math.max(1, endMs - scope.elapsedMs) };
    const result = socket === null ? null : await this.#ask(socket, rest);
    return result ?? await this.#context.fallback(endpoint, rest);
  };

  /**
   * Returns the endpoint's open socket; null if it cannot be opened soon, or `signal` is aborted.
   */
  async socketOf(
    endpoint: string,
    signal: AbortSignal,
    limitMs = OPEN_MS_MAX,
  ): Promise<Socket | null> {
    let end = () => {};
    const late = new Promise<null>((resolve) => end = () => resolve(null));
    const cancel = this.#context.timers.after(Math.min(limitMs, OPEN_MS_MAX), end);
    signal.addEventListener("abort", end);
    try {
      return await Promise.race([this.#opened(endpoint), late]);
    } finally {
      cancel();
      signal.removeEventListener("abort", end);
    }
  }

  async #opened(endpoint: string): Promise<Socket | null> {
    const { timers } = this.#context;
    const pooled: PooledSocket = this.#sockets.get(endpoint) ??
      { socket: null, backoffUntilMs: -Infinity, usedMs: 0, isResting: false };
    pooled.usedMs = timers.nowMs();
    this.#sockets.set(endpoint, pooled);
    if (pooled.socket?.isEnded === true) pooled.socket = null;
    if (pooled.socket === null) {
      if (this.#isClosed || timers.nowMs() < pooled.backoffUntilMs) return null;
      if (lookupGate.awaitsDns(endpoint)) return null;
      pooled.socket = new Socket(endpoint, this.#context);
      pooled.isResting = false;
      this.#closeWhenIdle(pooled);
    }
    const { socket } = pooled;
    if (await socket.opened && !socket.isEnded) return socket;
    pooled.backoffUntilMs = timers.nowMs() + BACKOFF_MS;
    return null;
  }

  /** Whether a request is the first after a pause. A second one soon after opens a socket. */
  #isOccasional(endpoint: string): boolean {
    const pooled = this.#sockets.get(endpoint);
    if (pooled?.isResting !== true || this.#context.isChosen) return false;
    const { usedMs } = pooled;
    pooled.usedMs = this.#context.timers.nowMs();
    return pooled.usedMs - usedMs >= IDLE_MS;
  }

  #closeWhenIdle(pooled: PooledSocket): void {
    const { timers } = this.#context;
    const { socket } = pooled;
    let overdueMs = timers.nowMs() + OVERDUE_MS;
    const checkAfter = (delayMs: number) => {
      if (socket === null || socket.isEnded) return;
      pooled.cancelIdleCheck?.();
      pooled.cancelIdleCheck = timers.after(delayMs, () => {
        const leftMs = pooled.usedMs + IDLE_MS - timers.nowMs();
        const isInUse = timers.nowMs() < overdueMs && (leftMs > 0 || !socket.isIdle);
        if (isInUse) return checkAfter(leftMs > 0 ? leftMs : IDLE_MS);
        pooled.isResting = !socket.isEnded;
        socket.close();
      });
    };
    checkAfter(HANDSHAKE_MS_MAX);
    void socket?.opened.then((isOpen) => {
      overdueMs = Infinity;
      if (isOpen) checkAfter(IDLE_MS);
      else if (pooled.socket === socket) pooled.cancelIdleCheck?.();
    });
  }

  /** Closes all sockets. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const sockets = [...this.#sockets.values()].flatMap(({ socket }) => socket ?? []);
    for (const socket of sockets) socket.close();
    for (const { cancelIdleCheck } of this.#sockets.values()) cancelIdleCheck?.();
    // A node that hangs does not confirm the end.
    let cancel = () => {};
    const longEnough = new Promise<void>((resolve) => {
      if (sockets.length > 0) cancel = this.#context.timers.after(CLOSE_MS_MAX, resolve);
    });
    await Promise.race([Promise.all(sockets.map(({ closed }) => closed)), longEnough]);
    cancel();
  }

  /** Sends an operation over a socket; resolves to null if it does not fit into a frame. */
  async #ask(
    socket: Socket,
    { operation, scope, limitMs, store = {} }: Attempt,
  ): Promise<AttemptResult | null> {
    if (isOtherStore(store, socket.from)) {
      return { kind: "failure", failure: otherStore("not_applied"), from: socket.from };
    }
    const { op, fields } = operation;
    const timeout = isTimed(op, serverMs(limitMs)) ? { timeout: serverMs(limitMs) } : {};
    const sentMs = this.#context.timers.nowMs();
    let id: number | null = 0;
    try {
      const response = await scope.limit(
        limitMs,
        (signal) =>
          new Promise<SocketMessage | null>((resolve, reject) => {
            signal.addEventListener("abort", () => reject(signal.reason), { once: true });
            id = socket.request({ op, ...fields, ...timeout }, resolve);
            if (id === null) resolve(null);
          }),
      );
      if (id === null) return null;
      if (response === TIMED_OUT) {
        // If no other message arrived either, the connection is dead.
        if (socket.heardMs < sentMs) socket.close();
        return { kind: "failure", failure: silence(limitMs), from: null };
      }
      return response === null ? lost("The connection broke") : resultOf(response, socket);
    } finally {
      if (id !== null) socket.forget(id);
    }
  }
}

function resultOf(response: SocketMessage, { from }: Socket): AttemptResult {
  const { result, error } = response;
  if (result !== undefined) return { kind: "success", body: result, status: 200, from };
  const failure = isFailure(error) ? { ...error, kind: "responded" } as const : unrecognized(200);
  return { kind: "failure", failure, from };
}

function lost(message: string): AttemptResult {
  return { kind: "failure", failure: { kind: "lost", message }, from: null };
}
