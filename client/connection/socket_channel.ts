// The WebSocket to one node: its dial, the attempts on it, and its end.
//
// An open socket keeps a process alive, and so does a closed one until its node confirms the end. So a client
// has sockets only where it watches or sends often. Occasional requests use HTTP, whose connections the
// runtime keeps without that effect.

import { isOtherStore, type StoreIdentity } from "@raftkv/core/identity/internal";
import { restMs } from "../time/backoff.ts";
import { LimitError } from "../time/request_scope.ts";
import { isFailure } from "../wire/response_checks.ts";
import {
  type Attempt,
  type AttemptResult,
  ENDINGS,
  noResponse,
  otherStore,
  serverMsOf,
  silence,
  unrecognized,
} from "./attempt.ts";
import { DIAL_MS_MAX, hasOutstayed, IDLE_MS, SLOW_MS } from "./limits.ts";
import type { Lookups } from "./lookups.ts";
import { Socket, type SocketContext, type SocketMessage } from "./socket.ts";

/** The options of a {@linkcode SocketChannel}. */
export interface SocketChannelContext extends SocketContext {
  readonly lookups: Lookups;
  /** Returns the client's store. */
  readonly store: () => StoreIdentity;
  /** Returns random numbers in [0, 1). */
  readonly random: () => number;
}

/** The facts by which a {@linkcode SocketChannel} judges its socket. */
export interface SocketReview {
  /** The time for which the whole client has been idle. */
  readonly idleMs: number;
  /** Whether the node has responded over HTTP during the socket's trouble. */
  readonly isHttpUp: boolean;
  /** Whether even occasional requests need the socket, so that it stays until the whole client is idle. */
  readonly isKept: boolean;
}

/** The requests in quick succession that are not worth a handshake: a read and a write, and their repetition. */
const OCCASIONAL_MAX = 4;

/** Keeps at most one socket to a node. */
export class SocketChannel {
  readonly #endpoint: string;
  readonly #context: SocketChannelContext;
  #socket: Socket | null = null;
  #hasDialed = false;
  /** The number of dials that have failed since a socket has opened. */
  #failures = 0;
  #restsUntilMs = -Infinity;
  /** The time at which a socket broke or a dial began that failed; null once another has opened. */
  #lostMs: number | null = null;
  /** The time at which the program has last used the node, over any connection. */
  #usedMs = -Infinity;
  /** The number of requests since the last pause. */
  #burst = 0;
  /** The number of attempts that wait for a response on a socket. */
  #attempts = 0;

  constructor(endpoint: string, context: SocketChannelContext) {
    this.#endpoint = endpoint;
    this.#context = context;
  }

  /** The socket, which may be opening or silent. */
  get socket(): Socket | null {
    return this.#socket;
  }

  /** Whether it has ever had a socket. */
  get hasDialed(): boolean {
    return this.#hasDialed;
  }

  /** Whether its last dial has failed. */
  get hasFailed(): boolean {
    return this.#failures > 0;
  }

  /** Whether a dial is under way. */
  get isOpening(): boolean {
    return this.#socket?.hasOpened === false;
  }

  /** Whether a dial is under way, and nothing suggests that the node is gone rather than slow. */
  get isPromising(): boolean {
    return this.isOpening && this.#lostMs === null;
  }

  /** The time until the present dial counts as slow; 0 if it does, or if there is none. */
  get graceMs(): number {
    if (!this.isOpening) return 0;
    return Math.max(0, Math.ceil(this.#socket!.askedMs! + SLOW_MS - this.#context.timers.nowMs()));
  }

  /** Whether the pause after a failed dial lasts. */
  get isResting(): boolean {
    return this.#context.timers.nowMs() < this.#restsUntilMs;
  }

  /** The time since which it has had no socket that works, although one is wanted. */
  get troubledMs(): number {
    return this.#lostMs ?? this.#socket?.askedMs ?? -Infinity;
  }

  /** Counts a request of the program, and returns whether it is one of a few after a pause. */
  countRequest(): { readonly isOccasional: boolean } {
    this.#burst = this.#unusedMs >= IDLE_MS ? 1 : this.#burst + 1;
    this.use();
    return { isOccasional: this.#socket === null && this.#burst <= OCCASIONAL_MAX };
  }

  /** Notes that the program uses the node. */
  use(): void {
    this.#usedMs = this.#context.timers.nowMs();
  }

  /** Begins to open a socket, unless there is one, or that would add to lookups without an answer. */
  dial(): void {
    if (this.#socket !== null) return;
    if (this.#hasDialed && this.#context.lookups.obstacleOf(this.#endpoint) !== null) return;
    const socket: Socket = new Socket(this.#endpoint, {
      ...this.#context,
      onChange: () => this.#onChange(socket),
    });
    this.#socket = socket;
    this.#hasDialed = true;
    this.#context.onChange();
  }

  /** Sends an attempt over a socket; resolves to null if it does not fit into a frame. */
  async send(socket: Socket, attempt: Attempt): Promise<AttemptResult | null> {
    const { operation: { op, fields }, signal, store = {} } = attempt;
    if (isOtherStore(store, socket.from)) {
      return { kind: "failure", failure: otherStore("not_applied"), from: socket.from };
    }
    const { timers } = this.#context;
    const timeout = serverMsOf(attempt);
    const message = timeout === undefined ? { op, ...fields } : { op, ...fields, timeout };
    let end: (response: SocketMessage | null) => void = () => {};
    const ended = new Promise<SocketMessage | null>((resolve) => end = resolve);
    const id = socket.request(attempt.mayPing ? { op: "ping" } : message, end);
    if (id === null) return null;
    const sentMs = timers.nowMs();
    const isHeard = () => socket.heardMs > sentMs && socket.isReady;
    attempt.onSocket?.(isHeard);
    if (signal.aborted) end(null);
    else signal.addEventListener("abort", () => end(null), { once: true });
    this.#attempts++;
    const response = await ended;
    this.#attempts--;
    if (!attempt.isBackground) this.use();
    if (response !== null) return resultOf(response, socket);
    if (!signal.aborted) return noResponse({ kind: "lost", message: "The connection broke" });
    socket.forget(id);
    const hasFailed = signal.reason === ENDINGS.overtaken || signal.reason instanceof LimitError;
    if (hasFailed && !isHeard()) socket.doubt();
    return noResponse(silence(timers.nowMs() - sentMs));
  }

  /** Closes a silent socket whose node responds over HTTP, unless an attempt waits on it. */
  maybeCloseDead({ isHttpUp }: Pick<SocketReview, "isHttpUp">): void {
    const socket = this.#socket;
    if (isHttpUp && socket?.hasOpened && !socket.isReady && this.#attempts === 0) socket.close();
  }

  /** Pings a quiet socket, and closes one whose time is over. */
  review({ idleMs, isHttpUp, isKept }: SocketReview): void {
    const socket = this.#socket;
    if (socket === null) return;
    const nowMs = this.#context.timers.nowMs();
    const ageMs = nowMs - (socket.askedMs ?? nowMs);
    if (!socket.hasOpened) {
      const isSwallowed = isHttpUp && ageMs >= DIAL_MS_MAX / 2;
      if (isSwallowed || hasOutstayed({ ageMs, idleMs })) socket.close();
    } else if (this.#attempts > 0) {
      // It stays open however silent it is, since a large response shows only once it is whole.
      socket.maybePing();
    } else if ((isKept ? idleMs : this.#unusedMs) >= IDLE_MS) {
      socket.close();
      this.#lostMs = null;
    } else if (ageMs >= DIAL_MS_MAX / 2 || isOtherStore(this.#context.store(), socket.from)) {
      // Behind a proxy, the next socket may lead to the right store.
      socket.close();
    } else socket.maybePing();
  }

  get #unusedMs(): number {
    return this.#socket?.hasWatches ? 0 : this.#context.timers.nowMs() - this.#usedMs;
  }

  #onChange(socket: Socket): void {
    const { timers, random, onChange } = this.#context;
    if (!socket.isEnded) {
      this.#usedMs = timers.nowMs();
      this.#failures = 0;
      this.#restsUntilMs = -Infinity;
      this.#lostMs = null;
    } else {
      this.#socket = null;
      this.#lostMs ??= socket.askedMs ?? timers.nowMs();
      if (!socket.hasOpened) {
        this.#restsUntilMs = timers.nowMs() + restMs(++this.#failures, random());
      }
    }
    onChange();
  }
}

function resultOf(response: SocketMessage, { from }: Socket): AttemptResult {
  const { result, error } = response;
  if (result !== undefined) return { kind: "success", body: result, status: 200, from };
  const failure = isFailure(error) ? { ...error, kind: "responded" } as const : unrecognized(200);
  return { kind: "failure", failure, from };
}
