// A WebSocket request, from its arrival until its response is sent.

import { FAILURES } from "@raftkv/core/api";
import type { Caller } from "@raftkv/core/kv";
import { apiErrorOf } from "../service/calls/error_response.ts";
import type { RequestInProgress, RouteMonitor } from "../monitor/route_monitor.ts";
import type { PendingCall, ServiceResponse } from "../service/calls/service_call.ts";
import type { ResponseInfo } from "../service/response_info.ts";
import type { PipelinedConnection } from "../flow/mod.ts";

/** The connection that sends the response. */
interface RespondingConnection extends PipelinedConnection {
  onResponse(request: PendingRequest, response: ServiceResponse, served?: ResponseInfo): void;
  onFailure(request: PendingRequest, thrown: unknown): void;
}

/**
 * A WebSocket request in progress. When it ends, it records its metrics and passes the result to
 * its connection.
 */
export class PendingRequest implements PendingCall<ServiceResponse> {
  readonly id: number;
  readonly sizeBytes: number;
  readonly caller: Caller;
  readonly client: RespondingConnection;
  readonly #route: RouteMonitor;
  readonly #observation: RequestInProgress;

  constructor(
    responder: RespondingConnection,
    route: RouteMonitor,
    { id, sizeBytes, caller }: Pick<PendingRequest, "id" | "sizeBytes" | "caller">,
  ) {
    this.id = id;
    this.sizeBytes = sizeBytes;
    this.caller = caller;
    this.client = responder;
    this.#route = route;
    this.#observation = route.begin(caller);
  }

  resolve(response: ServiceResponse, served?: ResponseInfo): void {
    this.#route.end(this.#observation, 200, response.revision);
    this.client.onResponse(this, response, served);
  }

  reject(thrown: unknown): void {
    this.#route.end(this.#observation, FAILURES[apiErrorOf(thrown).code].status);
    this.client.onFailure(this, thrown);
  }
}
