// The app's end of the channel that messages.ts describes. It loads nothing of the node.

import type { Fetch, Timers } from "@raftkv/client";
import {
  directChannel,
  type DirectRequest,
  type DirectResponse,
  Limiter,
  type SendToEmbeddedNode,
  systemTimers,
} from "@raftkv/client/direct";
import { activeTraceHeaders, hasTracer } from "@raftkv/server/trace";
import { deferredTimers } from "../deferred_timers.ts";
import type { InProcessClientOptions } from "../in_process_transport.ts";
import { describeNodeEnd, nodeEndedResponse } from "../ended_node.ts";
import { WriteOrder } from "../write_order.ts";
import { IncomingBody } from "./incoming_body.ts";
import {
  type CallMessage,
  type FetchMessage,
  type MessageToApp,
  type MessageToNode,
  sizeOfResult,
  withOwnBuffer,
} from "./messages.ts";

/** The most reads and HTTP requests of one handle in the channel, as on a WebSocket. */
export const READS_IN_CHANNEL_MAX = 1_024;

/** The app reports the results that it has received whenever they have this size. */
const RECEIVED_REPORT_BYTES = 1_048_576;

type Reply = DirectResponse | Response | null;

/** Carries the calls of an app's handles to its node, and their responses back. */
export class AppEnd {
  readonly #send: (message: MessageToNode) => void;
  readonly #timers: Timers;
  readonly #pending = new Map<number, (reply: Reply | Promise<never>) => void>();
  readonly #bodies = new Map<number, IncomingBody>();
  #lastId = 0;
  #from: DirectResponse["from"] = { nodeId: null, leaderId: null };
  #receivedBytes = 0;
  /** Why the node has ended; null while it runs. */
  #end: string | null = null;

  constructor(send: (message: MessageToNode) => void, timers: Timers = systemTimers) {
    this.#send = send;
    this.#timers = timers;
  }

  /** Returns the options that connect one client handle to the node. */
  clientOptions(): InProcessClientOptions {
    const handle = ++this.#lastId;
    const alarms = deferredTimers(this.#timers);
    const reads = new Limiter({ timers: alarms, slots: READS_IN_CHANNEL_MAX });
    // A write leaves this queue when it enters the channel. The node's end keeps the order from there
    // on, since a round trip for each write would take a turn of a busy app.
    let onPosted: (() => void) | null = null;
    const order = new WriteOrder((_, callback) => {
      onPosted = callback;
      return () => onPosted = null;
    }, alarms);
    const send: SendToEmbeddedNode = (request, { request: kind, signal, isRenewal, onSocket }) => {
      // The channel loses nothing, so a second copy would only wait behind the first.
      onSocket?.(() => true);
      const call = callOf(request);
      if (kind === "write") {
        const reply = this.#write({ ...call, handle }, signal);
        if (order.isFirst(request.fields.idempotencyKey)) onPosted?.();
        return reply;
      }
      if (kind !== "read" || isRenewal) return this.#request({ ...call, isUrgent: true });
      return reads.run({ timeoutMs: Infinity, signal }, () => this.#request(call));
    };
    const fetch: Fetch = (url, init) => this.#fetch(reads, { url, init });
    return { direct: directChannel(send), inOrder: order.inOrder, alarms, fetch, fetchOnce: fetch };
  }

  /** Takes the messages that the node's end has posted. */
  receive(messages: readonly MessageToApp[]): void {
    for (const message of messages) {
      const { id } = message;
      if (message.kind === "result") this.#onResult(message);
      else if (message.kind === "head") this.#onHead(message);
      else if (message.kind === "chunk") this.#bodies.get(id)?.onChunk(message.bytes);
      else if (message.kind === "end") this.#bodies.get(id)?.close();
      else if (this.#pending.has(id)) {
        this.#reply(id, Promise.reject(new TypeError(message.reason)));
      } else this.#bodies.get(id)?.fail(new TypeError(message.reason));
    }
  }

  /** Ends all calls and streams, and refuses further ones. `error` is null if the node was closed. */
  end(error: unknown): void {
    const end = this.#end ??= describeNodeEnd(error);
    for (const id of this.#pending.keys()) this.#reply(id, nodeEndedResponse(end, "unknown"));
    for (const body of this.#bodies.values()) body.fail(new TypeError(end));
  }

  #request(
    message: Omit<CallMessage, "id"> | Omit<FetchMessage, "id">,
    id = ++this.#lastId,
  ): Promise<Reply> {
    if (this.#end !== null) return Promise.resolve(nodeEndedResponse(this.#end, "not_applied"));
    this.#send({ id, ...message });
    return new Promise((resolve) => this.#pending.set(id, resolve));
  }

  #write(call: Omit<CallMessage, "id">, signal: AbortSignal): Promise<Reply> {
    const id = ++this.#lastId;
    signal.addEventListener("abort", () => this.#send({ kind: "cancel", id }));
    return this.#request(call, id);
  }

  /** An aborted request rejects at once, but keeps its slot until the node has responded. */
  #fetch(
    reads: Limiter,
    { url, init: { signal, ...given } }: Pick<FetchMessage, "url" | "init">,
  ): Promise<Response> {
    const id = ++this.#lastId;
    const bytes = given.body instanceof Uint8Array &&
      { body: withOwnBuffer(given.body) as BodyInit };
    const message = withTrace({ kind: "fetch", url, init: { ...given, ...bytes } } as const);
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const onAbort = () => {
        reject(signal!.reason);
        this.#bodies.get(id)?.fail(signal!.reason);
      };
      signal?.addEventListener("abort", onAbort);
      reads.run(
        { timeoutMs: Infinity, signal: signal ?? undefined },
        () => this.#request(message, id),
      )
        .then((response) => signal?.aborted ? onAbort() : resolve(response as Response), reject);
    });
  }

  #onResult({ id, content, from = this.#from }: MessageToApp & { kind: "result" }): void {
    this.#from = from;
    this.#reply(id, content === null ? null : { content, from });
    this.#receivedBytes += sizeOfResult(content);
    if (this.#receivedBytes < RECEIVED_REPORT_BYTES) return;
    this.#send({ kind: "received", bytes: this.#receivedBytes });
    this.#receivedBytes = 0;
  }

  #onHead({ id, status, headers, windowBytes }: MessageToApp & { kind: "head" }): void {
    if (!this.#pending.has(id)) return;
    if (windowBytes === 0) return this.#reply(id, new Response(null, { status, headers }));
    const onEnd = () => this.#bodies.delete(id);
    const body = new IncomingBody({ id, windowBytes, send: this.#send, onEnd });
    this.#bodies.set(id, body);
    this.#reply(id, new Response(body.stream, { status, headers }));
  }

  #reply(id: number, reply: Reply | Promise<never>): void {
    this.#pending.get(id)?.(reply);
    this.#pending.delete(id);
  }
}

/** Returns the message of a request. */
function callOf(given: DirectRequest): Omit<CallMessage, "id"> {
  let request = given;
  for (const name in given.fields) {
    const value = given.fields[name];
    if (value instanceof Uint8Array) {
      request = { ...given, fields: { ...given.fields, [name]: withOwnBuffer(value) } };
    }
  }
  return withTrace({ kind: "call", request } as const);
}

/** Adds the caller's trace, which the message would otherwise leave behind on this thread. */
function withTrace<Message>(message: Message): Message {
  return hasTracer() ? { ...message, trace: activeTraceHeaders() } : message;
}
