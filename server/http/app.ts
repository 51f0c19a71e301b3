// The HTTP API of a node as a Hono app. docs/http.md describes it.

import { type Context, Hono } from "hono";
import { ApiError, FAILURES, type OperationName } from "@raftkv/core/api";
import { Origins } from "../config/origins.ts";
import type { Dispatcher } from "../etcd/protocol/dispatcher.ts";
import type { Databases } from "../kv_connect/databases.ts";
import { failureResponse } from "../listener/message.ts";
import { apiErrorOf } from "../service/calls/error_response.ts";
import { type Route, ROUTES } from "../operations/routes.ts";
import type { Services, ServingNode } from "../service/services.ts";
import type { WebSocketConnections } from "../websocket/websocket_connections.ts";
import { listenerRequestOf, newLazyOrStandardResponse } from "./adapter.ts";
import { auditHandler, CUSTOM_CLUSTER_HANDLERS } from "./cluster_handlers.ts";
import type { ApiErrorHandler, RouteHandler } from "./context.ts";
import { cors } from "./cors.ts";
import { denoKvRoutes } from "./deno_kv_routes.ts";
import { etcdRoutes, gatewayProtocolHooks } from "./etcd_routes.ts";
import { combineMiddleware, identifyCallerAndSetContext } from "./middleware.ts";
import { getPath } from "./mounting.ts";
import { operationRoutes } from "./operation_routes.ts";
import { pageRoutes } from "./page_routes.ts";
import { individualCheckRoutes, replyProbe } from "./probes.ts";
import { replyEmpty, replyFailure } from "./response.ts";
import { getKeyHandler, operationHandler, rangeHandler } from "./store_handlers.ts";
import { withTimeoutUnitHint } from "./timeout_hint.ts";
import { watchHandler } from "./watch_stream.ts";
import { webSocketRoutes } from "./websocket_routes.ts";

/** The options and optional interfaces of the HTTP app. */
export interface AppOptions {
  /**
   * Receives unexpected errors. Clients get no details of them, so they must be reported to the
   * operator.
   */
  readonly onInternalError: (thrown: unknown) => void;
  /**
   * The origins of the web pages that may use the API, besides the node's own pages; none by default.
   */
  readonly origins?: Origins | undefined;
  /** The databases of Deno KV, if the app serves them. */
  readonly denoKv?: Databases;
  /** Dispatches the calls of etcd's API, if the app serves etcd's JSON gateway. */
  readonly etcd?: Dispatcher;
  /** Takes over accepted WebSockets, if the app accepts any. */
  readonly sockets?: WebSocketConnections;
}

/** The operations that need a handler of their own, because their response is not just a JSON body. */
const CUSTOM_HANDLERS: Partial<Record<OperationName, RouteHandler>> = {
  ...CUSTOM_CLUSTER_HANDLERS,
  get: getKeyHandler,
  range: rangeHandler,
  watch: watchHandler,
  auditLog: auditHandler,
};

const ROOT_NOT_FOUND_MESSAGE =
  `${FAILURES.route_not_found.meaning} Keys are at /v1/kv/KEY, and /reference ` +
  "lists all routes. A browser gets the dashboard here.";

/** Creates the app of a key-value store. */
export function createApp(
  services: Services,
  { onInternalError, origins = new Origins(), denoKv, etcd, sockets }: AppOptions,
): Hono {
  const { monitor } = services.service;
  const onError = errorHandler(onInternalError);
  const handlerOf = ({ name }: Route) => CUSTOM_HANDLERS[name] ?? operationHandler;
  const app = new Hono({ getPath });
  app.use(
    combineMiddleware(
      cors(origins),
      identifyCallerAndSetContext(services, etcd && gatewayProtocolHooks(etcd)),
    ),
  );

  for (const routes of Map.groupBy(ROUTES, ({ subject }) => subject).values()) {
    app.route("/", operationRoutes(routes, { handlerOf, monitor, onError }));
  }
  app.route("/", individualCheckRoutes());
  if (denoKv !== undefined) app.route("/", denoKvRoutes(denoKv));
  if (etcd !== undefined) app.route("/", etcdRoutes(etcd));
  if (sockets !== undefined) app.route("/", webSocketRoutes(sockets, origins));
  app.route("/", pageRoutes());

  app.notFound((c: Context) =>
    // `OPTIONS *` asks about the server as a whole (RFC 9110, section 9.3.7).
    c.req.method === "OPTIONS" && c.req.path === "*" ? replyEmpty(c) : replyFailure(
      c,
      new ApiError("route_not_found", c.req.path === "/" ? ROOT_NOT_FOUND_MESSAGE : undefined),
    )
  );
  app.onError((error, c: Context) => onError(error, c));
  return app;
}

/** Returns a handler that turns an error into its response, and reports an unexpected one. */
export function errorHandler(
  onInternalError: AppOptions["onInternalError"],
): ApiErrorHandler<ServingNode> {
  return (thrown, c) => {
    const failure = apiErrorOf(thrown);
    if (failure.code === "internal") onInternalError(thrown);
    return replyFailure(c, withTimeoutUnitHint(c, failure));
  };
}

/**
 * Creates the app of a node that is still starting. It serves `/livez` and its one check, and fails
 * every other path with `no_leader`.
 *
 * @param options `headers` are added to the `no_leader` response.
 */
export function createStartupApp(
  { origins, headers }: {
    readonly origins: Origins;
    readonly headers?: () => Readonly<Record<string, string>>;
  },
): Hono {
  const app = new Hono({ getPath });
  app.use(cors(origins));
  app.use((c, next) => {
    const failure = listenerRequestOf(c.req.raw)?.failure;
    if (failure) throw failure;
    return next();
  });
  for (const path of ["/livez", "/livez/serializable_read"]) app.all(path, (c) => replyProbe(c));
  app.notFound((c) => {
    const response = failureResponse(new ApiError("no_leader"));
    return newLazyOrStandardResponse(c, {
      ...response,
      headers: { ...response.headers, ...headers?.() },
    });
  });
  app.onError((error, c) => newLazyOrStandardResponse(c, failureResponse(apiErrorOf(error))));
  return app;
}
