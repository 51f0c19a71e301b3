/**
 * The responses of the app, with headers that name the node and its leader.
 *
 * @module
 */

import { accepts } from "@std/http/negotiation";
import { failureReply } from "../operations/error_response.ts";
import type { ApiError } from "@raftkv/core/api";
import type { HttpRequest, HttpResponse } from "../listener/message.ts";
import type { KvService } from "../service/kv_service.ts";
import { type ResponseInfo, serverTiming } from "../service/response_info.ts";

/** Options of a response. */
export interface ReplyOptions {
  /** The HTTP status; 200 if not given. */
  readonly status?: number;
  /** The revision that the response reflects; the node's present one if not given. */
  readonly revision?: number | undefined;
  /** Details of how the node served the request. */
  readonly served?: ResponseInfo;
  /** Additional headers. */
  readonly headers?: Readonly<Record<string, string>>;
}

/** Creates a response of JSON. The line feed at the end is for terminals. */
export function reply(service: KvService, json: string, options: ReplyOptions = {}): HttpResponse {
  const headers = contentHeaders("application/json");
  addNodeHeaders(headers, service, options);
  return { status: options.status ?? 200, headers, body: `${json}\n` };
}

/** Creates the response of a failure. */
export function replyFailure(
  service: KvService,
  failure: ApiError,
  headers: Readonly<Record<string, string>> = {},
): HttpResponse {
  const { status, json, headers: own } = failureReply(failure);
  return reply(service, json, { status, headers: { ...own, ...headers } });
}

/** Creates a response of bytes or of a stream. */
export function replyBytes(
  service: KvService,
  body: string | Uint8Array | ReadableStream<Uint8Array>,
  options: ReplyOptions & { readonly type?: string; readonly isEndless?: boolean },
): HttpResponse {
  const headers = contentHeaders(options.type ?? "application/octet-stream");
  // A proxy that collects a response before it forwards it would never forward a watch.
  if (body instanceof ReadableStream) headers["x-accel-buffering"] = "no";
  addNodeHeaders(headers, service, options);
  return { status: 200, headers, body, isEndless: options.isEndless ?? false };
}

/** Creates a response of text other than JSON. */
export function replyText(
  service: KvService,
  text: string,
  options: ReplyOptions & { readonly type: string },
): HttpResponse {
  return replyBytes(service, text, options);
}

/** Creates the 304 for a client that has the present value (RFC 9110, section 15.4.5). */
export function replyUnchanged(
  service: KvService,
  held: { readonly etag: string; readonly revision: number; readonly served: ResponseInfo },
): HttpResponse {
  const headers = { "cache-control": "no-store", etag: held.etag };
  addNodeHeaders(headers, service, held);
  return { status: 304, headers, body: null };
}

/** Creates a response without a body. */
export function replyEmpty(
  service: KvService,
  headers: Readonly<Record<string, string>>,
): HttpResponse {
  const response = { status: 204, headers: { ...headers }, body: null };
  addNodeHeaders(response.headers, service, {});
  return response;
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

/** Adds the headers that say who answers and how, and then those of the options. */
function addNodeHeaders(
  headers: Record<string, string>,
  service: KvService,
  { revision, served, headers: others }: ReplyOptions,
): void {
  const status = service.status();
  headers["raftkv-node"] = service.nodeId;
  headers["raftkv-cluster"] = service.clusterId;
  headers["raftkv-term"] = `${status.term}`;
  if (status.leaderId !== null) headers["raftkv-leader"] = status.leaderId;
  const { consistency, stalenessMs, spans } = served ?? {};
  if (consistency !== undefined) headers["raftkv-consistency"] = consistency;
  headers["raftkv-revision"] = `${revision ?? status.revision}`;
  if (stalenessMs !== undefined) headers["raftkv-staleness-ms"] = `${Math.ceil(stalenessMs)}`;
  if (spans !== undefined) headers["server-timing"] = serverTiming(spans);
  if (others !== undefined) Object.assign(headers, others);
}

/**
 * Whether the client prefers a type to the usual one. The type must be in `Accept`: a wildcard is not
 * enough, so that programs that accept anything get the usual type.
 */
export function acceptsType(
  { headers }: HttpRequest,
  type: string,
  { usual = "application/json" }: { readonly usual?: string } = {},
): boolean {
  const accept = headers.get("accept")?.slice(0, ACCEPT_LENGTH_MAX).toLowerCase() ?? "";
  // Most clients send one type: to parse every list would take a tenth of the time of a read.
  if (accept === type) return true;
  if (!accept.includes(type)) return false;
  return accepts({ headers: new Headers({ accept }) }, type, usual) === type;
}

/** The part of `Accept` and `Accept-Encoding` that the node reads. Each item costs microseconds. */
export const ACCEPT_LENGTH_MAX = 2_048;
