/**
 * The routes that the table of operations declares.
 *
 * @module
 */

import { Hono } from "hono";
import type { OperationName } from "@raftkv/core/api";
import type { Monitor } from "../monitor/monitor.ts";
import type { Route } from "../operations/routes.ts";
import * as cluster from "./cluster_handlers.ts";
import type { ApiEnv, ApiErrorHandler, RouteHandler } from "./context.ts";
import { keyHandler, operationHandler, rangeHandler } from "./store_handlers.ts";
import { allow, measured, withBody } from "./middleware.ts";
import { watchHandler } from "./watch_stream.ts";

/** The operations whose responses are more than JSON. */
const HANDLERS: Partial<Record<OperationName, RouteHandler>> = {
  get: keyHandler,
  range: rangeHandler,
  watch: watchHandler,
  snapshot: cluster.backupHandler,
  health: cluster.healthHandler,
  livez: cluster.livezHandler,
  readyz: cluster.readyzHandler,
  metrics: cluster.metricsHandler,
  auditLog: cluster.auditHandler,
};

/** Creates the sub-app of one subject. All methods of a path belong to the same subject. */
export function operationRoutes(
  routes: readonly Route[],
  { monitor, onError }: { readonly monitor: Monitor; readonly onError: ApiErrorHandler },
): Hono<ApiEnv> {
  const app = new Hono<ApiEnv>();
  // `/v1/kv/*` also matches `/v1/kv`, and the first match responds.
  const sorted = routes.toSorted((a, b) => a.path.length - b.path.length);
  for (const [path, ofPath] of Map.groupBy(sorted, ({ path }) => path)) {
    const pattern = patternOf(path);
    for (const route of ofPath) {
      const method = route.method.toUpperCase();
      const handler = HANDLERS[route.name] ?? operationHandler;
      const handle = withBody((c) => handler(c, route));
      app.on(method, pattern, measured(monitor.route(method, path), { handle, onError }));
    }
    app.all(pattern, allow(...ofPath.map(({ method }) => method.toUpperCase())));
  }
  return app;
}

/** Converts a path from OpenAPI's notation into Hono's. A key may contain slashes. */
export function patternOf(path: string): string {
  return path.replace("{key}", "*").replace("{", ":").replace("}", "");
}
