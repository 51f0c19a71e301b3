// The HTTP API of a node that replicates a program's own state machine instead of the key-value
// store. It has only the routes for members, status, health, metrics and backups.

import { type Context, Hono } from "hono";
import { ApiError, OPERATIONS } from "@raftkv/core/api";
import type { CustomMachineNodeGuard } from "../auth/machine_guard.ts";
import { CLUSTER_ROUTES } from "../operations/routes.ts";
import type { Services, ServingNode } from "../service/services.ts";
import { listenerRequestOf } from "./adapter.ts";
import { type AppOptions, errorHandler } from "./app.ts";
import { clusterOperationHandler, CUSTOM_CLUSTER_HANDLERS } from "./cluster_handlers.ts";
import type { ApiEnv } from "./context.ts";
import { cors } from "./cors.ts";
import { combineMiddleware, identifyCallerAndSetContext } from "./middleware.ts";
import { getPath } from "./mounting.ts";
import { operationRoutes } from "./operation_routes.ts";
import { individualCheckRoutes } from "./probes.ts";
import { replyFailure } from "./response.ts";
import type { Origins } from "../config/origins.ts";

/** Creates the app of a node without a store. */
export function createCustomStateMachineApp(
  services: Services<ServingNode & { readonly guard: CustomMachineNodeGuard }>,
  { onInternalError, origins }: Pick<AppOptions, "onInternalError"> & { readonly origins: Origins },
): Hono {
  const { guard, monitor } = services.service;
  const onError = errorHandler(onInternalError);
  const app = new Hono({ getPath });
  app.use(combineMiddleware(cors(origins), identifyCallerAndSetContext(services)));
  app.use(async (c: Context<ApiEnv<ServingNode>>, next) => {
    const { caller, path } = c.get("raftkv");
    // The token of nodes without a secret is accepted only on the members route, and only on the
    // node's own listener: another server that mounts the app may be reachable from anywhere.
    const isAsPeer = path === OPERATIONS.members.path && listenerRequestOf(c.req.raw) !== undefined;
    if (guard.hasSecretlessMemberToken(caller) && !isAsPeer) return replyFailure(c, guard.refusal);
    await next();
  });
  const routes: Hono<ApiEnv<ServingNode>> = operationRoutes(CLUSTER_ROUTES, {
    handlerOf: ({ name }) => CUSTOM_CLUSTER_HANDLERS[name] ?? clusterOperationHandler,
    monitor,
    onError,
  });
  app.route("/", routes);
  app.route("/", individualCheckRoutes());
  app.notFound((c: Context) =>
    replyFailure(c, new ApiError("route_not_found", NO_SUCH_ROUTE_MESSAGE))
  );
  app.onError((error, c: Context) => onError(error, c));
  return app;
}

const NO_SUCH_ROUTE_MESSAGE =
  "The node replicates the state machine of a program, and has no such route.";
