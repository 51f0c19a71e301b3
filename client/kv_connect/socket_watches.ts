// Opens the watches of KV Connect on the client's WebSockets, where one takes far less memory than an
// HTTP response. docs/websocket.md describes the messages.

import type { Attempt, AttemptResult } from "../connection/attempt.ts";
import type { SocketMessage, SocketMultiplexer } from "../connection/socket.ts";
import { frameOf, UnreadMessages } from "./watch_frames.ts";

/**
 * Sends the attempt that opens a watch, over a WebSocket if the client has one. The body of a
 * success is the same stream as over HTTP.
 */
export async function sendWatch(
  attempt: Attempt,
  { send, keepsAll }: {
    readonly send: (attempt: Attempt) => Promise<AttemptResult>;
    readonly keepsAll: boolean;
  },
): Promise<AttemptResult> {
  const sent: { source?: SocketWatchSource } = {};
  const result = await send({
    ...attempt,
    operation: { ...attempt.operation, isSmall: true },
    onWatchSent: (socket, id) =>
      sent.source = new SocketWatchSource(socket, id, new UnreadMessages({ keepsAll })),
  });
  if (sent.source === undefined) return result;
  if (result.kind === "success") {
    return { ...result, body: new ReadableStream(sent.source, { highWaterMark: 0 }) };
  }
  sent.source.cancel();
  return result;
}

/** The source of a watch's stream. */
class SocketWatchSource {
  readonly #socket: SocketMultiplexer;
  readonly #id: number;
  /** The messages in base64. */
  readonly #unread: UnreadMessages<string>;
  #hasEnded = false;
  /** The stream's controller while its reader waits. */
  #waiting: ReadableStreamDefaultController<Uint8Array> | null = null;

  constructor(socket: SocketMultiplexer, id: number, unread: UnreadMessages<string>) {
    this.#unread = unread;
    this.#socket = socket;
    this.#id = id;
    socket.follow(id, (message) => this.#onMessage(message));
  }

  pull(controller: ReadableStreamDefaultController<Uint8Array>): void {
    const message = this.#unread.take();
    this.#waiting = null;
    if (message !== undefined) controller.enqueue(frameOf(Uint8Array.fromBase64(message)));
    else if (this.#hasEnded) controller.close();
    else this.#waiting = controller;
  }

  cancel(): void {
    this.#waiting = null;
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    // In this order, since a socket that is being replaced closes once it has no watch left.
    this.#socket.request({ op: "cancel", watch: this.#id });
    this.#socket.forget(this.#id);
  }

  #onMessage(message: SocketMessage | null): void {
    const waiting = this.#waiting;
    if (typeof message?.message !== "string" || !this.#unread.add(message.message)) this.cancel();
    if (waiting !== null) this.pull(waiting);
  }
}
