/**
 * The variable that the middleware of the API sets for its handlers.
 *
 * @module
 */

import type { Context } from "hono";
import type { Caller } from "@raftkv/core/kv";
import type { RequestTarget } from "../listener/request_target.ts";
import type { Route } from "../operations/routes.ts";
import type { KvService } from "../service/kv_service.ts";

/** A request to the API. Its path begins where the app is mounted. */
export interface ApiRequest extends RequestTarget {
  /** The path under which the app is mounted, percent-encoded; else empty. */
  readonly base: string;
  readonly service: KvService;
  readonly caller: Caller;
  /** Empty until `withBody` has run, and valid until the response: a handler copies what it keeps. */
  body: Uint8Array;
}

/** The variables of the API. It shares their names with the app that mounts it, so it takes only one. */
export interface ApiEnv {
  readonly Bindings: {
    /** The address of the client, from `Deno.serve`. */
    readonly remoteAddr?: { readonly hostname?: string };
    /** The path under which the node itself serves the app; undefined if a Hono app has mounted it. */
    readonly raftkvBase?: string;
    /** Whether the program that passes the request on decides which web pages may send it. */
    readonly isOriginChecked?: true;
  };
  readonly Variables: { readonly raftkv: ApiRequest };
}

/** The environment in which the node itself serves the app. */
export const AT_ROOT: ApiEnv["Bindings"] = { raftkvBase: "" };

/** The context of a handler. */
export type ApiContext = Context<ApiEnv>;

/** Handles a request. */
export type ApiHandler = (c: ApiContext) => Promise<Response>;

/** Responds to what a handler has thrown. */
export type ApiErrorHandler = (thrown: unknown, c: ApiContext) => Response;

/** Handles a route from the table of operations. */
export type RouteHandler = (c: ApiContext, route: Route) => Promise<Response>;
