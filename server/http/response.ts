// The responses of the app, with headers that name the node and its leader. Handlers use these functions
// in place of `c.json` and `c.body`, which always build a standard `Response`.

import { accepts } from "@std/http/negotiation";
import type { ApiError } from "@raftkv/core/api";
import { cancelBody, failureResponse, type HttpResponse } from "../listener/message.ts";
import type { ServingNode } from "../service/services.ts";
import { messageOf, newResponse } from "./adapter.ts";
import type { ClusterContext } from "./context.ts";
import { type ResponseInfo, serverTiming } from "../service/response_info.ts";

/** Options of a response. */
export interface ReplyOptions {
  /** The HTTP status; 200 if not given. */
  readonly status?: number;
  /** The revision that the response reflects; the node's present one if not given. */
  readonly revision?: number | undefined;
  /** Details of how the node served the request. */
  readonly served?: ResponseInfo;
  /** The media type, if it is not the usual one of the function. */
  readonly type?: string;
  /** The entity tag of a key. */
  readonly etag?: string | undefined;
  /** Whether the body is a stream that goes on until its client leaves. */
  readonly isEndless?: boolean;
  /** Additional headers. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** Creates a response of JSON. The line feed at the end is for terminals. */
export function reply(c: ClusterContext, json: string, options: ReplyOptions = {}): Response {
  return respond(c, { body: `${json}\n`, headers: contentHeaders("application/json") }, options);
}

/** Creates the response of a failure. */
export function replyFailure(
  c: ClusterContext,
  failure: ApiError,
  headers: Readonly<Record<string, string>> = {},
): Response {
  const { status, body, headers: own } = failureResponse(failure);
  return replyBytes(c, body, { status, headers: { ...own, ...headers } });
}

/** Creates a response of bytes, text or a stream. */
export function replyBytes(
  c: ClusterContext,
  body: HttpResponse["body"],
  options: ReplyOptions,
): Response {
  const headers = contentHeaders(options.type ?? "application/octet-stream");
  // A proxy that collects a response before it forwards it would never forward a watch.
  if (body instanceof ReadableStream) headers["x-accel-buffering"] = "no";
  return respond(c, { body, headers }, options);
}

/** Creates a response without a body; a 204 if no status is given. */
export function replyEmpty(c: ClusterContext, options: ReplyOptions = {}): Response {
  return respond(c, { body: null, headers: {} }, { status: 204, ...options });
}

function respond(
  c: ClusterContext,
  { body, headers }: Pick<HttpResponse, "body" | "headers">,
  options: ReplyOptions,
): Response {
  const { status = 200, isEndless = false, etag } = options;
  const parts = { status, headers, body, isEndless };
  addNodeHeaders(headers, c.get("raftkv").service, options);
  if (messageOf(c.req.raw) !== undefined) return newResponse(c, parts);
  // Another server may compress. That would hold back the events of a watch, and weaken an entity tag,
  // which `If-Match` then refuses.
  if ((isEndless || etag !== undefined) && c.req.header("accept-encoding") !== undefined) {
    headers["cache-control"] += ", no-transform";
  }
  if (c.req.method !== "HEAD") return newResponse(c, parts);
  // Hono would drop a stream without cancelling it.
  cancelBody(parts);
  return newResponse(c, { ...parts, body: null });
}

function contentHeaders(type: string): Record<string, string> {
  return {
    "content-type": type,
    // A cached response would break linearizable reads.
    "cache-control": "no-store",
    // A stored value may look like HTML: no browser must render it.
    "x-content-type-options": "nosniff",
  };
}

/** Adds the headers that say who responds and how, and then those of the options. */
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
  if (spans !== undefined) headers["server-timing"] = serverTiming(spans);
  if (etag !== undefined) headers.etag = etag;
  if (others !== undefined) Object.assign(headers, others);
}

/**
 * Whether the client prefers a type to the usual one. The type must be in `Accept`: a wildcard is not
 * enough, so that programs that accept anything get the usual type.
 */
export function acceptsType(
  c: ClusterContext,
  type: string,
  { usual = "application/json" }: { readonly usual?: string } = {},
): boolean {
  const accept = c.req.header("accept")?.slice(0, ACCEPT_LENGTH_MAX).toLowerCase() ?? "";
  // Most clients send one type: to parse every list would take a tenth of the time of a read.
  if (accept === type) return true;
  if (!accept.includes(type)) return false;
  return accepts({ headers: new Headers({ accept }) }, type, usual) === type;
}

/** The part of `Accept` and `Accept-Encoding` that the node reads. Each item costs microseconds. */
export const ACCEPT_LENGTH_MAX = 2_048;
