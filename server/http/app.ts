/**
 * The HTTP interface of a node as a function from requests to responses. docs/HTTP.md describes it.
 *
 * @module
 */

import { failureOf } from "../operations/error_response.ts";
import type { KvService } from "../service/kv_service.ts";
import type { Operation } from "../operations/operation.ts";
import { serveOpenApi } from "./reference_routes.ts";
import { servePage } from "./page_routes.ts";
import { type CallerHandler, callerOf, httpHandler, type PathFields } from "./handler.ts";
import type { HttpHandler, HttpRequest, HttpResponse } from "../listener/message.ts";
import { replyFailure } from "./response.ts";
import { keyFields, leaseFields, nameFields } from "../listener/request_target.ts";
import { Router } from "./router.ts";
import { ROUTES } from "./routes.ts";
import type { RouteMonitor } from "../monitor/route_monitor.ts";
import { authenticationOf, execute } from "../operations/service_call.ts";
import { scheduler } from "../scheduler.ts";
import { SMALL_REQUEST_BYTES } from "../service/byte_budget.ts";

/** Settings of the app besides the node. */
export interface AppOptions {
  /** Receives unexpected errors: clients learn nothing of them, the operator must. */
  readonly onInternalError: (thrown: unknown) => void;
}

/** Creates the app that serves a node. It holds no state of its own. */
export function createRouter(service: KvService, options: AppOptions): Router {
  const onError = (thrown: unknown) => {
    const failure = failureOf(thrown);
    if (failure.code === "internal") options.onInternalError(thrown);
    return replyFailure(service, failure);
  };
  const router = new Router(service, onError);
  serveRoutes(router, service, onError);
  serveOpenApi(router, service);
  servePage(router, service);
  return router;
}

function serveRoutes(router: Router, service: KvService, onError: OnError): void {
  const byPath = Map.groupBy(ROUTES, ({ path }) => path);
  // `/v1/kv/*` also matches `/v1/kv`, and the router takes the first match.
  const paths = [...byPath.keys()].sort((a, b) => a.length - b.length);
  for (const path of paths) {
    const fields = PATH_FIELDS[/\{(\w+)\}/.exec(path)?.[1] ?? ""];
    const handlers = byPath.get(path)!.map(({ method, schema, handler }) => {
      const name = method.toUpperCase();
      const handle = handler?.(service, schema, fields) ??
        httpHandler(service, schema as Operation, fields);
      return [
        name,
        observed(handle, { service, onError, route: service.monitor.route(name, path) }),
      ];
    });
    const pattern = path.replace("{key}", "*").replace(/\{\w+\}/, ":id");
    router.serve(pattern, Object.fromEntries(handlers));
  }
}

const PATH_FIELDS: Readonly<Record<string, PathFields>> = {
  key: keyFields,
  lease: leaseFields,
  name: nameFields,
};

type OnError = (thrown: unknown, request: HttpRequest) => HttpResponse;

/**
 * Identifies the caller of each request, and reports the request to the monitor. The handler gets a large
 * body only from an authenticated caller, and in a slice of the scheduler.
 */
export function observed(
  handle: CallerHandler,
  { service, route, onError }: {
    readonly service: KvService;
    readonly route: RouteMonitor;
    readonly onError: OnError;
  },
): HttpHandler {
  const handleLarge: CallerHandler = (request, caller) =>
    service.budget.hold(request.body.length, async () => {
      const authentication = authenticationOf(service, caller);
      if (authentication !== null) await execute(service, authentication, caller);
      await scheduler.pause();
      return handle(request, caller);
    });
  return async (request) => {
    const caller = callerOf(service, request);
    const observation = route.begin(caller, request);
    let response: HttpResponse;
    try {
      response = await (request.body.length > SMALL_REQUEST_BYTES ? handleLarge : handle)(
        request,
        caller,
      );
    } catch (thrown) {
      response = onError(thrown, request);
    }
    if (caller.requestId !== "") response.headers["x-request-id"] = caller.requestId;
    route.end(observation, response.status, response.headers["raftkv-revision"]);
    return response;
  };
}
