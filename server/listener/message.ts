/**
 * Requests and responses as the app handles them. They cost a fraction of the standard `Request` and
 * `Response`, into which {@linkcode fetchWith} converts them for programs that embed a node.
 *
 * @module
 */

import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import { targetFailure, targetOf } from "./request_target.ts";

/** A request with its whole body. */
export interface HttpRequest {
  /** In capitals. A HEAD request is a GET whose response is sent without its body. */
  readonly method: string;
  /** The path as the client sent it, percent-encoded. */
  readonly path: string;
  /** The part of the target after the question mark, percent-encoded; empty if there is none. */
  readonly query: string;
  /** Names are in lower case. The values of a repeated header are joined by commas. */
  readonly headers: ReadonlyMap<string, string>;
  /** Valid until the response is complete: a handler copies the bytes that it keeps. */
  readonly body: Uint8Array;
  /** The error of a request that cannot be handled; null if it can. */
  readonly failure: ApiError | null;
  /** The IP address of the client, if the request came over a connection. */
  address?: string;
  /** Whether that connection uses TLS. */
  isSecure?: boolean;
  /**
   * Sends a head before the response, and waits until the client has it. Of the response, only the body is
   * sent then. Only HTTP/2 can tell what a client has.
   *
   * @throws {ApiError} if the client leaves first
   */
  readonly sendHead?: (head: Omit<HttpResponse, "body">) => Promise<void>;
  /** Waits until the connection has room for one more large response, if it serves many requests at a time. */
  readonly awaitRoom?: () => Promise<void>;
}

/** A response. */
export interface HttpResponse {
  /** The HTTP status. */
  readonly status: number;
  /** Names are in lower case. */
  readonly headers: Record<string, string>;
  /** A stream is created while it is sent, and cancelled if the client leaves. */
  readonly body: string | Uint8Array | ReadableStream<Uint8Array> | null;
  /** Whether a stream may go on until its client leaves, as that of a watch does. Default: true. */
  readonly isEndless?: boolean;
}

/** Handles a request. */
export type HttpHandler = (request: HttpRequest) => HttpResponse | Promise<HttpResponse>;

/** Answers a standard request, as a program makes them that runs the node itself. */
export async function fetchWith(handler: HttpHandler, request: Request): Promise<Response> {
  const { method, url } = request;
  const { path, query } = targetOf(url);
  const headers = new Map(request.headers);
  // HTTP/2 and `fetch` name the host in the URL.
  if (!headers.has("host")) headers.set("host", URL.parse(url)?.host ?? "");
  const body = await bodyOf(request);
  const isHead = method === "HEAD";
  const response = await handler({
    ...{ path, query, headers, isSecure: url.startsWith("https:") },
    method: isHead ? "GET" : method,
    body: body instanceof ApiError ? NO_BYTES : body,
    failure: targetFailure(path) ?? (body instanceof ApiError ? body : null),
  });
  if (isHead) cancelBody(response);
  const content = isHead ? null : response.body;
  return new Response(content as BodyInit | null, response);
}

/** Ends the stream of a response whose body nobody reads. */
export function cancelBody({ body }: HttpResponse): void {
  if (body instanceof ReadableStream) body.cancel().catch(() => {});
}

const NO_BYTES = new Uint8Array();

/** Reads a body, and holds no more of it than the limit. */
async function bodyOf({ body, headers }: Request): Promise<Uint8Array | ApiError> {
  if (body === null) return NO_BYTES;
  if (Number(headers.get("content-length")) > LIMITS.requestBytesMax) {
    body.cancel().catch(() => {});
    return new ApiError("body_too_large");
  }
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  try {
    for await (const chunk of body) {
      sizeBytes += chunk.length;
      // Leaving the loop cancels the stream.
      if (sizeBytes > LIMITS.requestBytesMax) return new ApiError("body_too_large");
      chunks.push(chunk);
    }
  } catch {
    return new ApiError("invalid_body", "The body ended early.");
  }
  return new Uint8Array(await new Blob(chunks as BlobPart[]).arrayBuffer());
}
