/**
 * The routes of the app, matched by Hono.
 *
 * @module
 */

import { type Context, Hono } from "hono";
import { ApiError } from "@raftkv/core/api";
import type { KvService } from "../service/kv_service.ts";
import type { HttpHandler, HttpRequest, HttpResponse } from "../listener/message.ts";
import { replyEmpty, replyFailure } from "./response.ts";

/**
 * Hands each request to the handler of its path. Hono passes requests and responses on as they are, so
 * they need not be the standard ones: here alone it is told that they were.
 */
export class Router {
  readonly #service: KvService;
  // Hono's own reading of the path decodes it, and a key must be decoded once.
  readonly #app = new Hono({ getPath: (request) => (request as unknown as HttpRequest).path });

  /** @param onError Answers a request whose handler has thrown. */
  constructor(service: KvService, onError: (thrown: unknown) => HttpResponse) {
    this.#service = service;
    this.#app.notFound(() => asStandard(this.notFound()));
    this.#app.onError((thrown) => asStandard(onError(thrown)));
  }

  /** The paths that have a handler, as Hono writes them. */
  get paths(): readonly string[] {
    return this.#app.routes.map(({ path }) => path);
  }

  /** Handles all methods of a path. */
  all(path: string, handler: HttpHandler): void {
    this.#app.all(
      path,
      ({ req }: Context) => handler(req.raw as unknown as HttpRequest) as unknown as Response,
    );
  }

  /**
   * Handles the methods of a path, OPTIONS, and 405 for any other method. All its methods are one entry
   * of the router, which keeps the router fast.
   *
   * @param handlers By method in capitals. A HEAD request comes as a GET.
   */
  serve(path: string, handlers: Readonly<Record<string, HttpHandler>>): void {
    const byMethod = new Map(Object.entries(handlers));
    const methods = [...byMethod.keys(), "OPTIONS", ...(byMethod.has("GET") ? ["HEAD"] : [])];
    const allow = methods.sort().join(", ");
    this.all(path, (request) => {
      const handler = byMethod.get(request.method);
      if (handler !== undefined) return handler(request);
      if (request.method === "OPTIONS") return replyEmpty(this.#service, { allow });
      return replyFailure(this.#service, new ApiError("method_not_allowed"), { allow });
    });
  }

  /** Returns the response for a path without a route. */
  notFound(): HttpResponse {
    return replyFailure(this.#service, new ApiError("route_not_found"));
  }

  /** Handles a request. */
  readonly handle: HttpHandler = (request) => {
    if (request.failure !== null) return replyFailure(this.#service, request.failure);
    // It asks about the server as a whole (RFC 9110, section 9.3.7).
    if (request.path === "*" && request.method === "OPTIONS") return replyEmpty(this.#service, {});
    return this.#app.fetch(request as unknown as Request) as unknown as HttpResponse;
  };
}

function asStandard(response: HttpResponse): Response {
  return response as unknown as Response;
}
