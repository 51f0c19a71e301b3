// Requests and responses as the listener reads and writes them.

import { LIMITS } from "@raftkv/core";
import { type ApiError, FAILURES } from "@raftkv/core/api";
import { failureBody, ReplayedFailure } from "../service/calls/error_response.ts";

/** The client of a request, as its connection shows it. */
export interface Client {
  /** Its IP address, if the request came over a connection. */
  address?: string;
  /** Whether that connection uses TLS. */
  isSecure?: boolean;
  /** The common name in its certificate, if the node's CA has signed that. */
  commonName?: string | null;
  /** Stands for that connection, if it serves many requests at a time. */
  readonly connection?: object;
  /** The record of that connection, in which a node notes whose requests it carries. */
  source?: { readonly address: string; credential: string };
  /** The wait of a gRPC call for its handler. The time of any other request begins with its handler. */
  waitedMs?: number;
  /** The time for which the queue of that call had not been empty. */
  standingMs?: number;
}

/** A request with its whole body. */
export interface HttpRequest extends Client {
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
  /** Lets one write of its connection be decoded at a time, if that serves many requests at a time. */
  readonly decoding?:
    | { readonly free: number; reserve(): { ready: Promise<void>; end(): void } }
    | undefined;
  /**
   * Sends a head before the response, and waits until the client has it. Of the response, only the body is
   * sent then. Only HTTP/2 can tell what a client has.
   *
   * @throws {ApiError} if the client leaves first
   */
  readonly sendHead?: (head: Omit<HttpResponse, "body">) => Promise<void>;
  /** Waits until the connection has room for one more large response, if it serves many requests at a time. */
  readonly awaitRoom?: () => Promise<void>;
  /** Calls back when a response that is no stream has been sent, or never will be. */
  whenSent?: ((onSent: () => void) => void) | undefined;
  /** Calls back when the client leaves, perhaps after the response. The body is no longer valid from now on. */
  watchClient?: ((onLeft: () => void) => void) | undefined;
}

/** A response. */
export interface HttpResponse {
  /** The HTTP status. */
  readonly status: number;
  /** Names are in lower case. The listener adds `content-length`, except to a stream, which may bring its own. */
  readonly headers: Record<string, string>;
  /** A stream is created while it is sent, and cancelled if the client leaves. */
  readonly body: string | Uint8Array | ReadableStream<Uint8Array> | null;
  /** Whether a stream may go on until its client leaves, as that of a watch does. Default: true. */
  readonly isEndless?: boolean;
}

/** Handles a request. */
export type HttpHandler = (request: HttpRequest) => HttpResponse | Promise<HttpResponse>;

/** Returns the limit of a body. etcd's JSON gateway has a larger one, since it takes its values in base64. */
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
