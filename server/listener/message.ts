// Requests and responses as the listener reads and writes them.

import { LIMITS } from "@raftkv/core";
import { type ApiError, FAILURES } from "@raftkv/core/api";
import { failureBody, ReplayedFailure } from "../service/calls/error_response.ts";

/** What the listener knows about the client of a request from its connection. */
export interface Client {
  /** The client's IP address, if the request came over a network connection. */
  address?: string;
  /** Whether the connection uses TLS. */
  isSecure?: boolean;
  /** The common name (CN) in the client's certificate, if the node's CA has signed it. */
  commonName?: string | null;
  /** Identifies the connection if it is multiplexed, as with HTTP/2. */
  readonly connection?: object;
  /**
   * An object that all requests of the connection share. It has the client's address, and the node
   * records in it whose credential the requests carry.
   */
  source?: { readonly address: string; credential: string };
  /**
   * How long a gRPC call waited in its connection's queue before its handler started. The timeout
   * of any other request starts with its handler.
   */
  waitedMs?: number;
  /**
   * How long that connection's queue had been continuously non-empty when the gRPC call's handler
   * started.
   */
  standingMs?: number;
}

/** A request with its whole body. */
export interface HttpRequest extends Client {
  /**
   * The HTTP method, as the client wrote it. A HEAD request appears as a GET whose response is sent
   * without its body.
   */
  readonly method: string;
  /** The path as the client sent it, percent-encoded. */
  readonly path: string;
  /** The part of the target after the question mark, percent-encoded; empty if there is none. */
  readonly query: string;
  /** The headers by lower-case name. The values of a repeated header are joined by commas. */
  readonly headers: ReadonlyMap<string, string>;
  /**
   * The whole body. It is valid only until the response is complete, so a handler must copy the
   * bytes that it keeps.
   */
  readonly body: Uint8Array;
  /** The error of a request that cannot be handled; null if it can. */
  readonly failure: ApiError | null;
  /**
   * On a multiplexed connection: a lock that lets only one write request be decoded at a time, so
   * that writes keep their order.
   */
  readonly decoding?:
    | { readonly free: number; reserve(): { ready: Promise<void>; end(): void } }
    | undefined;
  /**
   * Sends the status and headers before the response is ready, and waits until the client has
   * received them. Only the body of the handler's response is sent then. It exists only with
   * HTTP/2, where a ping can confirm receipt.
   *
   * @throws {ApiError} if the client leaves first
   */
  readonly sendHead?: (head: Omit<HttpResponse, "body">) => Promise<void>;
  /**
   * On a multiplexed connection: waits until the connection may have one more large response in
   * progress.
   */
  readonly awaitRoom?: () => Promise<void>;
  /**
   * Registers a callback for when the response has been sent, or never will be. It does not cover a
   * streamed body.
   */
  whenSent?: ((onSent: () => void) => void) | undefined;
  /**
   * Registers a callback for when the client disconnects, which may be after the response. With
   * HTTP/2 it runs whenever the stream closes, even after a complete response. Once `watchClient`
   * is called, `body` is no longer valid.
   */
  watchClient?: ((onLeft: () => void) => void) | undefined;
}

/** The response that a handler returns to the listener. */
export interface HttpResponse {
  /** The HTTP status. */
  readonly status: number;
  /**
   * The headers by lower-case name. The listener adds `content-length`, except for a streamed body,
   * for which the handler may set it.
   */
  readonly headers: Record<string, string>;
  /**
   * The body. A stream is read as fast as the client receives it, and cancelled if the client
   * disconnects.
   */
  readonly body: string | Uint8Array | ReadableStream<Uint8Array> | null;
  /** Whether a stream may go on until its client leaves, as that of a watch does. Default: true. */
  readonly isEndless?: boolean;
}

/** Takes a request from the listener, and returns its response. */
export type HttpHandler = (request: HttpRequest) => HttpResponse | Promise<HttpResponse>;

/**
 * Returns the maximum body size for a request path. etcd's JSON gateway has a larger limit, since
 * it takes its values in base64.
 */
export function bodyBytesMaxOf(path: string): number {
  return path.startsWith("/v3") ? 2 * LIMITS.requestBytesMax : LIMITS.requestBytesMax;
}

/** Ends the stream of a response whose body nobody reads. */
export function cancelBody({ body }: HttpResponse): void {
  if (body instanceof ReadableStream) body.cancel().catch(() => {});
}

/** Creates the response of a failure, without the headers that name the node. */
export function failureResponse(failure: ApiError): HttpResponse {
  const { status } = FAILURES[failure.code];
  const headers: Record<string, string> = { "content-type": "application/json" };
  if (status === 429 || status === 503) headers["retry-after"] = RETRY_AFTER_SECONDS;
  if (status === 401) headers["www-authenticate"] = "Bearer";
  if (failure instanceof ReplayedFailure) headers["idempotent-replayed"] = "true";
  return { status, headers, body: `${JSON.stringify(failureBody(failure))}\n` };
}

/** About the duration of an election: an earlier retry would fail again. */
const RETRY_AFTER_SECONDS = "1";
