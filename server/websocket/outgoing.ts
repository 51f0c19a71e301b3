// The messages for one client. Those that are ready together share a frame, up to a size limit. A
// client that reads too little is disconnected, so they never take more memory than the limit.

import type { ClientSocket } from "../listener/client_socket.ts";
import { DRAIN_POLL_MS } from "../service/calls/delayed_reads.ts";
import type { WebSocketLimits } from "./limits.ts";
import type { Host, Timer } from "../host/host.ts";

type SendingSocket = Pick<ClientSocket, "bufferedBytes" | "send">;

/** The limits of the client, and callbacks about its speed. */
interface OutgoingMessagesOptions {
  readonly host: Pick<Host, "clock" | "scheduler">;
  readonly limits: WebSocketLimits;
  /** Called when the client reads more slowly than messages are sent to it. */
  readonly onCongested: () => void;
  /** Called when a congested client's backlog has fallen to `CONGESTED_BYTES` or less. */
  readonly onDrained: () => void;
  /**
   * Called when the client's backlog exceeds `unreadBytesMax`, or has not fallen below its lowest
   * size for `unreadMsMax`. The connection must end.
   */
  readonly onOverrun: () => void;
}

/**
 * Batches the outgoing messages of one WebSocket client into frames, and detects a client that
 * reads too slowly.
 */
export class OutgoingMessages {
  readonly #socket: SendingSocket;
  readonly #options: OutgoingMessagesOptions;
  #messages: string[] = [];
  #collectedBytes = 0;
  #isFlushing = false;
  #isFlushingLater = false;
  #isEnded = false;
  /**
   * The timer that polls whether a congested client has read anything, since sockets have no event
   * for that.
   */
  #timer: Timer | null = null;
  #leastBytes = Infinity;
  #takenAtMs = 0;
  /** Whether `onDrained` is owed to a caller that was told to wait. */
  #isAwaited = false;
  #drained: PromiseWithResolvers<void> | null = null;

  constructor(socket: SendingSocket, options: OutgoingMessagesOptions) {
    this.#socket = socket;
    this.#options = options;
  }

  /** About how many bytes the client has not read. */
  get unreadBytes(): number {
    return this.#socket.bufferedBytes + this.#collectedBytes;
  }

  /** Whether the client's unread bytes exceed `CONGESTED_BYTES`. */
  get isBehind(): boolean {
    return this.unreadBytes > CONGESTED_BYTES;
  }

  /**
   * Whether senders should hold back messages. Once this has returned true, `onDrained` is called
   * when they may send again.
   */
  get isCongested(): boolean {
    const isCongested = this.#timer !== null || this.isBehind;
    this.#isAwaited ||= isCongested;
    return isCongested;
  }

  /** Resolves when messages may be sent again. Call it only while `isCongested` is true. */
  drained(): Promise<void> {
    return (this.#drained ??= Promise.withResolvers()).promise;
  }

  /**
   * Queues a message before or after the others that are queued, and sends them in a microtask.
   */
  send(message: string, position: "first" | "last" = "last"): void {
    this.#collect(message, position);
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    queueMicrotask(() => {
      this.#isFlushing = false;
      this.flush();
    });
  }

  /**
   * Queues a message that may wait for the next time slice of the scheduler, so that it shares a
   * frame with more messages.
   */
  sendWithOthers(message: string): void {
    this.#collect(message, "last");
    if (this.#isFlushingLater) return;
    this.#isFlushingLater = true;
    this.#options.host.scheduler.defer(() => {
      this.#isFlushingLater = false;
      this.flush();
    }, "prompt");
  }

  /** Sends the collected messages. */
  flush(): void {
    if (this.#isEnded || this.#messages.length === 0) return;
    const messages = this.#messages;
    this.#messages = [];
    this.#collectedBytes = 0;
    this.#socket.send(messages.length === 1 ? messages[0]! : `[${messages.join(",")}]`);
    const { bufferedBytes } = this.#socket;
    if (bufferedBytes > this.#options.limits.unreadBytesMax) return this.#options.onOverrun();
    if (bufferedBytes > CONGESTED_BYTES) this.#beginToWait();
    else this.#onDrained();
  }

  /** Discards the messages and sends no more. */
  end(): void {
    this.#isEnded = true;
    this.#messages = [];
    this.#collectedBytes = 0;
    this.#timer?.cancel();
    this.#timer = null;
    this.#drained?.resolve();
  }

  #collect(message: string, position: "first" | "last"): void {
    if (this.#isEnded) return;
    if (position === "last") this.#messages.push(message);
    else this.#messages.unshift(message);
    this.#collectedBytes += message.length;
    // Flush before the end of the turn, since one turn can complete a thousand requests.
    if (this.#collectedBytes > FRAME_FLUSH_THRESHOLD_BYTES) this.flush();
  }

  #beginToWait(): void {
    if (this.#timer !== null) return;
    this.#leastBytes = Infinity;
    // After `onCongested`, `onDrained` must follow.
    this.#isAwaited = true;
    this.#options.onCongested();
    this.#wait();
  }

  #wait(): void {
    const { clock } = this.#options.host;
    const { bufferedBytes } = this.#socket;
    if (bufferedBytes < this.#leastBytes) {
      this.#leastBytes = bufferedBytes;
      this.#takenAtMs = clock.nowMs();
    }
    if (clock.nowMs() - this.#takenAtMs > this.#options.limits.unreadMsMax) {
      return this.#options.onOverrun();
    }
    this.#timer = clock.setTimer(DRAIN_POLL_MS, () => {
      this.#timer = null;
      if (this.#socket.bufferedBytes > CONGESTED_BYTES / 2) this.#wait();
      else this.#onDrained();
    });
  }

  #onDrained(): void {
    if (!this.#isAwaited) return;
    this.#isAwaited = false;
    this.#drained?.resolve();
    this.#drained = null;
    this.#options.onDrained();
  }
}

/** A client with more unread bytes than this is congested, and its watches pause. */
const CONGESTED_BYTES = 1_048_576;
/** The size at which a frame is sent before the turn ends. */
const FRAME_FLUSH_THRESHOLD_BYTES = 262_144;
