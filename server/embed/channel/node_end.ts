// The node's end of the channel that messages.ts describes.

import { errorMessageOf } from "@raftkv/core";
import type { DirectResponse, SendDirect } from "@raftkv/core/api";
import { inTraceOf } from "@raftkv/server/trace";
import type { OwnNode } from "../in_process_transport.ts";
import {
  type CallMessage,
  costOfChunk,
  type FetchMessage,
  type MessageToApp,
  type MessageToNode,
  sizeOfResult,
  withOwnBuffer,
} from "./messages.ts";

/** Reads wait while the app has yet to receive more bytes of results than this. */
export const UNREAD_RESULT_BYTES_MAX = 8_388_608;

/** The credit of a body. An app may have thousands of watches, and leave each of them unread. */
export const WINDOW_BYTES = { watch: 32_768, other: 1_048_576 };

/** A body that is being sent. */
interface OutgoingBody {
  creditBytes: number;
  /** Ends the wait for credit. */
  wake: () => void;
  readonly cancel: () => void;
}

/** Serves the calls that an app posts to its node. */
export class NodeEnd {
  readonly #node: OwnNode;
  readonly #send: (message: MessageToApp) => void;
  /** The session of all calls that have no order. */
  readonly #unordered: SendDirect;
  /** The sessions of the handles that have unfinished writes. */
  readonly #sessions = new Map<number, { readonly send: SendDirect; writes: number }>();
  readonly #bodies = new Map<number, OutgoingBody>();
  #from: DirectResponse["from"] | null = null;
  #unreadBytes = 0;

  constructor(node: OwnNode, send: (message: MessageToApp) => void) {
    this.#node = node;
    this.#send = send;
    this.#unordered = node.openSession({
      mustReadsWait: () => this.#unreadBytes > UNREAD_RESULT_BYTES_MAX,
    });
  }

  /** Takes the messages that the app's end has posted. */
  receive(messages: readonly MessageToNode[]): void {
    for (const message of messages) {
      switch (message.kind) {
        case "call":
        case "fetch":
          if (message.trace === undefined) this.#serve(message);
          else inTraceOf(message.trace, () => this.#serve(message));
          break;
        case "cancel":
          this.#bodies.get(message.id)?.cancel();
          break;
        case "credit":
          this.#addCredit(message);
          break;
        case "received":
          this.#unreadBytes -= message.bytes;
      }
    }
  }

  #serve(message: CallMessage | FetchMessage): void {
    if (message.kind === "call") this.#call(message);
    else this.#fetch(message).catch((error) => this.#onThrown(message.id, error));
  }

  #onThrown(id: number, error: unknown): void {
    this.#send({ kind: "thrown", id, reason: errorMessageOf(error) });
  }

  #call({ id, request, handle }: CallMessage): void {
    if (request.fields.idempotencyKey === undefined) {
      return this.#unordered(request, (response) => this.#sendResult(id, response));
    }
    const session = this.#sessions.getOrInsertComputed(
      handle,
      () => ({ send: this.#node.openSession(), writes: 0 }),
    );
    session.writes++;
    session.send(request, (response) => {
      if (--session.writes === 0) this.#sessions.delete(handle);
      this.#sendResult(id, response);
    });
  }

  #sendResult(id: number, { from, ...content }: DirectResponse): void {
    if (content.message instanceof Uint8Array) content.message = withOwnBuffer(content.message);
    this.#unreadBytes += sizeOfResult(content);
    this.#send({ kind: "result", id, ...content, ...from !== this.#from && { from } });
    this.#from = from;
  }

  /** Sends the response to a request, and its body as far as the app gives credit. */
  async #fetch({ id, url, init }: FetchMessage): Promise<void> {
    const windowBytes = WINDOW_BYTES[new URL(url).pathname.endsWith("/watch") ? "watch" : "other"];
    const { status, headers, body } = await this.#node.fetch(url, init);
    this.#send({
      kind: "head",
      id,
      status,
      headers: [...headers],
      windowBytes: body === null ? 0 : windowBytes,
    });
    if (body !== null) void this.#sendBody(id, { reader: body.getReader(), windowBytes });
  }

  async #sendBody(
    id: number,
    { reader, windowBytes }: {
      reader: ReadableStreamDefaultReader<Uint8Array>;
      windowBytes: number;
    },
  ): Promise<void> {
    const cancel = () => {
      reader.cancel().catch(() => {});
      this.#addCredit({ id, bytes: Infinity });
    };
    const outgoing: OutgoingBody = { creditBytes: windowBytes, wake() {}, cancel };
    this.#bodies.set(id, outgoing);
    try {
      while (this.#sendChunk(id, await reader.read())) {
        while (outgoing.creditBytes <= 0) await new Promise<void>((wake) => outgoing.wake = wake);
      }
      this.#send({ kind: "end", id });
    } catch (error) {
      this.#onThrown(id, error);
    }
    this.#bodies.delete(id);
  }

  /** Returns whether there was a chunk. */
  #sendChunk(id: number, { value }: ReadableStreamReadResult<Uint8Array>): boolean {
    if (value === undefined) return false;
    this.#bodies.get(id)!.creditBytes -= costOfChunk(value);
    this.#send({ kind: "chunk", id, bytes: withOwnBuffer(value) });
    return true;
  }

  #addCredit({ id, bytes }: { readonly id: number; readonly bytes: number }): void {
    const body = this.#bodies.get(id);
    if (body === undefined) return;
    body.creditBytes += bytes;
    body.wake();
  }
}
