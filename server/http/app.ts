/**
 * The HTTP API of a node as a Hono app. docs/HTTP.md describes it.
 *
 * @module
 */

import { type Context, Hono } from "hono";
import { ApiError } from "@raftkv/core/api";
import { Origins } from "../config/origins.ts";
import type { Dispatcher } from "../etcd/protocol/dispatcher.ts";
import { failureResponse } from "../listener/message.ts";
import { failureOf } from "../operations/error_response.ts";
import { ROUTES } from "../operations/routes.ts";
import type { KvService } from "../service/kv_service.ts";
import type { WebSocketConnections } from "../websocket/websocket_connections.ts";
import { messageOf, newResponse } from "./adapter.ts";
import { replyProbe } from "./cluster_handlers.ts";
import { cors } from "./cors.ts";
import { type DenoKvOptions, denoKvRoutes } from "./deno_kv_routes.ts";
import { etcdRoutes } from "./etcd_routes.ts";
import { authenticate, both } from "./middleware.ts";
import { getPath } from "./mounting.ts";
import { operationRoutes } from "./operation_routes.ts";
import { pageRoutes } from "./page_routes.ts";
import { replyEmpty, replyFailure } from "./response.ts";
import { webSocketRoutes } from "./websocket_routes.ts";

/** The parts of the app besides the node. */
export interface AppOptions {
  /** Receives unexpected errors: clients learn nothing of them, the operator must. */
  readonly onInternalError: (thrown: unknown) => void;
  /** The web pages that may use the API besides the node's own; none if not given. */
  readonly origins?: Origins | undefined;
  /** The databases of Deno KV, if the app serves them. */
  readonly denoKv?: DenoKvOptions;
  /** The calls of etcd's API, if the app serves its JSON gateway. */
  readonly etcd?: Dispatcher;
  /** The receiver of WebSockets, if the app accepts them. */
  readonly sockets?: WebSocketConnections;
}

/** Creates the app of a key-value store. */
export function createApp(
  service: KvService,
  { onInternalError, origins = new Origins(), denoKv, etcd, sockets }: AppOptions,
): Hono {
  const onError = (thrown: unknown, c: Context) => {
    const failure = failureOf(thrown);
    if (failure.code === "internal") onInternalError(thrown);
    return replyFailure(c, failure);
  };
  const app = new Hono({ getPath });
  app.use(both(cors(origins), authenticate(service)));

  for (const routes of Map.groupBy(ROUTES, ({ subject }) => subject).values()) {
    app.route("/", operationRoutes(routes, { monitor: service.monitor, onError }));
  }
  if (denoKv !== undefined) app.route("/", denoKvRoutes(denoKv));
  if (etcd !== undefined) app.route("/", etcdRoutes(etcd));
  if (sockets !== undefined) app.route("/", webSocketRoutes(sockets, origins));
  app.route("/", pageRoutes());

  app.notFound((c: Context) =>
    // It asks about the server as a whole (RFC 9110, section 9.3.7).
    c.req.method === "OPTIONS" && c.req.path === "*"
      ? replyEmpty(c)
      : replyFailure(c, new ApiError("route_not_found"))
  );
  app.onError(onError);
  return app;
}

/**
 * Creates the app of a node that is still starting, or replicates another state machine. It has `/livez`.
 *
 * @param otherwise The failure for a path without a route.
 * @param options `headers` are added to that failure.
 */
export function createProbeApp(
  otherwise: "no_leader" | "route_not_found",
  { origins, headers = {} }: {
    readonly origins: Origins;
    readonly headers?: Readonly<Record<string, string>>;
  },
): Hono {
  const app = new Hono({ getPath });
  app.use(cors(origins));
  app.use((c, next) => {
    const failure = messageOf(c.req.raw)?.failure;
    if (failure) throw failure;
    return next();
  });
  app.all("/livez", (c) => replyProbe(c));
  app.notFound((c) => {
    const response = failureResponse(new ApiError(otherwise));
    return newResponse(c, { ...response, headers: { ...response.headers, ...headers } });
  });
  app.onError((error, c) => newResponse(c, failureResponse(failureOf(error))));
  return app;
}
