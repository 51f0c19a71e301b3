// Serves the app of a node under a path of another server: in a Hono app, or as a plain handler.
//
// Hono's `mount` passes on a copy of each request without the prefix. The dashboard and
// `Deno.openKv` then need a final slash in their URL, and clients fall back from WebSockets to
// HTTP. `route` has neither drawback.

import type { Hono, HonoRequest } from "hono";
import type { RouterRoute } from "hono/types";
import { splitRoutingPath } from "hono/utils/url";
import { ApiError } from "@raftkv/core/api";
import { failureResponse } from "../listener/message.ts";
import { rawPathAndQueryOf } from "./adapter.ts";
import type { ApiEnv, StorelessApiContext } from "./context.ts";

/**
 * Returns a handler that serves an app under a path, and responds with a 404 outside of it. The app
 * must route by {@linkcode getPath}.
 *
 * @throws {TypeError} if `basePath` is no absolute path
 */
export function fetchHandler(
  app: Hono,
  basePath: string,
): (request: Request, info?: { readonly remoteAddr?: object }) => Promise<Response> {
  const raftkvBase = parseBasePath(basePath);
  return async (request, info) => {
    if (`${rawPathAndQueryOf(request).path}/`.startsWith(`${raftkvBase}/`)) {
      // The app gets the request itself: Deno cannot upgrade a copy to a WebSocket.
      return await app.fetch(request, { raftkvBase, remoteAddr: info?.remoteAddr });
    }
    const { body, status, headers } = failureResponse(new ApiError("route_not_found"));
    return new Response(body as string, { status, headers });
  };
}

/**
 * Validates a base path, and returns it as a client sends it: percent-encoded, and without a final
 * slash.
 */
function parseBasePath(path: string): string {
  if (!/^$|^\/[^?#]*$/.test(path)) {
    throw new TypeError(
      `Cannot create a handler: basePath must begin with "/" and have no "?" or "#": "${path}"`,
    );
  }
  return new URL(`http://localhost${path}`).pathname.replace(/\/$/, "");
}

/**
 * Returns the path by which an app routes a request. It replaces Hono's function, which would build the
 * URL of a lazy request and decode it.
 */
export function getPath(request: Request, options?: { readonly env?: unknown }): string {
  const env = options?.env as ApiEnv["Bindings"] | undefined;
  return rawPathAndQueryOf(request).path.slice(env?.raftkvBase?.length) || "/";
}

/**
 * Returns the prefix of `path` under which the app is mounted. Only middleware with the route `/*`
 * may call it.
 */
export function mountPathOf(c: StorelessApiContext, path: string): string {
  return c.env?.raftkvBase ??
    path.split("/", splitRoutingPath(matchedRoutePattern(c.req)).length).join("/");
}

/**
 * The shape of Hono's internal match result: the handlers that match a request, each with its route.
 */
type HonoMatchResult = readonly [readonly (readonly [readonly [unknown, RouterRoute]])[]];

/**
 * Returns the route pattern of the running handler, as the outermost app sees it. That app may come
 * from any copy of Hono 4 or 5, so this cannot use `routePath` of `hono/route`, which reads a
 * symbol that differs from copy to copy.
 */
function matchedRoutePattern(request: HonoRequest): string {
  if ("routePath" in request) return String(request.routePath);
  for (const symbol of Object.getOwnPropertySymbols(Object.getPrototypeOf(request))) {
    const matched: HonoMatchResult | undefined = Reflect.get(request, symbol);
    const path = matched?.[0]?.[request.routeIndex]?.[0]?.[1]?.path;
    if (path !== undefined) return path;
  }
  throw new Error("Cannot find the app's path in this version of Hono: Use node.handler()");
}
