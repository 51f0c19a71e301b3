// The variable that the middleware of the API sets for its handlers.

import type { Context } from "hono";
import type { Caller } from "@raftkv/core/kv";
import type { RequestTarget } from "../listener/request_target.ts";
import type { Route } from "../operations/routes.ts";
import type { ServiceCall } from "../service/calls/service_call.ts";
import type { Services, ServingNode, StoreService } from "../service/services.ts";

/** A request to the API. Its path begins where the app is mounted. */
export interface ApiRequest<Service = StoreService> extends RequestTarget, Services<Service> {
  /** The path under which the app is mounted, percent-encoded; else empty. */
  readonly base: string;
  readonly caller: Caller;
  /** Empty until `withBody` has run, and valid until the response: a handler copies what it keeps. */
  body: Uint8Array;
  /** Settles when a body that takes several slices is parsed. */
  parsing?: Promise<unknown>;
}

/** The variables of the API. It shares their names with the app that mounts it, so it takes only one. */
export interface ApiEnv<Service = StoreService> {
  readonly Bindings: {
    /** The address of the client, from `Deno.serve`. */
    readonly remoteAddr?: { readonly hostname?: string };
    /** The path under which the node itself serves the app; undefined if a Hono app has mounted it. */
    readonly raftkvBase?: string;
    /** Whether the program that passes the request on decides which web pages may send it. */
    readonly isOriginChecked?: true;
  };
  readonly Variables: { readonly raftkv: ApiRequest<Service> };
}

/** The environment in which the node itself serves the app. */
export const AT_ROOT: ApiEnv["Bindings"] = { raftkvBase: "" };

/** The part of Hono's context that handlers use. Without `set`, a store's will do where less is needed. */
export interface ApiContext<Service = StoreService>
  extends Pick<Context<ApiEnv>, "req" | "res" | "env" | "error" | "newResponse"> {
  get(key: "raftkv"): ApiRequest<Service>;
}

/** The context of a handler that needs no store. */
export type ClusterContext = ApiContext<ServingNode>;

/** Handles a request. */
export type ApiHandler<Service = StoreService> = (c: ApiContext<Service>) => Promise<Response>;

/** Responds to what a handler has thrown. */
export type ApiErrorHandler<Service = StoreService> = (
  thrown: unknown,
  c: ApiContext<Service>,
) => Response;

/** Handles a route from the table of operations. */
export type RouteHandler<Service = StoreService, Call = ServiceCall> = (
  c: ApiContext<Service>,
  route: Route<Call>,
) => Promise<Response>;
