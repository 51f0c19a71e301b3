// Sends one attempt over HTTP, and reads its response.

import { type OperationName, specOf } from "@raftkv/core/api";
import { encodeStoreMediaRange } from "@raftkv/core/identity";
import { type HttpRequest, httpRequestOf } from "../wire/operation.ts";
import { tryParseJsonKeepingRaw } from "../wire/response_checks.ts";
import { responseSourceOf } from "../wire/response_source.ts";
import {
  ABORT_REASONS,
  type Attempt,
  type AttemptResult,
  failureOfResponse,
  noResponseResult,
  serverTimeoutMsOf,
} from "./attempt.ts";
import { classifyNetworkError } from "../wire/network_failure.ts";
import { adjustFailureForResend } from "./resending.ts";

/** The part of `fetch` that the client uses; any implementation will do. */
export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** The two `fetch` functions of a client, which differ in whether they may resend a request. */
export interface FetchFunctions {
  /** Sends a request, and may send it again when a connection breaks. */
  readonly fetch: Fetch;
  /**
   * Sends a request at most once. Unless the program passes such a function, it is null with a
   * custom `fetch`, and in a runtime that offers none.
   */
  readonly fetchOnce: Fetch | null;
}

/** One HTTP request and its response, prepared but not yet sent. */
export interface PreparedHttpExchange {
  /**
   * Whether the request may run to completion after its attempt was aborted. That keeps the
   * connection open for later requests.
   */
  readonly mayFinish: () => boolean;
  /** Sends the request, which `connection` can abort. Failures are returned, not thrown. */
  readonly run: (connection: AbortController) => Promise<AttemptResult>;
}

/**
 * The largest body whose transfer is completed after its attempt was aborted, only to keep the
 * connection.
 */
const DRAIN_BYTES_MAX = 65_536;

/** Returns the HTTP request of an attempt, which names its store and the node's timeout. */
function httpRequestOfAttempt(attempt: Attempt): HttpRequest {
  const { operation, idempotencyKey, store = {} } = attempt;
  const serverMs = serverTimeoutMsOf(attempt);
  const fields = { ...operation.fields, idempotencyKey, timeout: serverMs && `${serverMs}ms` };
  const request = httpRequestOf({ ...operation, fields });
  const range = encodeStoreMediaRange(store);
  const headers = { ...request.headers };
  if (range !== null) headers.accept += `, ${range}`;
  return { ...request, headers };
}

/** Prepares the HTTP request of an attempt. */
export function prepareExchange(
  endpoint: string,
  attempt: Attempt,
  fetches: FetchFunctions,
): PreparedHttpExchange {
  const { operation, request, signal } = attempt;
  const { target, ...init } = httpRequestOfAttempt(attempt);
  const fetch = request === "read" ? fetches.fetch : fetches.fetchOnce ?? fetches.fetch;
  const mayBeResent = request !== "read" && fetches.fetchOnce === null;
  let isSmall = ((init.body as { length: number } | undefined)?.length ?? 0) <= DRAIN_BYTES_MAX;
  const send = async (connection: AbortController) => {
    const response = await fetch(endpoint + target, {
      ...init,
      signal: connection.signal,
    });
    isSmall &&= Number(response.headers.get("content-length") ?? Infinity) <= DRAIN_BYTES_MAX;
    if (signal.aborted && !isSmall) connection.abort(signal.reason);
    return await readAttemptResult(response, operation.op);
  };
  return {
    mayFinish() {
      if (!isSmall || signal.reason === ABORT_REASONS.replaced) return false;
      // A write that its caller has aborted, or that has timed out, should not be sent any later.
      return request === "read" || signal.reason === ABORT_REASONS.needless ||
        signal.reason === ABORT_REASONS.overtaken;
    },
    async run(connection) {
      const result = await send(connection).catch((error) =>
        noResponseResult(classifyNetworkError(error))
      );
      if (!mayBeResent || result.kind === "success") return result;
      const hasIdempotencyKey = request === "write";
      return { ...result, failure: adjustFailureForResend(result.failure, { hasIdempotencyKey }) };
    },
  };
}

/** Cancels the stream or watch in a result that nobody will read, which releases its connection. */
export function cancelResultBody(result: AttemptResult): void {
  const { cancel } = Object(result.kind === "success" && result.body);
  if (typeof cancel === "function") cancel.call(Object(result).body)?.catch(() => {});
}

/** Reads the response to an operation. */
export async function readAttemptResult(
  response: Response,
  op: OperationName,
): Promise<AttemptResult> {
  const { media = {}, statuses = {} } = specOf(op);
  const { headers, ok, status } = response;
  const from = responseSourceOf(headers);
  const type = Object.keys(media).find((each) => headers.get("content-type")?.startsWith(each));
  if (ok && type !== undefined) {
    return { kind: "success", body: await contentOf(response, type), status, from };
  }
  const body = tryParseJsonKeepingRaw(await response.text());
  if (body !== undefined && (ok || status in statuses)) {
    return { kind: "success", body, status, from };
  }
  return { kind: "failure", failure: failureOfResponse(body, status), from };
}

/**
 * Reads a text or protobuf body completely. Returns any other body as a stream, since it may be
 * large or endless.
 */
async function contentOf(response: Response, type: string): Promise<unknown> {
  if (type === "text/plain") return await response.text();
  if (type === "application/x-protobuf") return new Uint8Array(await response.arrayBuffer());
  return response.body;
}
