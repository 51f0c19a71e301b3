// The node's end of the channel that messages.ts describes.

import type { Fetch, Timers } from "@raftkv/client";
import { type DirectResponse, httpFormOf, RequestScope, systemTimers } from "@raftkv/client/direct";
import { errorMessageOf } from "@raftkv/core";
import type { StoreNode } from "@raftkv/server";
import { inTraceOf } from "@raftkv/server/trace";
import { inProcessFetch, rewordDirectResponse } from "../in_process_transport.ts";
import type { FlagRewriter } from "../wording.ts";
import { WriteOrder } from "../write_order.ts";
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

interface NodeEndOptions {
  readonly wording: FlagRewriter;
  readonly send: (message: MessageToApp) => void;
  readonly timers?: Timers;
}

/** A body that is being sent. */
interface OutgoingBody {
  creditBytes: number;
  /** Ends the wait for credit. */
  wake: () => void;
}

/** Serves the calls that an app posts to its node. */
export class NodeEnd {
  readonly #node: StoreNode;
  readonly #wording: FlagRewriter;
  readonly #timers: Timers;
  readonly #send: (message: MessageToApp) => void;
  readonly #fetch: Fetch;
  /** The queues of the handles that have unfinished writes. */
  readonly #orders = new Map<number, { readonly order: WriteOrder; writes: number }>();
  /** For each write or body, the function that cancels it. */
  readonly #cancels = new Map<number, () => void>();
  readonly #bodies = new Map<number, OutgoingBody>();
  #from: DirectResponse["from"] | null = null;
  #unreadBytes = 0;
  readonly #readOptions = { mustReadsWait: () => this.#unreadBytes > UNREAD_RESULT_BYTES_MAX };

  constructor(node: StoreNode, { wording, send, timers = systemTimers }: NodeEndOptions) {
    this.#node = node;
    this.#wording = wording;
    this.#timers = timers;
    this.#send = send;
    this.#fetch = inProcessFetch(node, wording);
  }

  /** Takes the messages that the app's end has posted. */
  receive(messages: readonly MessageToNode[]): void {
    for (const message of messages) {
      switch (message.kind) {
        case "call":
        case "fetch":
          this.#serve(message).catch((error) => this.#onThrown(message.id, error));
          break;
        case "cancel":
          this.#cancels.get(message.id)?.();
          break;
        case "credit":
          this.#addCredit(message);
          break;
        case "received":
          this.#unreadBytes -= message.bytes;
      }
    }
  }

  #serve(message: CallMessage | FetchMessage): Promise<void> {
    const serve = () => message.kind === "fetch" ? this.#serveFetch(message) : this.#call(message);
    return message.trace === undefined ? serve() : inTraceOf(message.trace, serve);
  }

  #onThrown(id: number, error: unknown): void {
    this.#send({ kind: "thrown", id, reason: errorMessageOf(error) });
  }

  async #call(call: CallMessage): Promise<void> {
    const { id, request, handle, isUrgent } = call;
    const reply =
      await (handle === undefined
        ? this.#node.api.sendDirect!(request, isUrgent ? {} : this.#readOptions)
        : this.#writeInOrder(call, handle));
    if (reply instanceof Response) return this.#respond(id, reply);
    const response = rewordDirectResponse(reply, this.#wording);
    if (response === null) return this.#send({ kind: "result", id, content: null });
    const { from } = response;
    const content = response.content instanceof Uint8Array
      ? withOwnBuffer(response.content)
      : response.content;
    const isKnown = this.#from !== null && isSameSource(from, this.#from);
    this.#from = from;
    this.#unreadBytes += sizeOfResult(content);
    this.#send(isKnown ? { kind: "result", id, content } : { kind: "result", id, content, from });
  }

  /**
   * Passes a write to the node once the replica has taken the handle's write before it. If the node
   * declines it, it goes to the Hono app from here, and so keeps its place.
   */
  async #writeInOrder(
    { id, request }: CallMessage,
    handle: number,
  ): Promise<DirectResponse | Response | null> {
    const { api, url } = this.#node;
    const queue = this.#orders.getOrInsertComputed(
      handle,
      () => ({ order: new WriteOrder(api.whenProposed!, this.#timers), writes: 0 }),
    );
    const scope = new RequestScope(this.#timers, Infinity, []);
    this.#cancels.set(id, () => scope.abort());
    queue.writes++;
    try {
      return await queue.order.inOrder(scope, async (onSequence) => {
        const idempotencyKey = String(request.fields.idempotencyKey);
        const [session = "", sequence] = idempotencyKey.split("/");
        onSequence({ session, sequence: Number(sequence), idempotencyKey });
        const response = await api.sendDirect!(request, { isOrdered: true });
        if (response !== null) return response;
        const { target, init } = httpFormOf(request);
        return await this.#fetch(url + target, init);
      });
    } catch {
      // Unless it has cancelled the write, the app sends it again as a request, and learns the cause.
      return null;
    } finally {
      this.#cancels.delete(id);
      if (--queue.writes === 0) this.#orders.delete(handle);
    }
  }

  async #serveFetch({ id, url, init }: FetchMessage): Promise<void> {
    const isWatch = new URL(url).pathname.endsWith("/watch");
    this.#respond(id, await this.#fetch(url, init), WINDOW_BYTES[isWatch ? "watch" : "other"]);
  }

  /** Sends a response, and its body as far as the app gives credit. */
  #respond(
    id: number,
    { status, headers, body }: Response,
    windowBytes = WINDOW_BYTES.other,
  ): void {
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
    const outgoing: OutgoingBody = { creditBytes: windowBytes, wake() {} };
    this.#bodies.set(id, outgoing);
    this.#cancels.set(id, () => {
      reader.cancel().catch(() => {});
      this.#addCredit({ id, bytes: Infinity });
    });
    try {
      while (this.#sendChunk(id, await reader.read())) {
        while (outgoing.creditBytes <= 0) await new Promise<void>((wake) => outgoing.wake = wake);
      }
      this.#send({ kind: "end", id });
    } catch (error) {
      this.#onThrown(id, error);
    }
    this.#bodies.delete(id);
    this.#cancels.delete(id);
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

function isSameSource(one: DirectResponse["from"], other: DirectResponse["from"]): boolean {
  return one.leaderId === other.leaderId && one.storeId === other.storeId &&
    one.membersIndex === other.membersIndex;
}
