// Opens the watches of KV Connect on the client's WebSockets, where one takes far less memory than an
// HTTP response. docs/websocket.md describes the messages.

import type { Attempt, AttemptResult } from "../connection/attempt.ts";
import type { SocketMessage, SocketMultiplexer } from "../connection/socket.ts";
import { bytesOfBase64 } from "../wire/base64.ts";
import { frameOf } from "./watch_frames.ts";

/**
 * Sends the attempt that opens a watch, over a WebSocket if the node takes it there. The body of a
 * success is the same stream as over HTTP.
 */
export async function sendWatch(
  attempt: Attempt,
  send: (attempt: Attempt) => Promise<AttemptResult>,
): Promise<AttemptResult> {
  const sent: { source?: SocketWatchSource } = {};
  const result = await send({
    ...attempt,
    operation: { ...attempt.operation, isSmall: true },
    onWatchSent: (socket, id) => sent.source = new SocketWatchSource(socket, id),
  });
  if (sent.source === undefined) return result;
  if (result.kind === "success") {
    return { ...result, body: new ReadableStream(sent.source, { highWaterMark: 0 }) };
  }
  sent.source.cancel();
  // A node of the last release lacks the operation.
  const isUnknown = result.failure.kind === "responded" &&
    result.failure.code === "route_not_found";
  return isUnknown ? await send(attempt) : result;
}

/** The source of a watch's stream. It keeps only the latest message, since each has the whole state. */
class SocketWatchSource {
  readonly #socket: SocketMultiplexer;
  readonly #id: number;
  /** The latest message in base64, which is empty for a ping; null if the reader has had it. */
  #latest: string | null = null;
  #hasEnded = false;
  /** The stream's controller while its reader waits. */
  #waiting: ReadableStreamDefaultController<Uint8Array> | null = null;

  constructor(socket: SocketMultiplexer, id: number) {
    this.#socket = socket;
    this.#id = id;
    socket.follow(id, (message) => this.#onMessage(message));
  }

  pull(controller: ReadableStreamDefaultController<Uint8Array>): void {
    const latest = this.#latest;
    this.#latest = this.#waiting = null;
    if (latest !== null) controller.enqueue(frameOf(bytesOfBase64(latest)));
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
    if (typeof message?.message !== "string") this.cancel();
    else if (message.message !== "" || this.#latest === null) this.#latest = message.message;
    if (waiting !== null) this.pull(waiting);
  }
}
