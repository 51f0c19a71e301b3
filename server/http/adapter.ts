// Serves a Hono app on the node's listener. Building a standard `Request` and `Response` costs
// about as much as a whole read of a key, so the app gets lazy substitutes, as it does under
// `@hono/node-server`. They implement the few members that most requests use, and build the
// standard object when any other member is used.

import type { Context } from "hono";
import type { StatusCode } from "hono/utils/http-status";
import type { HttpHandler, HttpRequest, HttpResponse } from "../listener/message.ts";
import { parseRequestTarget, type RequestTarget } from "../listener/request_target.ts";

/** Wraps a Hono app as a request handler for the node's own listener. */
export function listenerHandler(
  app: { readonly fetch: (request: Request) => Response | Promise<Response> },
): HttpHandler {
  return (message) => {
    const response = app.fetch(new LazyRequest(message) as unknown as Request);
    return response instanceof Promise
      ? response.then(toListenerResponse)
      : toListenerResponse(response);
  };
}

/**
 * Returns the listener's `HttpRequest` behind a `Request`; undefined if the request came through
 * another server, such as `Deno.serve`.
 */
export function listenerRequestOf(request: Request): HttpRequest | undefined {
  return request instanceof LazyRequest ? request.message : undefined;
}

/** Returns path and query as the client sent them. */
export function rawPathAndQueryOf(request: Request): RequestTarget {
  return listenerRequestOf(request) ?? parseRequestTarget(request.url);
}

/** Creates a response: a lazy one for the listener, and a standard one for any other server. */
export function newLazyOrStandardResponse(
  c: Pick<Context, "req" | "newResponse">,
  parts: HttpResponse,
): Response {
  if (c.req.raw instanceof LazyRequest) return new LazyResponse(parts) as unknown as Response;
  return c.newResponse(parts.body as StandardBody, parts.status as StatusCode, parts.headers);
}

/**
 * The body types that a standard `Request` or `Response` accepts. Casting to this type is safe,
 * because no body is backed by a `SharedArrayBuffer`.
 */
type StandardBody = string | Uint8Array<ArrayBuffer> | ReadableStream<Uint8Array> | null;

function toListenerResponse(response: Response): HttpResponse {
  if (response instanceof LazyResponse && response.isLazy) return response.parts;
  // The listener sets these two headers itself.
  const { "content-length": _, "transfer-encoding": __, ...headers } = Object.fromEntries(
    response.headers,
  );
  return { status: response.status, headers, body: response.body };
}

class LazyRequest {
  readonly message: HttpRequest;
  readonly #headers: LazyRequestHeaders;
  #standard: Request | undefined;

  constructor(message: HttpRequest) {
    this.message = message;
    this.#headers = new LazyRequestHeaders(message.headers);
  }

  get method(): string {
    return this.message.method;
  }

  get url(): string {
    const { isSecure, headers, path, query } = this.message;
    const origin = `${isSecure ? "https" : "http"}://${headers.get("host") || "localhost"}`;
    return `${origin}${path}${query === "" ? "" : "?"}${query}`;
  }

  get headers(): LazyRequestHeaders {
    return this.#headers;
  }

  get standard(): Request {
    const { method, body } = this.message;
    return this.#standard ??= new Request(this.url, {
      method,
      headers: this.#headers.standard,
      body: method === "GET" ? null : body as StandardBody,
    });
  }
}

class LazyRequestHeaders {
  readonly #fields: HttpRequest["headers"];
  #standard: Headers | undefined;

  constructor(fields: HttpRequest["headers"]) {
    this.#fields = fields;
  }

  get(name: string): string | null {
    return (this.#standard ?? this.#fields).get(name.toLowerCase()) ?? null;
  }

  get standard(): Headers {
    // HTTP/2 pseudo-headers such as `:path` are not valid names for `Headers`.
    return this.#standard ??= new Headers([...this.#fields].filter(([name]) => name[0] !== ":"));
  }
}

class LazyResponse {
  readonly parts: HttpResponse;
  #standard: Response | undefined;

  constructor(parts: HttpResponse) {
    this.parts = parts;
  }

  /** Whether no standard `Response` has been built yet, so that `parts` is still up to date. */
  get isLazy(): boolean {
    return this.#standard === undefined;
  }

  get status(): number {
    return this.parts.status;
  }

  get headers(): Headers | LazyResponseHeaders {
    return this.#standard?.headers ?? new LazyResponseHeaders(this);
  }

  get standard(): Response {
    return this.#standard ??= new Response(this.parts.body as StandardBody, this.parts);
  }
}

class LazyResponseHeaders {
  readonly #response: LazyResponse;

  constructor(response: LazyResponse) {
    this.#response = response;
  }

  get(name: string): string | null {
    const { isLazy, parts } = this.#response;
    return isLazy ? parts.headers[name.toLowerCase()] ?? null : this.standard.get(name);
  }

  set(name: string, value: string): void {
    const { isLazy, parts } = this.#response;
    if (isLazy) parts.headers[name.toLowerCase()] = value;
    else this.standard.set(name, value);
  }

  keys(): Iterator<string> {
    const { isLazy, parts } = this.#response;
    return isLazy ? Object.keys(parts.headers).values() : this.standard.keys();
  }

  get standard(): Headers {
    return this.#response.standard.headers;
  }
}

/**
 * Makes the instances of a class pass for objects of the same class as `sample`. Each member that
 * the class lacks is forwarded to the instance's `standard` object. That includes the runtime's
 * hidden members, which `new Request(request)` reads.
 */
function forwardMissingMembers<Standard extends object>(
  { prototype }: { readonly prototype: { readonly standard: Standard } },
  sample: Standard,
): void {
  const inherited = Object.getPrototypeOf(sample);
  for (const key of [...Reflect.ownKeys(inherited), ...Reflect.ownKeys(sample)]) {
    if (Object.hasOwn(prototype, key)) continue;
    Object.defineProperty(prototype, key, {
      get(this: typeof prototype) {
        const member = Reflect.get(this.standard, key);
        return typeof member === "function" ? member.bind(this.standard) : member;
      },
    });
  }
  Object.setPrototypeOf(prototype, inherited);
}

forwardMissingMembers(LazyRequest, new Request("http://localhost"));
forwardMissingMembers(LazyResponse, new Response());
forwardMissingMembers(LazyRequestHeaders, new Headers());
forwardMissingMembers(LazyResponseHeaders, new Headers());
