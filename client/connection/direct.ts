/**
 * Sends attempts to a node in the same process, for `@raftkv/embed`.
 *
 * @module
 */

import { type FailureBody, type OperationName, specOf } from "@raftkv/core/api";
import type { StoreIdentity } from "@raftkv/core/identity";
import type { RequestScope } from "../time/request_scope.ts";
import type { Timers } from "../time/timers.ts";
import { classifyNetworkError } from "../wire/network_failure.ts";
import {
  httpFieldLocationsOf,
  maySendOverWebSocket,
  messageFieldsOf,
  type OperationRequest,
} from "../wire/operation.ts";
import { stringifyWithRawValues } from "../wire/raw_json.ts";
import { tryParseJsonKeepingRaw } from "../wire/response_checks.ts";
import type { ResponseSource } from "../wire/response_source.ts";
import type { AccessToken } from "./access_token.ts";
import {
  type Attempt,
  type AttemptResult,
  noResponseResult,
  resultOfSuccessMessage,
  serverTimeoutMsOf,
  silenceFailure,
} from "./attempt.ts";
import { httpRequestToStore, readAttemptResult } from "./http.ts";

export { Limiter } from "../time/limiter.ts";
export { RequestScope } from "../time/request_scope.ts";
export { checkNoSurplusArgument, checkOptionNames, type OptionNames } from "../option_names.ts";
export { systemTimers } from "../time/timers.ts";

/** A request to the node in the same process. */
export interface DirectRequest {
  /** The name of the operation. */
  readonly op: OperationName;
  /** The fields outside the body, and the `message` of Deno KV. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** The other fields as JSON. */
  readonly body: string | undefined;
  /** The client's access token. */
  readonly token: string | undefined;
  /** The store that the client expects. */
  readonly store: StoreIdentity;
}

/** The response of the node in the same process. */
export interface DirectResponse {
  /** The result as JSON text or as a message of Deno KV, or the error. */
  readonly content: string | Uint8Array | FailureBody["error"];
  /** The node that responds. */
  readonly from: ResponseSource;
}

/**
 * Passes the request of an attempt to the node in the same process. Resolves to null if the node
 * declines to handle it, or to an HTTP response if its Hono app has handled it.
 */
export type SendToEmbeddedNode = (
  request: DirectRequest,
  attempt: Pick<Attempt, "request" | "signal" | "isRenewal" | "onSocket">,
) => Promise<DirectResponse | Response | null>;

/**
 * Sends an attempt to an embedded node by a function call. Returns or resolves to null if the
 * attempt must go through the normal transport instead.
 */
export type DirectChannel = (
  attempt: Attempt,
  client: { readonly token: AccessToken; readonly timers: Timers },
) => Promise<AttemptResult | null> | null;

/** A callback that receives the session and sequence number that were assigned to a write. */
export type OnSequenceAssigned = (
  write: { readonly session: string; readonly sequence: number; readonly idempotencyKey: string },
) => void;

/**
 * The client option `inOrder`, with which an embedded node keeps writes in the order of their
 * calls. The client passes each write to it as the write starts. It must call `send` once the write
 * may proceed, or has timed out. `send` sends the write with retries, and calls `onSequence` when
 * the write first gets a sequence number.
 */
export type WriteOrderingHook = <T>(
  scope: RequestScope,
  send: (onSequence: OnSequenceAssigned) => Promise<T>,
) => Promise<T>;

/** Builds the client option `direct` from a function that passes requests to the embedded node. */
export function directChannel(send: SendToEmbeddedNode): DirectChannel {
  return (attempt, { token, timers }) => {
    const { operation, signal, store = {} } = attempt;
    // The node decides whether a write of Deno KV is too large.
    const isOffered = maySendOverWebSocket(operation) || operation.op === "atomicWrite";
    if (!isOffered || attempt.request === "admin" || signal.aborted) return null;
    return new Promise((resolve, reject) => {
      const sentMs = timers.nowMs();
      const onAbort = () => resolve(noResponseResult(silenceFailure(timers.nowMs() - sentMs)));
      signal.addEventListener("abort", onAbort);
      const { fields, body } = splitBodyFromFields(attempt);
      const request = { op: operation.op, fields, body, token: token.current, store };
      send(request, attempt).then((response) => {
        if (response === null) return resolve(null);
        if ("content" in response) return resolve(resultOf(operation, response));
        // If a failure of the node cuts the response, the attempt may have had an effect.
        const lost = (error: unknown) => noResponseResult(classifyNetworkError(error));
        return readAttemptResult(response, operation.op).catch(lost).then(resolve);
      }).catch(reject);
    });
  };
}

/** Whether the content of a direct response is an error. */
export function isDirectFailure(
  content: DirectResponse["content"],
): content is FailureBody["error"] {
  return typeof content !== "string" && "code" in content;
}

function resultOf(
  operation: OperationRequest,
  { content, from }: DirectResponse,
): AttemptResult | null {
  if (isDirectFailure(content)) {
    return { kind: "failure", failure: { ...content, kind: "responded" }, from };
  }
  return typeof content === "string"
    ? resultOfSuccessMessage(operation, { body: tryParseJsonKeepingRaw(content), from })
    : { kind: "success", body: content, status: 200, from };
}

/** Returns the path and the options with which `fetch` sends a request that the node has declined. */
export function httpFormOf(
  { op, fields: { message, timeout: serverMs, ...fields }, body, token, store }: DirectRequest,
): { readonly target: string; readonly init: RequestInit } {
  const operation = { op, fields, ...message instanceof Uint8Array && { message } };
  const { target, headers, ...init } = httpRequestToStore(operation, { store, serverMs });
  const authorization = token !== undefined && { authorization: `Bearer ${token}` };
  const given = body === undefined ? {} : { body };
  return { target, init: { ...init, ...given, headers: { ...headers, ...authorization } } };
}

/** Splits an attempt's fields into the JSON body and the other fields, as an HTTP request would. */
function splitBodyFromFields(
  attempt: Attempt,
): Pick<DirectRequest, "fields" | "body"> {
  const { op, fields: given, message } = attempt.operation;
  const all = messageFieldsOf({ op, fields: given }, serverTimeoutMsOf(attempt));
  const fields: Record<string, unknown> = message === undefined ? {} : { message };
  const inBody: Record<string, unknown> = {};
  for (const name of Object.keys(all)) {
    if (all[name] === undefined || name === "op") continue;
    (httpFieldLocationsOf(op).get(name) === "body" ? inBody : fields)[name] = all[name];
  }
  return {
    fields,
    body: specOf(op).body === undefined ? undefined : stringifyWithRawValues(inBody),
  };
}
