// Types for the Hono context variable `raftkv`, which the API's middleware sets for its handlers.

import type { Context } from "hono";
import type { Caller } from "@raftkv/core/kv";
import type { RequestTarget } from "../listener/request_target.ts";
import type { Route } from "../operations/routes.ts";
import type { ServiceCall } from "../service/calls/service_call.ts";
import type { Services, ServingNode, StoreService } from "../service/services.ts";

/** The state of one request to the API. `path` is relative to where the app is mounted. */
interface ApiRequestState<Service = StoreService> extends RequestTarget, Services<Service> {
  /** The path under which the app is mounted, percent-encoded; empty if it is served at the root. */
  readonly base: string;
  readonly caller: Caller;
  /**
   * The request body. It is empty until `withRequestBodyRead` has run, and valid only until the
   * response is sent, so a handler must copy the bytes that it keeps.
   */
  body: Uint8Array;
  /** Settles when the body has been parsed. Handlers set it if parsing goes on asynchronously. */
  parsing?: Promise<unknown>;
}

/**
 * The Hono environment of the API. Context variables are shared with the app that mounts this one,
 * so the API uses a single variable, `raftkv`.
 */
export interface ApiEnv<Service = StoreService> {
  readonly Bindings: {
    /** The address of the client, from `Deno.serve`. */
    readonly remoteAddr?: { readonly hostname?: string };
    /** The path under which the node itself serves the app; undefined if a Hono app has mounted it. */
    readonly raftkvBase?: string;
    /**
     * Set for a request from `RunningNode.fetch`, whose caller decides which web pages may send it.
     * The CORS middleware then does nothing, and the request does not count as mounted.
     */
    readonly isOriginChecked?: true;
  };
  readonly Variables: { readonly raftkv: ApiRequestState<Service> };
}

/** The Hono bindings for a node that serves the app itself, at the root path. */
export const ROOT_PATH_BINDINGS: ApiEnv["Bindings"] = { raftkvBase: "" };

/**
 * The part of Hono's context that handlers use. It omits `set`, so that the context of a node with
 * a store can be passed to functions that need only a `ServingNode`.
 */
export interface ApiContext<Service = StoreService>
  extends Pick<Context<ApiEnv>, "req" | "res" | "env" | "error" | "newResponse"> {
  get(key: "raftkv"): ApiRequestState<Service>;
}

/** The context of a handler that needs no store. */
export type StorelessApiContext = ApiContext<ServingNode>;

export type ApiHandler<Service = StoreService> = (c: ApiContext<Service>) => Promise<Response>;

/** Turns an error that a handler has thrown into a response. */
export type ApiErrorHandler<Service = StoreService> = (
  thrown: unknown,
  c: ApiContext<Service>,
) => Response;

/** Handles a route from the table of operations. */
export type RouteHandler<Service = StoreService, Call = ServiceCall> = (
  c: ApiContext<Service>,
  route: Route<Call>,
) => Promise<Response>;
