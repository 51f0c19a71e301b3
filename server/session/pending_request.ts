// A request of a session, from its arrival until it has its result.

import { type ApiError, FAILURES } from "@raftkv/core/api";
import type { Caller } from "@raftkv/core/kv";
import type { PipelinedConnection } from "../flow/mod.ts";
import type { JsonFields } from "../json/json_input.ts";
import type { RequestInProgress, RouteMonitor } from "../monitor/route_monitor.ts";
import type { MessageOperation } from "../operations/operation.ts";
import { apiErrorOf } from "../service/calls/error_response.ts";
import type { PendingCall, ServiceResponse } from "../service/calls/service_call.ts";
import type { ResponseInfo } from "../service/response_info.ts";

/** A message that asks for one response, and the callbacks for that. */
export interface SessionMessage {
  readonly operation: MessageOperation;
  readonly fields: JsonFields;
  /** Further fields as JSON. */
  readonly body?: string | undefined;
  readonly caller: Caller;
  readonly sizeBytes: number;
  /** Whether the caller needs a valid token before the node spends work on the fields. */
  readonly isLarge?: boolean;
  /** Whether it takes no part in the order of the session's writes, or of its reads. */
  readonly isIndependent?: boolean;
  /** Whether a read is served even while the client has too many unread responses. */
  readonly isUrgent?: boolean;
  readonly onResult: (json: string, response: ServiceResponse, served?: ResponseInfo) => void;
  readonly onFailure: (failure: ApiError) => void;
}

/** The session of a request. */
interface RequestOwner extends PipelinedConnection {
  /** The store's revision, for a response that has none of its own. */
  readonly revision: number;
  onQueued(request: PendingRequest): void;
  onResponse(request: PendingRequest, response: ServiceResponse, served?: ResponseInfo): void;
  onFailure(request: PendingRequest, thrown: unknown): void;
}

/** A request in progress. When it ends, it records its metrics and passes the result to its session. */
export class PendingRequest implements PendingCall<ServiceResponse> {
  readonly message: SessionMessage;
  readonly caller: Caller;
  readonly client: PipelinedConnection | undefined;
  readonly #session: RequestOwner;
  readonly #route: RouteMonitor;
  readonly #observation: RequestInProgress;

  constructor(
    session: RequestOwner,
    message: SessionMessage,
    { route, observation }: {
      readonly route: RouteMonitor;
      readonly observation: RequestInProgress;
    },
  ) {
    this.message = message;
    this.caller = observation.caller;
    this.client = message.isIndependent ? undefined : session;
    this.#session = session;
    this.#route = route;
    this.#observation = observation;
  }

  /** The time of its arrival. */
  get startMs(): number {
    return this.#observation.startMs;
  }

  readonly onQueued = (): void => this.#session.onQueued(this);

  resolve(response: ServiceResponse, served?: ResponseInfo): void {
    this.#route.end(this.#observation, 200, response.revision ?? this.#session.revision);
    this.#session.onResponse(this, response, served);
  }

  reject(thrown: unknown): void {
    const { status } = FAILURES[apiErrorOf(thrown).code];
    this.#route.end(this.#observation, status, this.#session.revision);
    this.#session.onFailure(this, thrown);
  }
}
