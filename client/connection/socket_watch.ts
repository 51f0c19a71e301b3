// Watches over a WebSocket.

import { isApiErrorObject, isWatchMessage } from "../wire/response_checks.ts";
import { failureOfResponse, unrecognizedResponseFailure } from "./attempt.ts";
import { SOCKET_SILENCE_MS_MAX } from "./limits.ts";
import { TimeLimitExceededError } from "../time/request_scope.ts";
import type { SocketMessage, SocketMultiplexer } from "./socket.ts";
import type { SocketConnection } from "./subchannel.ts";
import { UnreadMessages } from "./unread_messages.ts";
import type { WatchMessage } from "../wire/watch_message.ts";
import { WatchBroken, type WatchFields } from "./watch_stream.ts";

/**
 * The greatest number of messages buffered for a slow consumer. Beyond it the watch is canceled,
 * and opened again once the consumer has caught up.
 */
const BUFFERED_MESSAGES_MAX = 1_024;

/** A watch on an open socket, native or of Deno KV. */
export class SocketWatch {
  readonly unread: UnreadMessages<SocketMessage>;
  #sendCancel = () => {};

  constructor(unread: UnreadMessages<SocketMessage>) {
    this.unread = unread;
  }

  /** Takes a message, or null if the socket has ended. */
  readonly push = (message: SocketMessage | null): void => {
    if (message === null || message.type === "ended" || !this.unread.add(message)) this.cancel();
  };

  /** Takes the messages of the watch that was requested with this id. */
  follow(socket: SocketMultiplexer, id: number): this {
    socket.follow(id, this.push);
    this.#sendCancel = () => {
      this.#sendCancel = () => {};
      // In this order, since a socket that is being replaced closes once it has no watch left.
      socket.request({ op: "cancel", watch: id });
      socket.forget(id);
    };
    return this;
  }

  /** Ends the watch, after the messages that have arrived. */
  cancel(): void {
    this.unread.end();
    this.#sendCancel();
  }
}

/** Requests a native watch at once, and returns its messages. The caller must abort the signal at its end. */
export function openSocketWatch(
  connection: SocketConnection,
  { prevKv, ...others }: WatchFields,
  signal: AbortSignal,
): AsyncGenerator<WatchMessage, void, undefined> {
  const { socket } = connection;
  const limits = { keepsAll: true, sizeOf: () => 1, sizeMax: BUFFERED_MESSAGES_MAX };
  const watch = new SocketWatch(new UnreadMessages(limits));
  // The response and the events have the same id.
  const id = socket.request({ op: "watch", ...others, prevKv: prevKv && true }, watch.push);
  if (id !== null) watch.follow(socket, id);
  if (id === null || signal.aborted) watch.cancel();
  signal.addEventListener("abort", () => {
    // Retire a silent socket, or the next watch would wait on it for just as long.
    const isSilent = signal.reason instanceof TimeLimitExceededError &&
      connection.quietMs >= SOCKET_SILENCE_MS_MAX;
    if (isSilent) connection.retire();
    watch.cancel();
  }, { once: true });
  return messagesOf(watch, connection);
}

async function* messagesOf(
  { unread }: SocketWatch,
  connection: SocketConnection,
): AsyncGenerator<WatchMessage, void, undefined> {
  const first = await unread.next();
  if (first === null) throw connectionLostError();
  yield { type: "opened", from: connection.from, isAnnounced: true };
  const begun = firstWatchMessageOf(first);
  yield begun;
  if (begun.type === "compacted") return;
  for (let message; (message = await unread.next()) !== null;) {
    // An error means that the token is no longer permitted to watch these keys.
    if (!isWatchMessage(message)) throw new WatchBroken(failureOfResponse(message, 200));
    const { leaderId } = connection.from;
    yield message.type === "bookmark" ? { ...message, leaderId } : message;
  }
  if (!unread.isFull) throw connectionLostError();
}

/**
 * Converts the response to a watch request into the watch's first message: a bookmark for the
 * revision before its start, or `compacted`. Throws if the node refused the watch.
 */
function firstWatchMessageOf({ result, error }: SocketMessage): WatchMessage {
  if (isApiErrorObject(error)) {
    const { compactRevision } = error;
    if (error.code === "compacted" && compactRevision !== undefined) {
      return { type: "compacted", compactRevision };
    }
    throw new WatchBroken({ ...error, kind: "responded" });
  }
  const { revision } = Object(result);
  if (typeof revision !== "number") throw new WatchBroken(unrecognizedResponseFailure(200));
  return { type: "bookmark", revision: revision - 1 };
}

function connectionLostError(): WatchBroken {
  return new WatchBroken({ kind: "lost", message: "The connection broke" });
}
