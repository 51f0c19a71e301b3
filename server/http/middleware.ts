// The middleware of the API, in the order in which a request passes through it. A middleware with
// nothing left to do returns `next()` without awaiting it, since every `await` slows every request.

import type { Context, Handler, MiddlewareHandler, Next } from "hono";
import { ApiError } from "@raftkv/core/api";
import { ByteWriter } from "@raftkv/core/codec";
import { decodeStoreMediaRange, isOtherStore } from "@raftkv/core/identity";
import type { Caller } from "@raftkv/core/kv";
import { parseBearerToken, requestIdIfSafeToLog } from "../auth/tokens.ts";
import { bodyBytesMaxOf, type Client } from "../listener/message.ts";
import { ambiguousPathFailure } from "../listener/request_target.ts";
import type { RouteMonitor } from "../monitor/route_monitor.ts";
import { requireToken } from "../service/calls/service_call.ts";
import {
  BUDGET_WAIT_MS_MAX,
  READ_BEFORE_RESERVING_BYTES_MAX,
  type Reservation,
  SMALL_REQUEST_BYTES,
} from "../flow/mod.ts";
import type { Services, ServingNode } from "../service/services.ts";
import { listenerRequestOf, rawPathAndQueryOf } from "./adapter.ts";
import type { ApiEnv, ApiErrorHandler, ApiHandler, StorelessApiContext } from "./context.ts";
import { mountPathOf } from "./mounting.ts";
import { replyEmpty, replyFailure } from "./response.ts";
import { bytesOfUsedBody } from "./used_body.ts";

/** Middleware that responds by setting `c.res`. */
type InnerMiddleware = (c: Context<ApiEnv<ServingNode>>, next: Next) => Promise<void>;

/** Joins two middleware as Hono's `every` does, but without a promise for each. */
export function combineMiddleware(
  outer: MiddlewareHandler,
  inner: InnerMiddleware,
): MiddlewareHandler<ApiEnv<ServingNode>> {
  return (c, next) => outer(c, () => inner(c, next));
}

/**
 * Hooks for the paths of another protocol, such as etcd's gateway, which identify callers and
 * report errors differently from the native API.
 */
export interface OtherProtocolHooks {
  /** Returns the caller of a request to one of these paths; null for any other path. */
  readonly callerAt: (path: string, request: Request, client: Client) => Caller | null;
  /**
   * Creates the error response for a request that the middleware refuses, such as one that the
   * listener could not read.
   */
  readonly refuse: (c: StorelessApiContext, failure: ApiError) => Response;
}

const NATIVE_ONLY_PROTOCOL_HOOKS: OtherProtocolHooks = {
  callerAt: () => null,
  refuse: replyFailure,
};

/**
 * Identifies the caller by its bearer token or certificate, counts the request, and refuses it if
 * it is malformed or meant for another store. It does not check permissions: they depend on the
 * keys in a request, so `authorizeAndAwaitCall` checks them, for WebSockets too.
 */
export function identifyCallerAndSetContext(
  { service, admin, reports }: Services<ServingNode>,
  { callerAt, refuse }: OtherProtocolHooks = NATIVE_ONLY_PROTOCOL_HOOKS,
): InnerMiddleware {
  return (c, next) => {
    const { raw } = c.req;
    const message = listenerRequestOf(raw);
    const target = rawPathAndQueryOf(raw);
    const base = mountPathOf(c, target.path);
    const path = target.path.slice(base.length);
    const { query } = target;
    const client = message ?? { headers: raw.headers, address: c.env?.remoteAddr?.hostname ?? "" };
    const caller = callerAt(path, raw, client) ?? callerOf(service, client);
    service.monitor.clients.onRequest(caller, message?.source);
    c.set("raftkv", { service, admin, reports, caller, base, path, query, body: NO_BYTES });
    const failure = (message === undefined ? ambiguousPathFailure(path) : message.failure) ??
      wrongStoreFailure(service, (message ?? raw).headers.get("accept") ?? "");
    if (failure === null) return next();
    c.res = refuse(c, failure);
    return Promise.resolve();
  };
}

/**
 * Returns a failure if the `Accept` header names another store than this node's, and else null. The
 * code is `no_leader`, since this node cannot reach that store's leader.
 */
function wrongStoreFailure({ clusterId, storeId }: ServingNode, accept: string): ApiError | null {
  if (!isOtherStore({ clusterId, storeId }, decodeStoreMediaRange(accept))) return null;
  return new ApiError(
    "no_leader",
    "This node belongs to a different store than the one named in the Accept header.",
  );
}

/**
 * Identifies the caller of a request: its credential (from the bearer token or the certificate),
 * its address and its request id.
 */
export function callerOf(
  { guard }: ServingNode,
  { headers, address = "", commonName }: {
    readonly headers: Headers | ReadonlyMap<string, string>;
    readonly address?: string | undefined;
    readonly commonName?: string | null;
  },
): Caller {
  return {
    credential: guard.credentialOf(
      parseBearerToken(headers.get("authorization") ?? undefined),
      commonName,
    ),
    address,
    requestId: requestIdIfSafeToLog(headers.get("x-request-id") ?? headers.get("idempotency-key")),
  };
}

/**
 * Wraps a handler so that the requests of its route are counted, timed, logged and traced. A
 * wrapper costs less than another middleware.
 */
export function withMonitoringAndErrorReply<Service extends ServingNode>(
  route: RouteMonitor,
  { handle, onError }: {
    readonly handle: ApiHandler<Service>;
    readonly onError: ApiErrorHandler<Service>;
  },
): ApiHandler<Service> {
  return async (c) => {
    const { caller } = c.get("raftkv");
    const observation = route.begin(caller, c.req.raw);
    let response: Response;
    try {
      response = await handle(c);
    } catch (thrown) {
      if (thrown instanceof Error) c.error = thrown;
      response = onError(thrown, c);
    }
    const { status, headers } = response;
    if (caller.requestId !== "") headers.set("x-request-id", caller.requestId);
    route.end(observation, status, headers.get("raftkv-revision") ?? 0);
    return response;
  };
}

/**
 * Wraps a handler so that the request body is read before it runs. A large body needs a valid
 * token, counts against the node's memory budget, and is handled in a time slice of the scheduler.
 */
export function withRequestBodyRead<Service extends ServingNode>(
  handler: ApiHandler<Service>,
): ApiHandler<Service> {
  return (c) => {
    const request = c.get("raftkv");
    const { body, decoding } = listenerRequestOf(c.req.raw) ?? {};
    if (body === undefined) return readBodyThenHandle(c, () => handler(c));
    request.body = body;
    if (body.length <= SMALL_REQUEST_BYTES && decoding?.free !== 0) return handler(c);
    return handleInConnectionOrder(c, () => handler(c));
  };
}

/**
 * Handles a request once the earlier writes of its connection have been parsed, and makes later
 * writes wait until this one is parsed.
 */
async function handleInConnectionOrder(
  c: StorelessApiContext,
  handle: () => Promise<Response>,
): Promise<Response> {
  const request = c.get("raftkv");
  const { service, caller, body } = request;
  const parsed = Promise.withResolvers<unknown>();
  const ticket = listenerRequestOf(c.req.raw)?.decoding?.reserve();
  void Promise.allSettled([parsed.promise]).then(ticket?.end);
  const isLarge = body.length > SMALL_REQUEST_BYTES;
  try {
    return await service.budget.hold(isLarge ? body.length : 0, async () => {
      if (isLarge) await requireToken(service, caller);
      await ticket?.ready;
      if (isLarge) await service.host.scheduler.pause();
      const responding = handle();
      parsed.resolve(request.parsing);
      return responding;
    });
  } finally {
    parsed.resolve(null);
  }
}

/**
 * Reads the body of a request that came through another server, and then calls `handle`. The token is
 * checked as soon as the body turns out to be large. A still larger body waits for a reservation before
 * it takes memory from the budget, so that a burst does not fill the budget with incomplete bodies.
 */
async function readBodyThenHandle(
  c: StorelessApiContext,
  handle: () => Promise<Response>,
): Promise<Response> {
  const request = c.get("raftkv");
  const { budget, host: { clock, scheduler } } = request.service;
  const body = new ByteWriter();
  let heldBytes = 0;
  const holdBody = async () => {
    await budget.acquire(body.sizeBytes - heldBytes);
    heldBytes = body.sizeBytes;
  };
  let reservation: Reservation | null = null;
  try {
    for await (const chunk of requestBodyChunks(c)) {
      const wasSmall = body.sizeBytes <= SMALL_REQUEST_BYTES;
      if (body.sizeBytes + chunk.length > bodyBytesMaxOf(request.path)) {
        throw new ApiError("body_too_large");
      }
      body.raw(chunk);
      if (wasSmall && body.sizeBytes > SMALL_REQUEST_BYTES) {
        await requireToken(request.service, request.caller);
      }
      if (body.sizeBytes <= READ_BEFORE_RESERVING_BYTES_MAX) continue;
      if (reservation === null) {
        reservation = budget.reserve();
        const timer = clock.setTimer(BUDGET_WAIT_MS_MAX, reservation.end);
        await reservation.ready;
        timer.cancel();
      }
      await holdBody();
    }
    reservation?.end();
    if (body.sizeBytes > SMALL_REQUEST_BYTES) {
      await holdBody();
      await scheduler.pause();
    }
    request.body = body.finish();
    return await handle();
  } finally {
    reservation?.end();
    budget.release(heldBytes);
  }
}

async function* requestBodyChunks(c: StorelessApiContext): AsyncGenerator<Uint8Array> {
  const { req } = c;
  if (Number(req.header("content-length")) > bodyBytesMaxOf(c.get("raftkv").path)) {
    req.raw.body?.cancel().catch(() => {});
    throw new ApiError("body_too_large");
  }
  if (req.raw.bodyUsed) return yield await bytesOfUsedBody(req);
  try {
    yield* req.raw.body ?? [];
  } catch {
    throw new ApiError("invalid_body", "The body ended early.");
  }
}

/**
 * Returns the fallback handler of a path that supports `methods`. It lists them in the `Allow`
 * header: with a 204 for OPTIONS, and with a 405 for any other method.
 */
export function allowOnlyMethods(...methods: readonly string[]): Handler<ApiEnv<ServingNode>> {
  const all = [...methods, "OPTIONS", ...(methods.includes("GET") ? ["HEAD"] : [])];
  const headers = { allow: all.sort().join(", ") };
  return (c) =>
    c.req.method === "OPTIONS"
      ? replyEmpty(c, { headers })
      : replyFailure(c, new ApiError("method_not_allowed"), headers);
}

const NO_BYTES = new Uint8Array();
