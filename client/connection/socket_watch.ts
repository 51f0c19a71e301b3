// Watches over a WebSocket.

import { isApiErrorObject, isWatchMessage } from "../wire/response_checks.ts";
import { unrecognizedResponseFailure } from "./attempt.ts";
import { SOCKET_SILENCE_MS_MAX } from "./limits.ts";
import { TimeLimitExceededError } from "../time/request_scope.ts";
import type { SocketMessage } from "./socket.ts";
import type { SocketConnection } from "./subchannel.ts";
import type { WatchMessage } from "../wire/watch_message.ts";
import { WatchBroken, type WatchFields } from "./watch_stream.ts";

/**
 * The greatest number of messages buffered for a slow consumer. Beyond it the watch is canceled,
 * and opened again once the consumer has caught up.
 */
const BUFFERED_MESSAGES_MAX = 1_024;

/** A watch on an open socket. */
export class SocketWatch {
  readonly #subchannel: SocketConnection;
  readonly #waiting: (SocketMessage | null)[] = [];
  #wake: () => void = () => {};
  readonly #watch: number | null;
  #isFull = false;
  #isCanceled = false;

  constructor(subchannel: SocketConnection, fields: WatchFields, signal: AbortSignal) {
    this.#subchannel = subchannel;
    const { socket } = subchannel;
    const { prevKv, ...others } = fields;
    const asked = { op: "watch", ...others, ...prevKv === undefined ? {} : { prevKv: true } };
    // The response and the events have the same id.
    this.#watch = socket.request(asked, (message) => this.#push(message));
    if (this.#watch === null) this.#push(null);
    else socket.follow(this.#watch, (message) => this.#push(message));
    if (signal.aborted) this.#push(null);
    signal.addEventListener("abort", () => {
      this.#push(null);
      // Retire a silent socket, or the next watch would wait on it for just as long.
      if (
        signal.reason instanceof TimeLimitExceededError &&
        subchannel.quietMs >= SOCKET_SILENCE_MS_MAX
      ) {
        subchannel.retire();
      }
      // A consumer that has stopped reading would leave the socket busy.
      this.#cancel();
    }, { once: true });
  }

  async *messages(): AsyncGenerator<WatchMessage, void, undefined> {
    try {
      const first = await this.#next();
      if (first === null) throw connectionLostError();
      yield { type: "opened", from: this.#subchannel.from, isAnnounced: true };
      const begun = firstWatchMessageOf(first);
      yield begun;
      if (begun.type === "compacted") return;
      for (;;) {
        if (this.#isFull && this.#waiting.length === 0) return;
        const message = await this.#next();
        if (message === null) throw connectionLostError();
        // The token is no longer permitted to watch these keys.
        if (isApiErrorObject(message.error)) {
          throw new WatchBroken({ ...message.error, kind: "responded" });
        }
        if (!isWatchMessage(message)) throw new WatchBroken(unrecognizedResponseFailure(200));
        const { leaderId } = this.#subchannel.from;
        yield message.type === "bookmark" ? { ...message, leaderId } : message;
      }
    } finally {
      this.#cancel();
    }
  }

  #push(message: SocketMessage | null): void {
    if (this.#isFull) return;
    this.#waiting.push(message);
    if (this.#waiting.length > BUFFERED_MESSAGES_MAX) {
      this.#isFull = true;
      this.#cancel();
    }
    this.#wake();
  }

  async #next(): Promise<SocketMessage | null> {
    if (this.#waiting.length === 0) await new Promise<void>((resolve) => this.#wake = resolve);
    return this.#waiting.shift() ?? null;
  }

  #cancel(): void {
    if (this.#watch === null || this.#isCanceled) return;
    this.#isCanceled = true;
    this.#subchannel.socket.forget(this.#watch);
    this.#subchannel.socket.request({ op: "cancel", watch: this.#watch });
  }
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
  const revision = typeof result === "object" && result !== null && "revision" in result
    ? result.revision
    : undefined;
  if (typeof revision !== "number") throw new WatchBroken(unrecognizedResponseFailure(200));
  return { type: "bookmark", revision: revision - 1 };
}

function connectionLostError(): WatchBroken {
  return new WatchBroken({ kind: "lost", message: "The connection broke" });
}
