// The requests of one client that sends messages: over a WebSocket (../websocket/), or from the node's own
// process (direct_sessions.ts). A session starts each request as it arrives, except that writes keep their
// order (write_turns.ts). It responds when a result is ready, so a response may overtake an earlier one.

import { Buffer } from "node:buffer";
import { LIMITS } from "@raftkv/core";
import { ApiError, type OperationName, specOf } from "@raftkv/core/api";
import { requestIdIfSafeToLog } from "../auth/tokens.ts";
import { IncrementalJsonParser, type JsonFields, requireJsonObject } from "../json/json_input.ts";
import { DelayedReads } from "../service/calls/delayed_reads.ts";
import { apiErrorOf } from "../service/calls/error_response.ts";
import {
  authorizeAndRunCall,
  requireTokenThen,
  type ServiceResponse,
} from "../service/calls/service_call.ts";
import type { ResponseInfo } from "../service/response_info.ts";
import type { Services } from "../service/services.ts";
import { runRemainingSteps, runSteps, type Steps, WORK_UNITS_PER_STEP } from "../steps.ts";
import { PendingRequest, type SessionMessage } from "./pending_request.ts";
import { WriteTurns } from "./write_turns.ts";

/** The services of a node, and how one session uses them. */
export interface SessionOptions extends Services {
  /** Receives unexpected errors. */
  readonly onInternalError: (thrown: unknown) => void;
  /**
   * Returns whether reads must wait until the client has received its earlier responses. It throws
   * to refuse a read.
   */
  readonly mustReadsWait?: (() => boolean) | undefined;
  /** Delays the start of requests, and keeps their order. */
  readonly pace?: (start: () => void) => void;
}

/**
 * The maximum number of large responses per session whose JSON is written incrementally at the same
 * time. Further ones are written at once.
 */
const INCREMENTAL_RESPONSES_MAX = 4;

/** Executes the requests of one client. */
export class Session {
  /** The size of the pending requests. */
  pendingBytes = 0;
  /** The size of the values in the responses that are being written. */
  writingBytes = 0;
  readonly #options: SessionOptions;
  readonly #delayedReads: DelayedReads | undefined;
  readonly #turns: WriteTurns;
  /** The number of large responses that are being written. */
  #writing = 0;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#delayedReads = options.mustReadsWait && new DelayedReads(options.mustReadsWait);
    this.#turns = new WriteTurns(options.service, (write, leftMs) => this.#run(write, leftMs));
  }

  get revision(): number {
    return this.#options.service.events.revision;
  }

  /** Starts a request, and calls one of its callbacks when it has ended. */
  start(message: SessionMessage): void {
    const { service: { monitor }, isDirect, pace } = this.#options;
    const { operation: { name, locations }, fields } = message;
    const requestId = requestIdIfSafeToLog(fields.requestId ?? fields.idempotencyKey);
    const caller = requestId === "" ? message.caller : { ...message.caller, requestId };
    // The node's own program has the metrics of HTTP, and continues its trace.
    const spec = isDirect ? specOf(name as OperationName) : { method: "WebSocket", path: name };
    const route = monitor.route(spec.method, spec.path);
    const observation = route.begin(caller, isDirect ? "in_process" : undefined);
    const request = new PendingRequest(this, message, { route, observation });
    const isOrdered = !message.isIndependent && locations.has("idempotencyKey") &&
      name !== "leaseKeepAlive";
    const start = () => isOrdered ? this.#turns.add(request) : this.#run(request);
    this.pendingBytes += message.sizeBytes;
    if (pace === undefined) start();
    else pace(start);
  }

  /** Called when a write has reached the write queue. */
  onQueued(request: PendingRequest): void {
    this.#turns.end(request);
  }

  /** Passes on the response to a request, once its JSON is written. */
  onResponse(request: PendingRequest, response: ServiceResponse, served?: ResponseInfo): void {
    const { json, valueBytes = LIMITS.commitAnswerBytesMax } = response;
    const respond = (text: string) => this.#end(request).onResult(text, response, served);
    if (typeof json === "string") return respond(json);
    // Write it at once: a thousand responses of one turn could take gigabytes while they wait to be
    // written.
    if (this.#writing >= INCREMENTAL_RESPONSES_MAX) return respond(runRemainingSteps(json));
    this.#writing++;
    this.writingBytes += valueBytes;
    const { scheduler } = this.#options.service.host;
    // An unhandled rejection would end the node.
    runSteps(json, { scheduler, hasBegun: true }).finally(() => {
      this.#writing--;
      this.writingBytes -= valueBytes;
    }).then(respond, (thrown) => this.onFailure(request, thrown))
      .catch((thrown) => this.#options.onInternalError(thrown));
  }

  /** Passes on the failure of a request. */
  onFailure(request: PendingRequest, thrown: unknown): void {
    const failure = apiErrorOf(thrown);
    if (failure.code === "internal") this.#options.onInternalError(thrown);
    this.#end(request).onFailure(failure);
  }

  #end(request: PendingRequest): SessionMessage {
    this.pendingBytes -= request.message.sizeBytes;
    this.#turns.end(request);
    return request.message;
  }

  #run(request: PendingRequest, timeoutMs?: number): void {
    const { service } = this.#options;
    const { message, caller, client } = request;
    const { body, isLarge } = message;
    const fields = timeoutMs === undefined
      ? message.fields
      : { ...message.fields, timeout: timeoutMs };
    if (body === undefined && !isLarge) return this.#call(request, fields);
    const reject = (thrown: unknown) => request.reject(thrown);
    if (body === undefined) {
      const resolve = () => this.#call(request, fields);
      return requireTokenThen(service, { caller, client, resolve, reject });
    }
    runSteps(parseBody(body, message), service.host)
      .then((parsed) => this.#call(request, Object.assign(parsed, fields)), reject);
  }

  #call(request: PendingRequest, fields: JsonFields): void {
    const { message: { operation, isUrgent }, client } = request;
    try {
      let call = operation.parseCall(fields, this.#options);
      if (call.kind === "read" && !isUrgent && this.#delayedReads !== undefined) {
        call = this.#delayedReads.withBackpressure(call);
      }
      authorizeAndRunCall(
        this.#options.service,
        call.kind === "read" && client !== undefined ? { ...call, client } : call,
        request,
      );
    } catch (thrown) {
      request.reject(thrown);
    }
  }
}

function* parseBody(body: string, { operation }: SessionMessage): Steps<JsonFields> {
  if (exceedsUtf8Bytes(body, LIMITS.requestBytesMax)) throw new ApiError("body_too_large");
  const input = new IncrementalJsonParser(body);
  while (!input.readSlice()) yield WORK_UNITS_PER_STEP;
  input.checkComplete(input.result, operation.failures);
  return requireJsonObject(input.result);
}

/** Whether a text has more bytes than this in UTF-8. */
export function exceedsUtf8Bytes(text: string, bytesMax: number): boolean {
  // UTF-8 takes at most three bytes for a UTF-16 unit.
  return text.length * 3 > bytesMax && Buffer.byteLength(text) > bytesMax;
}
