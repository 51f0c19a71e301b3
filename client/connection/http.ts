// Sends one attempt over HTTP, and reads its response.

import { type OperationName, specOf } from "@raftkv/core/api";
import { encodeAcceptedStore } from "@raftkv/core/identity/internal";
import { TIMED_OUT } from "../time/request_scope.ts";
import { httpRequestOf, isTimed } from "../wire/operation.ts";
import { isFailureBody, parseJson } from "../wire/response_checks.ts";
import { sourceOf } from "../wire/response_source.ts";
import {
  type AttemptFailure,
  type AttemptResult,
  type SendRequest,
  serverMs,
  silence,
  unrecognized,
} from "./attempt.ts";
import { classifyNetworkError, UnansweredLookupError } from "./network_failure.ts";
import { afterResending } from "./resending.ts";

/** The part of `fetch` that the client uses; any implementation will do. */
export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** The ways of sending a request over HTTP. */
export interface Fetches {
  /** Sends a request, and may send it again when a connection breaks. */
  readonly fetch: Fetch;
  /** Sends a request at most once; null if there is no such way. */
  readonly fetchOnce: Fetch | null;
}

/** Sends operations over HTTP. */
export function httpSender({ fetch, fetchOnce }: Fetches): SendRequest {
  const send = senderOn(fetch);
  const sendChange = fetchOnce === null ? resendingSender(send) : senderOn(fetchOnce);
  return (endpoint, attempt) => (attempt.request === "read" ? send : sendChange)(endpoint, attempt);
}

/** Sends changes by a `fetch` that may send them twice. */
function resendingSender(send: SendRequest): SendRequest {
  return async (endpoint, attempt) => {
    const { request, scope, limitMs } = attempt;
    const endMs = scope.elapsedMs + limitMs;
    if (request === "admin") {
      // It gets no second attempt after a refused connection, so it goes only to a node that responds.
      const operation = { op: "health", fields: {} } as const;
      const probe = {
        operation,
        request: "read",
        scope,
        limitMs: attempt.connectMsMax ?? limitMs,
      } as const;
      const probed = await send(endpoint, probe);
      if (probed.kind === "failure" && probed.from === null) {
        return noResponse({ kind: "refused", message: probed.failure.message });
      }
      attempt = { ...attempt, limitMs: Math.max(1, endMs - scope.elapsedMs) };
    }
    const result = await send(endpoint, attempt);
    if (result.kind === "success") return result;
    const hasIdempotencyKey = request === "write";
    return { ...result, failure: afterResending(result.failure, { hasIdempotencyKey }) };
  };
}

function senderOn(fetch: Fetch): SendRequest {
  return async (endpoint, { operation, scope, limitMs, store = {} }) => {
    const { op, fields } = operation;
    const timeout = isTimed(op, serverMs(limitMs)) ? `${serverMs(limitMs)}ms` : undefined;
    const { target, ...init } = httpRequestOf({ ...operation, fields: { ...fields, timeout } });
    const range = encodeAcceptedStore(store);
    const headers = { ...init.headers };
    if (range !== null) headers.accept += `, ${range}`;
    try {
      const result = await scope.limit(limitMs, async (signal) => {
        try {
          return await resultOf(await fetch(endpoint + target, { ...init, headers, signal }), op);
        } catch (error) {
          // It says more than that the time is over.
          if (error instanceof UnansweredLookupError) {
            return noResponse(classifyNetworkError(error));
          }
          throw error;
        }
      });
      return result === TIMED_OUT ? noResponse(silence(limitMs)) : result;
    } catch (error) {
      scope.signal.throwIfAborted();
      return noResponse(classifyNetworkError(error));
    }
  };
}

/** Reads the response to an operation. */
export async function resultOf(response: Response, op: OperationName): Promise<AttemptResult> {
  const { media = {}, statuses = {} } = specOf(op);
  const { headers, ok, status } = response;
  const from = sourceOf(headers);
  const type = Object.keys(media).find((each) => headers.get("content-type")?.startsWith(each));
  if (ok && type !== undefined) {
    return { kind: "success", body: await contentOf(response, type), status, from };
  }
  const body = parseJson(await response.text());
  if (body !== undefined && (ok || status in statuses)) {
    return { kind: "success", body, status, from };
  }
  const failure: AttemptFailure = isFailureBody(body)
    ? { ...body.error, kind: "responded" }
    : unrecognized(status);
  return { kind: "failure", failure, from };
}

/** Reads text and single messages whole. Any other content may be large or endless. */
async function contentOf(response: Response, type: string): Promise<unknown> {
  if (type === "text/plain") return await response.text();
  if (type === "application/x-protobuf") return new Uint8Array(await response.arrayBuffer());
  return response.body;
}

function noResponse(failure: AttemptFailure): AttemptResult {
  return { kind: "failure", failure, from: null };
}
