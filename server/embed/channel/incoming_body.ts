// The body of an HTTP response as the app receives it over the channel.

import { costOfChunk, type MessageToNode } from "./messages.ts";

interface IncomingBodyOptions {
  readonly id: number;
  readonly windowBytes: number;
  readonly send: (message: MessageToNode) => void;
  /** Called once, when no further chunk is expected. */
  readonly onEnd: () => void;
}

/** The source of a body's stream. It gives credit back for the chunks that its reader has taken. */
export class IncomingBody {
  readonly stream: ReadableStream<Uint8Array>;
  readonly #options: IncomingBodyOptions;
  #controller!: ReadableStreamDefaultController<Uint8Array>;
  /** The cost of the chunks that have arrived since the last credit, less those unread at that time. */
  #usedBytes = 0;

  constructor(options: IncomingBodyOptions) {
    this.#options = options;
    this.stream = new ReadableStream({
      start: (controller) => void (this.#controller = controller),
      pull: () => this.#giveCredit(),
      cancel: () => this.#cancel(),
    }, { highWaterMark: options.windowBytes, size: costOfChunk });
  }

  onChunk(bytes: Uint8Array): void {
    this.#usedBytes += costOfChunk(bytes);
    this.#controller.enqueue(bytes);
  }

  /** Ends the stream after its last chunk. */
  close(): void {
    this.#options.onEnd();
    this.#controller.close();
  }

  /** Fails the stream at once, and tells the node. */
  fail(reason: unknown): void {
    this.#cancel();
    this.#controller.error(reason);
  }

  #cancel(): void {
    const { id, send, onEnd } = this.#options;
    onEnd();
    send({ kind: "cancel", id });
  }

  #giveCredit(): void {
    const { id, windowBytes, send } = this.#options;
    const unreadBytes = windowBytes - this.#controller.desiredSize!;
    const bytes = this.#usedBytes - unreadBytes;
    if (bytes < windowBytes / 2) return;
    this.#usedBytes = unreadBytes;
    send({ kind: "credit", id, bytes });
  }
}
