// The responses of the app, with headers that name the node and its leader. Handlers use these functions
// in place of `c.json` and `c.body`, which always build a standard `Response`.

import { accepts } from "@std/http/negotiation";
import type { ApiError } from "@raftkv/core/api";
import { cancelBody, failureResponse, type HttpResponse } from "../listener/message.ts";
import type { ServingNode } from "../service/services.ts";
import { listenerRequestOf, newLazyOrStandardResponse } from "./adapter.ts";
import type { StorelessApiContext } from "./context.ts";
import { formatServerTimingHeader, type ResponseInfo } from "../service/response_info.ts";

export interface ReplyOptions {
  /** The HTTP status; 200 if not given. */
  readonly status?: number;
  /** The store revision that the response reflects; by default the node's current revision. */
  readonly revision?: number | undefined;
  /** Details of how the node served the request. */
  readonly served?: ResponseInfo;
  /** The `Content-Type` of a response from `replyBytes`; by default `application/octet-stream`. */
  readonly type?: string;
  /** The entity tag of a key. */
  readonly etag?: string | undefined;
  /** Whether the body is a stream that goes on until its client leaves. */
  readonly isEndless?: boolean;
  /** Additional headers. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** Creates a JSON response. It ends with a line feed, so that it prints well in a terminal. */
export function replyJson(
  c: StorelessApiContext,
  json: string,
  options: ReplyOptions = {},
): Response {
  return replyWithNodeHeaders(
    c,
    { body: `${json}\n`, headers: contentHeaders("application/json") },
    options,
  );
}

/** Creates the response of a failure. */
export function replyFailure(
  c: StorelessApiContext,
  failure: ApiError,
  headers: Readonly<Record<string, string>> = {},
): Response {
  const { status, body, headers: own } = failureResponse(failure);
  return replyBytes(c, body, { status, headers: { ...own, ...headers } });
}

/** Creates a response of bytes, text or a stream. */
export function replyBytes(
  c: StorelessApiContext,
  body: HttpResponse["body"],
  options: ReplyOptions,
): Response {
  const headers = contentHeaders(options.type ?? "application/octet-stream");
  // A proxy that buffers a whole response before it forwards it would never forward a watch.
  if (body instanceof ReadableStream) headers["x-accel-buffering"] = "no";
  return replyWithNodeHeaders(c, { body, headers }, options);
}

/** Creates a response without a body; a 204 if no status is given. */
export function replyEmpty(c: StorelessApiContext, options: ReplyOptions = {}): Response {
  return replyWithNodeHeaders(c, { body: null, headers: {} }, { status: 204, ...options });
}

function replyWithNodeHeaders(
  c: StorelessApiContext,
  { body, headers }: Pick<HttpResponse, "body" | "headers">,
  options: ReplyOptions,
): Response {
  const { status = 200, isEndless = false, etag } = options;
  const parts = { status, headers, body, isEndless };
  addNodeHeaders(headers, c.get("raftkv").service, options);
  if (listenerRequestOf(c.req.raw) !== undefined) return newLazyOrStandardResponse(c, parts);
  // The server that mounts the app may compress responses. That would delay the events of a watch,
  // and turn an entity tag into a weak one, which `If-Match` then refuses.
  if ((isEndless || etag !== undefined) && c.req.header("accept-encoding") !== undefined) {
    headers["cache-control"] += ", no-transform";
  }
  if (c.req.method !== "HEAD") return newLazyOrStandardResponse(c, parts);
  // Hono would drop a stream without cancelling it.
  cancelBody(parts);
  return newLazyOrStandardResponse(c, { ...parts, body: null });
}

function contentHeaders(type: string): Record<string, string> {
  return {
    "content-type": type,
    // A cached response would break linearizable reads.
    "cache-control": "no-store",
    // A stored value may look like HTML, and browsers must not render it.
    "x-content-type-options": "nosniff",
  };
}

/**
 * Adds the headers that identify the node, its cluster and its leader, and that say how the request
 * was served. The headers in the options come last.
 */
function addNodeHeaders(
  headers: Record<string, string>,
  service: ServingNode,
  { revision, served, etag, headers: others }: ReplyOptions,
): void {
  const status = service.status();
  headers["raftkv-node"] = service.nodeId;
  headers["raftkv-cluster"] = service.clusterId;
  if (service.storeId !== null) headers["raftkv-store"] = service.storeId;
  headers["raftkv-members-index"] = `${service.membership().index}`;
  headers["raftkv-term"] = `${status.term}`;
  const leaderId = service.servingLeaderId;
  if (leaderId !== null) headers["raftkv-leader"] = leaderId;
  const { consistency, stalenessMs, spans } = served ?? {};
  if (consistency !== undefined) headers["raftkv-consistency"] = consistency;
  headers["raftkv-revision"] = `${revision ?? status.revision}`;
  if (stalenessMs !== undefined) headers["raftkv-staleness-ms"] = `${Math.ceil(stalenessMs)}`;
  if (spans !== undefined) headers["server-timing"] = formatServerTimingHeader(spans);
  if (etag !== undefined) headers.etag = etag;
  if (others !== undefined) Object.assign(headers, others);
}

/**
 * Whether the `Accept` header prefers `type` to the default type, `usual`. The header must name
 * `type` explicitly, so that programs that send a wildcard get the default.
 */
export function prefersMediaType(
  c: StorelessApiContext,
  type: string,
  { usual = "application/json" }: { readonly usual?: string } = {},
): boolean {
  const accept = c.req.header("accept")?.slice(0, ACCEPT_LENGTH_MAX).toLowerCase() ?? "";
  // Most clients send one type: to parse every list would take a tenth of the time of a read.
  if (accept === type) return true;
  if (!accept.includes(type)) return false;
  return accepts({ headers: new Headers({ accept }) }, type, usual) === type;
}

/**
 * How many characters of `Accept` and `Accept-Encoding` content negotiation reads, since parsing
 * each item costs microseconds.
 */
export const ACCEPT_LENGTH_MAX = 2_048;
