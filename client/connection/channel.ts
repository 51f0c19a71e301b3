// The connections to one node, and the wait of attempts and watches for one that works.

import { isSocketOperation } from "@raftkv/core/api";
import type { WatchMessage } from "../wire/watch_message.ts";
import { type Attempt, type AttemptFailure, type AttemptResult, noResponse } from "./attempt.ts";
import { exchangeOf, type Fetch } from "./http.ts";
import { HttpChannel, type HttpChannelContext } from "./http_channel.ts";
import { DIAL_MS_MAX, IDLE_MS, PATIENCE_MS } from "./limits.ts";
import { type OpenSocket, Socket } from "./socket.ts";
import { SocketChannel, type SocketChannelContext } from "./socket_channel.ts";
import { SocketWatch } from "./socket_watch.ts";
import { httpWatch, WatchBroken, type WatchFields } from "./watch_stream.ts";

/** The options of a {@linkcode Channel}. */
export interface ChannelContext extends HttpChannelContext, Omit<SocketChannelContext, "open"> {
  /** False for HTTP only. */
  readonly webSocket: OpenSocket | false;
  /** Whether the program has chosen its sockets: they may have credentials that HTTP lacks. */
  readonly isChosen: boolean;
}

/** The needs of an attempt or a watch. */
interface Wish extends Pick<Attempt, "signal" | "connectMsMax"> {
  /** Null if it must use HTTP. */
  readonly sockets: SocketChannel | null;
  /** Whether it may use HTTP only after a new response has shown that the node is up. */
  readonly needsProof?: boolean;
  /** Whether it is a watch. That takes an HTTP connection of its own, and so can stand for the first probe. */
  readonly isStream?: boolean;
}

/** The connection to use, or the reason why there is none. */
type Way = Socket | "http" | AttemptFailure;

/** Carries attempts and watches to one node. */
export class Channel {
  readonly #endpoint: string;
  readonly #context: ChannelContext;
  readonly #http: HttpChannel;
  readonly #sockets: SocketChannel | null;
  readonly #waiters = new Set<() => void>();

  constructor(endpoint: string, context: ChannelContext) {
    const onChange = () => {
      for (const wake of this.#waiters) wake();
      if (this.needsReview) context.onChange();
    };
    const { webSocket: open } = context;
    this.#endpoint = endpoint;
    this.#context = context;
    this.#http = new HttpChannel(endpoint, { ...context, onChange });
    this.#sockets = open === false
      ? null
      : new SocketChannel(endpoint, { ...context, open, onChange });
  }

  /** Whether its socket carries a watch. */
  get hasWatches(): boolean {
    return this.#sockets?.socket?.hasWatches === true;
  }

  /** Whether it has anything open that only {@linkcode Channel.review} would end. */
  get needsReview(): boolean {
    return this.#http.needsReview || Boolean(this.#sockets?.socket);
  }

  /** Sends an attempt. Over HTTP, a read uses `fetch`. */
  async send(attempt: Attempt, fetch: Fetch): Promise<AttemptResult> {
    const { fetchOnce } = this.#context;
    // Many repeats at a silent node would each open a connection.
    const needsProof = attempt.isRepeat === true ||
      // If `fetch` may send two copies, a refused connection would leave the outcome unknown.
      (attempt.request === "admin" && fetchOnce === null);
    for (let sockets = this.#socketsFor(attempt);; sockets = null) {
      const ready = sockets?.socket?.isReady ? sockets.socket : undefined;
      const way = ready ?? await this.#wayFor({ ...attempt, sockets, needsProof });
      if (way === "http") {
        // The proof may have been the response to the first attempt, which then ends this one.
        if (attempt.isRepeat) await this.#nextChange(attempt.signal, 0);
        if (attempt.signal.aborted) return noResponse(this.#unsent(this.#context.timers.nowMs()));
        const exchange = exchangeOf(this.#endpoint, attempt, { fetch, fetchOnce });
        return await this.#http.send(exchange, attempt.signal);
      }
      if (!(way instanceof Socket)) return noResponse(way);
      const result = await sockets!.send(way, attempt);
      if (result !== null) return result;
    }
  }

  /** Waits for a connection, and returns the messages of a watch on it. */
  async openWatch(fields: WatchFields, signal: AbortSignal): Promise<AsyncIterable<WatchMessage>> {
    const way = await this.#wayFor({ signal, sockets: this.#sockets, isStream: true });
    this.#sockets?.use();
    if (way instanceof Socket) return new SocketWatch(way, fields, signal).messages();
    if (way !== "http") throw new WatchBroken(way);
    const { fetch } = this.#context;
    return httpWatch({ channel: this.#http, fetch, endpoint: this.#endpoint }, fields, signal);
  }

  /** Applies the time limits, in a client that has been idle for this time. */
  review(clientIdleMs: number): void {
    // The client's own questions have a short time limit, and may finish.
    const idleMs = this.#waiters.size > 0 ? 0 : clientIdleMs;
    const sockets = this.#sockets;
    this.#http.review(idleMs);
    const isKept = this.#context.isChosen;
    sockets?.review({ idleMs, isKept, isHttpUp: this.#http.isUpSince(sockets.troubledMs) });
  }

  /** Ends its probes and its socket. If it had a socket, the result resolves when that is closed. */
  close(): Promise<void> | undefined {
    const socket = this.#sockets?.socket;
    this.#http.close();
    socket?.close();
    return socket?.closed;
  }

  /** Returns null if an attempt goes over HTTP. A socket is opened for the first request, and for frequent ones. */
  #socketsFor(attempt: Attempt): SocketChannel | null {
    const { fetchOnce, isChosen } = this.#context;
    const { operation, mayPing, isRepeat, isBackground } = attempt;
    const sockets = this.#sockets;
    if (sockets === null || isRepeat || !(mayPing || isSocketOperation(operation.op))) return null;
    if (isBackground) return sockets.socket !== null || (isChosen && !mayPing) ? sockets : null;
    const { isOccasional } = sockets.countRequest();
    const isFirst = !sockets.hasDialed && this.#http.responses === 0;
    // Without `fetchOnce`, only a socket sends a change exactly once.
    const needsSocket = isChosen || (fetchOnce === null && attempt.request !== "read");
    return isOccasional && !isFirst && !needsSocket ? null : sockets;
  }

  /** Waits for the socket. If that is slow or has failed, it takes whichever of the two responds first. */
  async #wayFor(wish: Wish): Promise<Way> {
    const { signal, sockets, needsProof = false, connectMsMax = Infinity } = wish;
    const { timers } = this.#context;
    const http = this.#http;
    const { responses, failure } = http;
    const startMs = timers.nowMs();
    let hasSeenDial = false;
    while (!signal.aborted && timers.nowMs() - startMs < connectMsMax) {
      // A closed client still revokes the leases of its locks.
      if (http.isClosed) return "http";
      sockets?.maybeCloseDead({ isHttpUp: http.isUpSince(sockets.troubledMs) });
      // The pause between dials is for a proxy that refuses them. A node that was down needs none.
      if (!hasSeenDial && (http.isDown || !sockets?.isResting)) sockets?.dial();
      hasSeenDial ||= sockets?.isOpening === true;
      if (sockets?.socket?.isReady) return sockets.socket;
      if ((!needsProof || http.responses > responses) && this.#mayUseHttp(wish)) return "http";
      if (!sockets?.graceMs) {
        if (http.failure !== failure) return { kind: "refused", message: http.failure!.message };
        http.probe(this.#sockets?.isPromising ? DIAL_MS_MAX / 2 : PATIENCE_MS);
      }
      await this.#nextChange(signal, sockets?.graceMs || IDLE_MS);
    }
    return this.#unsent(startMs);
  }

  #unsent(startMs: number): AttemptFailure {
    return { ...this.#http.silenceSince(startMs), kind: "refused" };
  }

  /** Whether HTTP works, and no socket is likely to open soon. */
  #mayUseHttp({ sockets, isStream = false }: Wish): boolean {
    if (sockets === null) return !this.#http.isDown;
    const isUp = this.#http.isUpSince(sockets.troubledMs);
    if (sockets.graceMs > 0) return isUp && sockets.hasFailed;
    if (!isStream) return isUp;
    // A watch stays on its connection, so it waits for the end of a silent socket.
    return sockets.isOpening ? isUp || this.#http.isUnused : isUp && sockets.socket === null;
  }

  #nextChange(signal: AbortSignal, limitMs: number): Promise<void> {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const wake = () => {
        this.#waiters.delete(wake);
        signal.removeEventListener("abort", wake);
        cancel();
        resolve();
      };
      const cancel = this.#context.timers.after(limitMs, wake);
      signal.addEventListener("abort", wake);
      this.#waiters.add(wake);
    });
  }
}
