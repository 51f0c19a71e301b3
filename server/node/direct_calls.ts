// Serves the calls of the program that embeds a node, without HTTP. They use the table of
// operations, as WebSocket messages do. Values are passed encoded, so the program and the store
// share no objects.
//
// A large call is declined before it has an effect, and the client then sends it to the Hono app. So
// only the app has to budget memory for a large body. An invalid call is refused here.

import { ApiError, type FailureBody, FAILURES, type OperationName, specOf } from "@raftkv/core/api";
import { WEBSOCKET_REQUEST_BYTES_MAX } from "@raftkv/core/api/deno-kv";
import { isOtherStore, type StoreIdentity } from "@raftkv/core/identity";
import { requestIdIfSafeToLog } from "../auth/tokens.ts";
import { EventLoopYielder, SMALL_REQUEST_BYTES } from "../flow/mod.ts";
import { IncrementalJsonParser, requireJsonObject } from "../json/json_input.ts";
import type { MessageOperation } from "../operations/operation.ts";
import { DelayedReads } from "../service/calls/delayed_reads.ts";
import { apiErrorOf, failureBody } from "../service/calls/error_response.ts";
import {
  authorizeAndAwaitCall,
  type ReadCall,
  type ServiceCall,
} from "../service/calls/service_call.ts";
import type { Services } from "../service/services.ts";
import { runRemainingSteps, runSteps } from "../steps.ts";

/**
 * A response longer than this is handed to the embedding program only in a new turn of the event
 * loop. It may have been built in a scheduler slice, and the scheduler would count the program's
 * work on it as part of that slice, and then sleep for as long.
 */
export const SAME_TURN_RESPONSE_LENGTH_MAX = 4_096;

/**
 * The size limit for the body or Deno KV message of a direct write that is first in its handle's
 * queue. A handle has only one such write at a time, so it needs no byte budget. Other direct calls
 * are limited to `SMALL_REQUEST_BYTES`, or to `WEBSOCKET_REQUEST_BYTES_MAX` for a Deno KV message.
 */
export const ORDERED_WRITE_BYTES_MAX = 65_536;

/** A request that an embedding program makes to its own node, without HTTP. */
export interface DirectRequest {
  readonly op: OperationName;
  /**
   * The fields that an HTTP request would have outside its body, and the bytes of a Deno KV
   * `message`.
   */
  readonly fields: Readonly<Record<string, unknown>>;
  /** The remaining fields as JSON, as in the body of an HTTP request. */
  readonly body: string | undefined;
  readonly token: string | undefined;
  /** The store that the client expects. The call is declined if the node serves a different one. */
  readonly store: StoreIdentity;
}

/** The response to a request that an embedding program has made to its own node. */
export interface DirectResponse {
  /** The result as JSON text or as a message of Deno KV, or the error. */
  readonly content: string | Uint8Array | FailureBody["error"];
  /** The node that responds. */
  readonly from: {
    readonly clusterId: string;
    readonly storeId: string | null;
    readonly nodeId: string;
    readonly leaderId: string | null;
    readonly membersIndex: number;
  };
}

/** How a node treats one direct call. */
export interface DirectCallOptions {
  /** Whether it is a write for which all later writes of its handle wait. */
  readonly isOrdered?: boolean;
  /** Returns whether the program has left so many responses unread that a read must wait. */
  readonly mustReadsWait?: (() => boolean) | undefined;
}

interface DirectCallsOptions {
  readonly operations: ReadonlyMap<string, MessageOperation>;
  readonly onInternalError: (thrown: unknown) => void;
}

/** Executes the requests of an embedding program on its own node, without HTTP. */
export class DirectCalls {
  readonly #services: Services;
  readonly #options: DirectCallsOptions;
  readonly #yieldTimer: EventLoopYielder;
  readonly #delayedReads = new WeakMap<() => boolean, DelayedReads>();
  #isClosed = false;

  constructor(services: Services, options: DirectCallsOptions) {
    this.#services = services;
    this.#options = options;
    this.#yieldTimer = new EventLoopYielder(services.service.host.scheduler.loop);
  }

  /** Executes a call. Resolves to null if it is declined, so that the client must use the Hono app. */
  async send(
    request: DirectRequest,
    { isOrdered = false, mustReadsWait }: DirectCallOptions = {},
  ): Promise<DirectResponse | null> {
    if (this.#isClosed) return null;
    this.#yieldTimer.onBegin();
    try {
      if (this.#yieldTimer.pending !== null) await this.#yieldTimer.pending;
      const call = this.#isClosed || isTooLargeForDirectCall(request, isOrdered)
        ? null
        : this.#parse(request);
      if (call === null) return null;
      const paced = call instanceof ApiError || call.kind !== "read"
        ? call
        : this.#paced(call, mustReadsWait);
      const content = await this.#execute(paced, request);
      const response = { content, from: this.#source };
      const isLong = (typeof content === "string" || content instanceof Uint8Array) &&
        content.length > SAME_TURN_RESPONSE_LENGTH_MAX;
      // The call still counts during this turn. Otherwise a loop of such calls would take no break.
      if (isLong) await this.#yieldTimer.nextTurn();
      return response;
    } finally {
      this.#yieldTimer.onEnd();
    }
  }

  /** Lets the event loop poll the sockets, and resolves outside any scheduler slice. */
  yieldToSockets(): Promise<void> {
    return this.#yieldTimer.take();
  }

  /**
   * Declines all further calls. If calls are paused for the event loop, resolves when that pause
   * has ended.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#yieldTimer.pending;
  }

  get #source(): DirectResponse["from"] {
    const { service } = this.#services;
    const { nodeId, clusterId, storeId, servingLeaderId: leaderId } = service;
    return { nodeId, clusterId, storeId, leaderId, membersIndex: service.membership().index };
  }

  /** Returns the call of a request, the error of an invalid one, or null to decline it. */
  #parse({ op, fields, body, store }: DirectRequest): ServiceCall | ApiError | null {
    const operation = this.#options.operations.get(op);
    if (operation === undefined || isOtherStore(this.#source, store)) return null;
    try {
      if (body === undefined) return operation.parseCall(fields, this.#services);
      const input = new IncrementalJsonParser(body);
      if (!input.readSlice()) return null;
      input.checkComplete(input.result, operation.failures);
      return operation.parseCall(
        Object.assign(requireJsonObject(input.result), fields),
        this.#services,
      );
    } catch (thrown) {
      // The app reports and logs an internal error.
      return thrown instanceof ApiError ? thrown : null;
    }
  }

  #paced(call: ReadCall, mustWait: DirectCallOptions["mustReadsWait"]): ReadCall {
    const whole = withResponseTextBuiltAtOnce(call);
    if (mustWait === undefined) return whole;
    return this.#delayedReads.getOrInsertComputed(mustWait, () => new DelayedReads(mustWait))
      .withBackpressure(whole);
  }

  async #execute(
    call: ServiceCall | ApiError,
    { op, fields, token }: DirectRequest,
  ): Promise<DirectResponse["content"]> {
    const { service } = this.#services;
    const { guard, monitor, host: { scheduler } } = service;
    const requestId = requestIdIfSafeToLog(fields.requestId ?? fields.idempotencyKey);
    const caller = { credential: guard.credentialOf(token), address: "", requestId };
    const route = monitor.route(specOf(op).method, specOf(op).path);
    const observation = route.begin(caller, "in_process");
    monitor.clients.onRequest(caller);
    try {
      if (call instanceof ApiError) throw call;
      const { result } = await authorizeAndAwaitCall(service, call, caller);
      const body = result.message ?? result.json;
      const content = typeof body === "string" || body instanceof Uint8Array
        ? body
        : await runSteps(body, { scheduler, hasBegun: true });
      route.end(observation, 200, result.revision ?? service.events.revision);
      return content;
    } catch (thrown) {
      const failure = apiErrorOf(thrown);
      if (failure.code === "internal") this.#options.onInternalError(thrown);
      route.end(observation, FAILURES[failure.code].status, service.events.revision);
      return failureBody(failure).error;
    }
  }
}

function isTooLargeForDirectCall(
  { body, fields: { message } }: DirectRequest,
  isOrdered: boolean,
): boolean {
  const isMessage = message instanceof Uint8Array;
  const bytesMax = isOrdered
    ? ORDERED_WRITE_BYTES_MAX
    : isMessage
    ? WEBSOCKET_REQUEST_BYTES_MAX
    : SMALL_REQUEST_BYTES;
  return (isMessage ? message.length : body?.length ?? 0) > bytesMax;
}

/**
 * Changes a read so that it builds its whole response text at once, within the paced read.
 * Otherwise, in a burst, each response that waited to be built would keep a value in memory.
 */
function withResponseTextBuiltAtOnce(call: ReadCall): ReadCall {
  const respond: ReadCall["respond"] = (reader, context) => {
    const response = call.respond(reader, context);
    if (response instanceof Promise || typeof response.json === "string") return response;
    return { ...response, json: runRemainingSteps(response.json) };
  };
  return { ...call, respond };
}
