// The app's end of the channel that messages.ts describes. It loads nothing of the node.

import type { Fetch } from "@raftkv/client";
import {
  directChannel,
  encodeMessage,
  Limiter,
  READS_IN_FLIGHT_MAX,
  systemTimers,
} from "@raftkv/client/direct";
import type { DirectRequest, DirectResponse, SendDirect } from "@raftkv/core/api";
import { activeTraceHeaders, hasTracer } from "@raftkv/server/trace";
import type { InProcessClientOptions } from "../in_process_transport.ts";
import { describeNodeEnd, nodeEndedFailure, nodeEndedResponse } from "../ended_node.ts";
import { IncomingBody } from "./incoming_body.ts";
import {
  type FetchMessage,
  type MessageToApp,
  type MessageToNode,
  type ResultMessage,
  sizeOfResult,
  withOwnBuffer,
} from "./messages.ts";

/** The app reports the results that it has received whenever they have this size. */
const RECEIVED_REPORT_BYTES = 1_048_576;

/** Carries the calls of an app's handles to its node, and their responses back. */
export class AppEnd {
  readonly #send: (message: MessageToNode) => void;
  readonly #calls = new Map<number, (response: DirectResponse) => void>();
  readonly #fetches = new Map<number, (response: Response | Promise<never>) => void>();
  readonly #bodies = new Map<number, IncomingBody>();
  #lastId = 0;
  #from: DirectResponse["from"] = { nodeId: null, leaderId: null };
  #receivedBytes = 0;
  /** Why the node has ended; null while it runs. */
  #end: string | null = null;

  constructor(send: (message: MessageToNode) => void) {
    this.#send = send;
  }

  /** Returns the options that connect one client handle to the node. */
  clientOptions(): InProcessClientOptions {
    const handle = ++this.#lastId;
    const send: SendDirect = (request, respond) => {
      if (this.#end !== null) return respond(nodeEndedFailure(this.#end, "not_applied"));
      const id = ++this.#lastId;
      this.#calls.set(id, respond);
      this.#send(withTrace({ kind: "call", id, handle, request: postable(request) }));
    };
    const requests = new Limiter({ timers: systemTimers, slots: READS_IN_FLIGHT_MAX });
    const fetch: Fetch = (url, init) => this.#fetch(requests, { url, init });
    return { direct: directChannel(send), fetch, fetchOnce: fetch };
  }

  /** Takes the messages that the node's end has posted. */
  receive(messages: readonly MessageToApp[]): void {
    for (const message of messages) {
      const { id } = message;
      if (message.kind === "result") this.#onResult(message);
      else if (message.kind === "head") this.#onHead(message);
      else if (message.kind === "chunk") this.#bodies.get(id)?.onChunk(message.bytes);
      else if (message.kind === "end") this.#bodies.get(id)?.close();
      else if (this.#fetches.has(id)) {
        this.#reply(id, Promise.reject(new TypeError(message.reason)));
      } else this.#bodies.get(id)?.fail(new TypeError(message.reason));
    }
  }

  /** Ends all calls and streams, and refuses further ones. `error` is null if the node was closed. */
  end(error: unknown): void {
    const end = this.#end ??= describeNodeEnd(error);
    for (const respond of this.#calls.values()) respond(nodeEndedFailure(end, "unknown"));
    this.#calls.clear();
    for (const id of this.#fetches.keys()) this.#reply(id, nodeEndedResponse(end, "unknown"));
    for (const body of this.#bodies.values()) body.fail(new TypeError(end));
  }

  #request(message: FetchMessage): Promise<Response> {
    if (this.#end !== null) return Promise.resolve(nodeEndedResponse(this.#end, "not_applied"));
    this.#send(message);
    return new Promise((resolve) => this.#fetches.set(message.id, resolve));
  }

  /** An aborted request rejects at once, but keeps its slot until the node has responded. */
  #fetch(
    requests: Limiter,
    { url, init: { signal, ...given } }: Pick<FetchMessage, "url" | "init">,
  ): Promise<Response> {
    const id = ++this.#lastId;
    const bytes = given.body instanceof Uint8Array &&
      { body: withOwnBuffer(given.body) as BodyInit };
    const message = withTrace({ kind: "fetch", id, url, init: { ...given, ...bytes } } as const);
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const onAbort = () => {
        reject(signal!.reason);
        this.#bodies.get(id)?.fail(signal!.reason);
      };
      signal?.addEventListener("abort", onAbort);
      requests.run(
        { timeoutMs: Infinity, signal: signal ?? undefined },
        () => this.#request(message),
      )
        .then((response) => signal?.aborted ? onAbort() : resolve(response), reject);
    });
  }

  #onResult(result: ResultMessage): void {
    this.#from = result.from ?? this.#from;
    this.#receivedBytes += sizeOfResult(result);
    this.#calls.get(result.id)?.(Object.assign(result, { from: this.#from }));
    this.#calls.delete(result.id);
    if (this.#receivedBytes < RECEIVED_REPORT_BYTES) return;
    this.#send({ kind: "received", bytes: this.#receivedBytes });
    this.#receivedBytes = 0;
  }

  #onHead({ id, status, headers, windowBytes }: MessageToApp & { kind: "head" }): void {
    if (!this.#fetches.has(id)) return;
    if (windowBytes === 0) return this.#reply(id, new Response(null, { status, headers }));
    const onEnd = () => this.#bodies.delete(id);
    const body = new IncomingBody({ id, windowBytes, send: this.#send, onEnd });
    this.#bodies.set(id, body);
    this.#reply(id, new Response(body.stream, { status, headers }));
  }

  #reply(id: number, response: Response | Promise<never>): void {
    this.#fetches.get(id)?.(response);
    this.#fetches.delete(id);
  }
}

/** Encodes a request of Deno KV, whose objects would take longer to copy to the other thread. */
function postable(request: DirectRequest): DirectRequest {
  const message = request.message as Parameters<typeof encodeMessage>[0] | undefined;
  return message ? { ...request, message: withOwnBuffer(encodeMessage(message)) } : request;
}

/** Adds the caller's trace, which the message would otherwise leave behind on this thread. */
function withTrace<const Message>(message: Message): Message {
  return hasTracer() ? { ...message, trace: activeTraceHeaders() } : message;
}
