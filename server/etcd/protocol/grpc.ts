// Serves etcd's API over gRPC.

import type { Span } from "@opentelemetry/api";
import type { Caller } from "@raftkv/core/kv";
import { type GrpcHandler, type GrpcStream, refuseCall } from "../../listener/grpc.ts";
import { LARGE_GRPC_IN_FLIGHT_BYTES_MAX } from "../../flow/limits.ts";
import { type ResponseMemoryGrant, Semaphore, SMALL_REQUEST_BYTES } from "../../flow/mod.ts";
import type { RequestInProgress, RouteMonitor } from "../../monitor/route_monitor.ts";
import { endRpcSpan } from "../../monitor/rpc_span.ts";
import { requireToken } from "../../service/calls/service_call.ts";
import {
  type Dispatcher,
  type MethodImplementation,
  type OpenCall,
  unimplementedError,
} from "./dispatcher.ts";
import { CHUNK_BYTES, type Message, type MessageType, messageTypeNamed } from "./message_type.ts";
import type { EmptyResponse } from "./messages.ts";
import { type Method, type MethodName, METHODS } from "./methods.ts";
import { decode, encodeInChunks, maybeEncodeSmallGrpcMessage } from "./protobuf.ts";
import { isQuickToEncode, responseMemoryRequest } from "./response_window.ts";
import { GrpcError, httpStatusOf, STATUS } from "./status.ts";
import type { Scheduler } from "../../scheduler.ts";

/** What the calls of one gRPC method share: its message types, metrics and limits. */
interface GrpcMethodRoute {
  readonly name: MethodName;
  readonly kind: Method["kind"];
  readonly request: MessageType;
  readonly response: MessageType;
  readonly monitor: RouteMonitor;
  /** Limits the total size of the large requests in progress, across all unary methods. */
  readonly largeRequests: Semaphore;
}

/** Returns the handler that serves etcd's API over gRPC. */
export function grpcHandler(dispatcher: Dispatcher): GrpcHandler {
  const routes = new Map<string, GrpcMethodRoute>();
  const largeRequests = new Semaphore(LARGE_GRPC_IN_FLIGHT_BYTES_MAX);
  for (const [name, { kind, request, response, grpcPath }] of Object.entries(METHODS)) {
    routes.set(grpcPath, {
      name: name as MethodName,
      kind,
      request: messageTypeNamed(request),
      response: messageTypeNamed(response),
      monitor: dispatcher.service.monitor.route("POST", grpcPath),
      largeRequests,
    });
  }
  return (stream) => {
    const caller = dispatcher.callerOf(stream.headers, stream);
    dispatcher.service.monitor.clients.onRequest(caller, stream.source);
    const route = routes.get(stream.path);
    if (route === undefined) return refuseCall(stream, unimplementedError(stream.path));
    return new GrpcCallServer(dispatcher, { route, stream, caller }).serve();
  };
}

/** Serves one gRPC call: decodes its requests, runs the method, and encodes its responses. */
class GrpcCallServer {
  readonly #dispatcher: Dispatcher;
  readonly #scheduler: Scheduler;
  readonly #route: GrpcMethodRoute;
  readonly #stream: GrpcStream;
  readonly #caller: Caller;
  /** The call's pending measurement for the metrics; null once it has been recorded. */
  #observation: RequestInProgress | null;
  /** The call's tracing span; undefined if it is not traced, or has ended. */
  #span: Span | undefined;
  /** The work since the last pause, in bytes. */
  #workBytes = 0;
  #call: OpenCall | undefined;

  constructor(
    dispatcher: Dispatcher,
    { route, stream, caller }: {
      readonly route: GrpcMethodRoute;
      readonly stream: GrpcStream;
      readonly caller: Caller;
    },
  ) {
    this.#dispatcher = dispatcher;
    this.#scheduler = dispatcher.service.host.scheduler;
    this.#route = route;
    this.#stream = stream;
    this.#caller = caller;
    this.#observation = route.monitor.beginRpc(this.#caller, stream);
    this.#span = this.#observation.span;
  }

  /**
   * Serves the call. Resolves when a unary call has ended, or when a streaming or waiting call has
   * begun.
   */
  async serve(): Promise<void> {
    const stream = this.#stream;
    const { name, kind, request: type } = this.#route;
    try {
      const method = this.#dispatcher.implementationOf(name);
      const sender = { caller: this.#caller, client: stream };
      const call = this.#call = this.#dispatcher.open(name, sender, stream.headers);
      stream.onEnded = (reason) => call.end(reason);
      if (kind === "bidirectional") {
        return void this.#serveLongRunning(method, this.#requests(), call);
      }
      if (ORDERED_WRITE_METHOD_NAMES.has(name)) stream.keepOrder();
      const bytes = await stream.receive(this.#admit);
      if (bytes === null || await stream.receive(refuseSecondMessage) !== null) {
        throw NOT_ONE_MESSAGE_ERROR;
      }
      const isLarge = bytes.length > SMALL_REQUEST_BYTES;
      if (kind !== "unary") {
        if (isLarge) await this.#scheduler.pause();
        return void this.#serveLongRunning(method, decode(type, bytes), call);
      }
      const respond = () => {
        if (stream.failure !== null) throw stream.failure;
        const responding = method(decode(type, bytes), call);
        stream.onDecoded();
        return responding;
      };
      if (!isLarge && stream.readyToDecode !== null) await stream.readyToDecode;
      const response = await (isLarge ? this.#queueLarge(bytes.length, respond) : respond());
      const sending = this.#send(response, call);
      if (sending !== null) await sending;
      this.#count(200, (response as EmptyResponse).header?.revision);
      this.#end(null);
    } catch (thrown) {
      this.#fail(thrown);
    } finally {
      if (kind === "unary") this.#call?.view?.[Symbol.dispose]();
    }
  }

  /**
   * Waits until a large request may be processed, and then runs `work`. Meanwhile its bytes count
   * against the memory budget, which delays the reading of further large requests.
   */
  async #queueLarge(sizeBytes: number, work: () => Promise<Message>): Promise<Message> {
    const { budget } = this.#dispatcher.service;
    const { largeRequests } = this.#route;
    budget.take(sizeBytes);
    try {
      await this.#stream.readyToDecode;
      await largeRequests.acquire(sizeBytes);
      await this.#scheduler.pause();
      return await work();
    } finally {
      largeRequests.release(sizeBytes);
      budget.release(sizeBytes);
    }
  }

  /**
   * Serves a streaming or waiting call. It is recorded in the metrics when it begins, since its
   * duration says nothing about the node.
   */
  async #serveLongRunning(
    method: MethodImplementation,
    request: Message | AsyncIterable<Message>,
    call: OpenCall,
  ): Promise<void> {
    const stream = this.#stream;
    this.#count(200);
    call.whenEnded((reason) => this.#end(reason));
    try {
      const result = method(request, call);
      for await (const response of this.#route.kind === "waiting" ? [result] : result) {
        await this.#send(response);
        if (stream.failure !== null) break;
        if (this.#mustPause(0)) await this.#scheduler.pause("prompt");
      }
      this.#end(null);
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  async *#requests(): AsyncGenerator<Message> {
    const { clients } = this.#dispatcher.service.monitor;
    let isFirst = true;
    try {
      for (let bytes; (bytes = await this.#stream.receive(this.#admit)) !== null;) {
        // The first message was already counted, as the call itself.
        if (!isFirst) clients.onRequest(this.#caller);
        isFirst = false;
        if (this.#mustPause(bytes.length)) await this.#scheduler.pause();
        yield decode(this.#route.request, bytes);
      }
    } catch (thrown) {
      throw this.#fail(thrown);
    }
  }

  /** Checks the size of a large message and the caller's token before the message is read. */
  readonly #admit = async (sizeBytes: number): Promise<void> => {
    this.#dispatcher.checkSize(sizeBytes);
    await requireToken(this.#dispatcher.service, this.#caller);
  };

  /**
   * Sends a response. Returns null if it was sent at once, and else a promise that resolves when it
   * is sent.
   *
   * @param call Given for a unary call, whose response must first reserve a memory window if it is
   *   large.
   */
  #send(response: Message, call?: OpenCall): Promise<void> | null {
    const bytes = maybeEncodeSmallGrpcMessage(this.#route.response, response);
    if (bytes === null) {
      return call === undefined ? this.#sendInChunks(response) : this.#sendInWindow(response, call);
    }
    this.#workBytes += bytes.length;
    return this.#stream.send(bytes);
  }

  async #sendInWindow(response: Message, call: OpenCall): Promise<void> {
    const { service } = this.#dispatcher;
    const { view } = call;
    const needed = responseMemoryRequest(this.#route.response, response, call);
    const window = await service.budget.responses.acquire({
      ...needed,
      connection: this.#stream.connection,
      call,
      onEvicted: () => this.#stream.evict(CLIENT_STOPPED_READING_ERROR),
    });
    if (view !== undefined) view.onFailed = () => this.#stream.evict(this.#errorOf(view.failure));
    try {
      await this.#sendInChunks(response, { window, isQuick: isQuickToEncode(needed) });
    } finally {
      window.release();
    }
  }

  async #sendInChunks(
    response: Message,
    { window, isQuick }: { readonly window?: ResponseMemoryGrant; readonly isQuick?: boolean } = {},
  ): Promise<void> {
    for (const chunk of encodeInChunks(this.#route.response, response)) {
      window?.onBlocked();
      // Await only if blocked, so that chunks that need not wait share a socket write.
      const blocked = chunk === null ? null : this.#stream.send(chunk);
      if (blocked !== null) await blocked;
      window?.onTaken();
      const loading = this.#call?.view?.loading;
      if (loading) await loading;
      if (this.#stream.failure !== null) return;
      if (!isQuick && this.#scheduler.isSpent) await this.#scheduler.pause();
    }
  }

  /**
   * Counts the work for a message, and returns whether to pause. A stream that never has to wait
   * would otherwise keep the event loop from other work.
   */
  #mustPause(sizeBytes: number): boolean {
    this.#workBytes += sizeBytes + FIXED_MESSAGE_CPU_COST_BYTES;
    if (this.#workBytes < CHUNK_BYTES) return false;
    this.#workBytes = 0;
    return true;
  }

  #errorOf(thrown: unknown): GrpcError {
    return this.#dispatcher.errorOf(thrown, this.#caller);
  }

  #fail(thrown: unknown): GrpcError {
    const error = this.#errorOf(thrown);
    this.#count(httpStatusOf(error.code));
    this.#end(error);
    return error;
  }

  /** Ends the call and its span. If the stream has ended before, the span has that status. */
  #end(failure: GrpcError | null): void {
    const code = (this.#stream.failure ?? failure)?.code ?? STATUS.ok;
    if (this.#span !== undefined) endRpcSpan(this.#span, code);
    this.#span = undefined;
    this.#stream.end(failure);
  }

  #count(status: number, revision: number | bigint = 0): void {
    if (this.#observation === null) return;
    this.#route.monitor.count(this.#observation, status, Number(revision));
    this.#observation = null;
  }
}

const ORDERED_WRITE_METHOD_NAMES: ReadonlySet<MethodName> = new Set(
  ["put", "deleteRange", "txn", "compact", "leaseGrant", "leaseRevoke"] as const,
);
/** The fixed cost of a message, expressed as the number of bytes that take as long to process. */
const FIXED_MESSAGE_CPU_COST_BYTES = 1_024;
const NOT_ONE_MESSAGE_ERROR = new GrpcError(
  STATUS.internal,
  "grpc: the method takes one request message",
);
const CLIENT_STOPPED_READING_ERROR = new GrpcError(
  STATUS.unavailable,
  "grpc: the client stopped reading a response, and other responses needed its memory",
);
const refuseSecondMessage = () => Promise.reject(NOT_ONE_MESSAGE_ERROR);
