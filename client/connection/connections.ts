// The connections of a client. As with gRPC's subchannels, a connection belongs to a node, not to
// an attempt:
//
// - A dial outlives the attempts that wait for it, and serves later ones. Dials and silent sockets have
//   timeouts of their own (limits.ts).
// - An attempt that is no longer needed leaves its connection open.
// - Late lease renewals share one spare socket, so that they do not wait behind the program's data.
// - An idle client has no timer, dial or socket that would keep its process alive.
//
// Each node has a channel (channel.ts), which prefers a WebSocket (socket_channel.ts) to HTTP
// (http_channel.ts). states.ts names their states, and ../runtime/ opens them. Nothing in this folder
// retries a request or chooses a node: ../request/attempts.ts sends a further attempt if one fails or is
// slow, and aborts those that it no longer needs.

import type { Timers } from "../time/timers.ts";
import type { OperationRequest } from "../wire/operation.ts";
import type { Attempt, AttemptResult } from "./attempt.ts";
import { Channel, type ChannelContext, type Transport } from "./channel.ts";
import type { Fetch } from "./http.ts";
import { REFERENCED_SOCKET_IDLE_MS_MAX, SLOW_RESPONSE_THRESHOLD_MS } from "./limits.ts";
import type { Link } from "./link.ts";
import type { WatchOpener } from "./watch_stream.ts";
import { RequestScope } from "../time/request_scope.ts";

export type ConnectionsContext = Pick<
  ChannelContext,
  | "timers"
  | "random"
  | "store"
  | "mayBeProxy"
  | "onAnnounced"
  | "needsFetch"
  | "redialAfterMs"
  | "ownLinkOf"
>;

/** All connections of one client. Routes each attempt and watch to the channel of its endpoint. */
export class Connections {
  /** The last time at which part of a large, still incomplete message arrived on any socket. */
  lastPartMs = -Infinity;
  readonly #context: ChannelContext;
  readonly #timers: Timers;
  /** The first channel of an endpoint carries its requests, and further ones only watches. */
  readonly #channels: Channel[] = [];
  /** The number of the program's attempts in flight, plus its watches that wait for a connection. */
  #users = 0;
  /** The last time at which the program had an attempt in flight, or a watch open on a socket. */
  #usedMs = -Infinity;
  #cancelTimeoutCheck: (() => void) | null = null;
  #isClosed = false;

  constructor(transport: Transport, context: ConnectionsContext) {
    this.#context = {
      ...transport,
      ...context,
      onChange: () => this.#onChange(),
      onPart: () => this.lastPartMs = context.timers.nowMs(),
      closeSpares: () => this.#channels.forEach((channel) => channel.closeSpare()),
    };
    this.#timers = context.timers;
  }

  /** Sends an attempt. A read over HTTP uses `fetch`, if that is given. */
  readonly send = (
    endpoint: string,
    attempt: Attempt,
    fetch: Fetch = this.#context.fetch,
  ): Promise<AttemptResult> => {
    const result = this.#channelOf(endpoint, (each) => !attempt.onWatchSent || each.hasRoom).send(
      attempt,
      fetch,
    );
    return attempt.isBackground ? result : this.#inUse(result);
  };

  /** Returns the link on which an operation can leave for an endpoint now; null if there is none. */
  linkTo(endpoint: string, operation: OperationRequest): Link | null {
    return this.#channelOf(endpoint, () => true).linkOf(operation);
  }

  /** Notes that the program begins to wait for a response, so that the client is not idle. */
  onBegin(): void {
    this.#users++;
  }

  /** Notes the end of that wait. */
  onEnd(): void {
    this.#users--;
    this.#usedMs = this.#timers.nowMs();
  }

  /** Opens a watch. The caller must abort the signal when it is done, to release the watch's slot. */
  readonly watch: WatchOpener = this.#watch.bind(this);

  /** Closes all sockets, and aborts all dials. The caller must have ended all attempts and watches. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelTimeoutCheck?.();
    const closing = this.#channels.flatMap((channel) => channel.close());
    if (closing.length === 0) return;
    // A node that hangs never confirms the close, so the wait is limited.
    const scope = new RequestScope(this.#timers, Infinity, []);
    await scope.waitFor(Promise.all(closing), SLOW_RESPONSE_THRESHOLD_MS);
  }

  async *#watch(...[endpoint, fields, signal]: Parameters<WatchOpener>): ReturnType<WatchOpener> {
    signal.throwIfAborted();
    const channel = this.#channelOf(endpoint, (each) => each.hasRoom);
    yield* await this.#inUse(channel.openWatch(fields, signal));
  }

  async #inUse<T>(work: Promise<T>): Promise<T> {
    this.onBegin();
    try {
      return await work;
    } finally {
      this.onEnd();
    }
  }

  #channelOf(endpoint: string, fits: (channel: Channel) => boolean): Channel {
    let channel = this.#channels.find((each) => each.endpoint === endpoint && fits(each));
    if (channel === undefined) {
      channel = new Channel(endpoint, this.#context);
      this.#channels.push(channel);
      if (this.#isClosed) channel.close();
    }
    return channel;
  }

  #onChange(): void {
    if (this.#channels.some((each) => each.hasTimeouts)) {
      return this.#scheduleTimeoutCheck(REFERENCED_SOCKET_IDLE_MS_MAX);
    }
    this.#cancelTimeoutCheck?.();
    this.#cancelTimeoutCheck = null;
  }

  #scheduleTimeoutCheck(delayMs: number): void {
    if (this.#isClosed) return;
    this.#cancelTimeoutCheck ??= this.#timers.after(delayMs, () => this.#checkTimeouts());
  }

  #checkTimeouts(): void {
    const channels = [...this.#channels];
    const nowMs = this.#timers.nowMs();
    if (this.#users > 0 || channels.some((channel) => channel.hasWatches)) this.#usedMs = nowMs;
    const idleMs = nowMs - this.#usedMs;
    for (const channel of channels) channel.checkTimeouts(idleMs);
    this.#cancelTimeoutCheck?.();
    this.#cancelTimeoutCheck = null;
    if (!channels.some((channel) => channel.hasTimeouts)) return;
    // The sockets of a script close as soon as it has been idle for long enough.
    this.#scheduleTimeoutCheck(
      idleMs < REFERENCED_SOCKET_IDLE_MS_MAX
        ? Math.ceil(REFERENCED_SOCKET_IDLE_MS_MAX - idleMs)
        : REFERENCED_SOCKET_IDLE_MS_MAX,
    );
  }
}
