// The routes that the table of operations declares.

import { Hono } from "hono";
import type { Monitor } from "../monitor/monitor.ts";
import type { Route } from "../operations/routes.ts";
import type { ServingNode } from "../service/services.ts";
import type { ApiEnv, ApiErrorHandler, RouteHandler } from "./context.ts";
import {
  allowOnlyMethods,
  withMonitoringAndErrorReply,
  withRequestBodyRead,
} from "./middleware.ts";

/** How `operationRoutes` finds the handler of each route, records metrics and responds to errors. */
interface OperationRoutesOptions<Service, Call> {
  readonly handlerOf: (route: Route<Call>) => RouteHandler<Service, Call>;
  readonly monitor: Monitor;
  readonly onError: ApiErrorHandler<Service>;
}

/**
 * Creates a Hono sub-app for a group of routes, such as those of one `subject` in the table of
 * operations. All methods of a path must be in the same group.
 */
export function operationRoutes<Service extends ServingNode, Call>(
  routes: readonly Route<Call>[],
  { handlerOf, monitor, onError }: OperationRoutesOptions<Service, Call>,
): Hono<ApiEnv<Service>> {
  const app = new Hono<ApiEnv<Service>>();
  // Shorter paths come first: `/v1/kv/*` also matches `/v1/kv`, and the first match responds.
  const sorted = routes.toSorted((a, b) => a.path.length - b.path.length);
  for (const [path, ofPath] of Map.groupBy(sorted, ({ path }) => path)) {
    const pattern = honoPatternOf(path);
    for (const route of ofPath) {
      const method = route.method.toUpperCase();
      const handler = handlerOf(route);
      const handle = withRequestBodyRead<Service>((c) => handler(c, route));
      app.on(
        method,
        pattern,
        withMonitoringAndErrorReply(monitor.route(method, path), { handle, onError }),
      );
    }
    app.all(pattern, allowOnlyMethods(...ofPath.map(({ method }) => method.toUpperCase())));
  }
  return app;
}

/** Converts a path from OpenAPI's notation into Hono's. A key may contain slashes. */
export function honoPatternOf(path: string): string {
  return path.replace("{key}", "*").replace("{", ":").replace("}", "");
}
