// The routes of KV Connect, the protocol of `Deno.openKv(url)`. docs/guides/deno-kv.md describes them.

import { Hono } from "hono";
import { ApiError, OPERATIONS } from "@raftkv/core/api";
import {
  ATOMIC_WRITE_OUTPUT,
  lateFailureOf,
  SNAPSHOT_READ_OUTPUT,
  WATCH,
} from "@raftkv/core/kv-connect";
import type * as z from "zod";
import { apiErrorOf } from "../service/calls/error_response.ts";
import { failureResponse } from "../listener/message.ts";
import { durationUpToMinuteSchema } from "../operations/fields.ts";
import { idempotencyKey } from "../operations/idempotency_key.ts";
import type { AtomicWrites } from "../kv_connect/atomic_writes.ts";
import type { DatabaseCall, DatabaseServingNode } from "../kv_connect/call.ts";
import type { Databases } from "../kv_connect/databases.ts";
import { serveMetadataExchange } from "../kv_connect/metadata.ts";
import {
  type DeferredLargeResponse,
  type RequestedRange,
  snapshotRead,
} from "../kv_connect/snapshot_read.ts";
import { openWatch, watchBodyOf } from "../kv_connect/watches.ts";
import {
  decodeReadToStoreRanges,
  decodeWriteToStoreCommand,
  parseMessage,
  READ_TIMEOUT_MS_DEFAULT,
  WRITE_TIMEOUT_MS_DEFAULT,
} from "../kv_connect/requests.ts";
import { runSteps } from "../steps.ts";
import { parseBearerToken } from "../auth/tokens.ts";
import { listenerRequestOf } from "./adapter.ts";
import type { ApiContext, ApiEnv, ApiErrorHandler, ApiHandler } from "./context.ts";
import { hostOf } from "./cors.ts";
import {
  allowOnlyMethods,
  withMonitoringAndErrorReply,
  withRequestBodyRead,
} from "./middleware.ts";
import { honoPatternOf } from "./operation_routes.ts";
import { parseQuery } from "./query.ts";
import { prefersMediaType, replyBytes, replyFailure } from "./response.ts";
import {
  memoryRequestForWholeBody,
  openChunkedBody,
  replyHoldingMemoryWindow,
  rethrowTimeoutAsOverloaded,
} from "./large_response.ts";
import { RESPONSE_MEMORY_WINDOW_BYTES } from "../flow/mod.ts";

/** Creates the Hono sub-app with the KV Connect routes of the Deno KV databases. */
export function denoKvRoutes(databases: Databases): Hono<ApiEnv> {
  const { node, writes } = databases;
  const app = new Hono<ApiEnv>();
  const callOf = databaseCallParser(databases);
  const onError: ApiErrorHandler = (thrown, c) => replyError(c, thrown, node);
  const measure = (path: string, handler: ApiHandler) =>
    withMonitoringAndErrorReply(node.service.monitor.route("POST", path), {
      handle: withRequestBodyRead(handler),
      onError,
    });
  const post = (path: string, handler: ApiHandler) =>
    app.post(honoPatternOf(path), measure(path, handler)).all(allowOnlyMethods("POST"));

  const open: ApiHandler = async (c) => await exchangeMetadata(c, callOf(c));
  post(OPERATIONS.kvConnect.path, open);
  post(`${OPERATIONS.kvConnect.path}/`, open);
  post(OPERATIONS.snapshotRead.path, (c) => serveSnapshotRead(c, callOf(c)));
  post(OPERATIONS.atomicWrite.path, (c) => serveAtomicWrite(c, callOf(c), writes));
  post(OPERATIONS.dryRun.path, async (c) => {
    const call = callOf(c);
    const command = await runSteps(
      decodeWriteToStoreCommand(call.database, c.get("raftkv").body),
      call.node.service.host,
    );
    await writes.dryRun(call, command);
    return replyBytes(c, "", PROTOBUF_REPLY_OPTIONS);
  });
  post(OPERATIONS.watchKeys.path, async (c) => {
    const call = callOf(c);
    const watch = await runSteps(parseMessage(WATCH, c.get("raftkv").body), call.node.service.host);
    return replyBytes(c, watchBodyOf(await openWatch(call, watch)), { isEndless: true });
  });

  // A POST to the app's root URL opens the database `default`. The pattern is `/*` because, with
  // the app mounted under `/store`, the route `/` would not match `/store/`.
  app.post("/*", (c, next) => {
    // Clients of Deno KV always send a token.
    if (c.get("raftkv").path.length > 1 || c.req.header("authorization") === undefined) {
      return next();
    }
    return measure(OPERATIONS.kvConnect.path, open)(c);
  });

  return app;
}

/**
 * Returns a function that builds the `DatabaseCall` of a request: it reads the database and the
 * timeout, and checks the protocol's headers.
 */
function databaseCallParser({ node, databaseOf }: Databases): (c: ApiContext) => DatabaseCall {
  return (c) => {
    const { path, query, caller } = c.get("raftkv");
    const database = databaseOf(path.split("/")[2] ?? "default");
    const version = c.req.header("x-denokv-version") ?? "3";
    if (version !== "2" && version !== "3") {
      throw invalidArgumentError("The x-denokv-version header must be 2 or 3");
    }
    const id = c.req.header("x-denokv-database-id") ?? c.req.header("x-transaction-domain-id");
    if (id !== undefined && id !== database.id) {
      throw invalidArgumentError(
        "This is not the database that the client has opened: open it again",
      );
    }
    let timeoutMs = isAtomicWriteRequest(c) ? WRITE_TIMEOUT_MS_DEFAULT : READ_TIMEOUT_MS_DEFAULT;
    parseQuery(
      query,
      KNOWN_QUERY_PARAMETERS,
      (_, value) => timeoutMs = parsedOrThrow("timeout", durationUpToMinuteSchema.safeParse(value)),
    );
    // Deno's `fetch` sends the same `User-Agent` as `Deno.openKv`, but also sends `Accept-Language`.
    const isDenoClient = c.req.header("user-agent")?.startsWith("Deno/") === true &&
      c.req.header("accept-language") === undefined;
    const connection = listenerRequestOf(c.req.raw)?.source;
    return { node, database, caller, connection, timeoutMs, isDenoClient };
  };
}

async function exchangeMetadata(c: ApiContext, call: DatabaseCall): Promise<Response> {
  const { base, path, body } = c.get("raftkv");
  const isSecure = c.req.url.startsWith("https:") || c.req.header("x-forwarded-proto") === "https";
  const endpoint = `/deno/${call.database.name}`;
  const prefix = /^(?:\/[\w.~%-]+)+(?=\/?$)/.exec(c.req.header("x-forwarded-prefix") ?? "")?.[0] ??
    "";
  const known = prefix + base;
  // A proxy or `app.mount` may hide its path from the app, so only a relative URL leads back there.
  const root = prefix !== "" || path === ""
    ? known
    : `.${"/..".repeat(path.split("/").length - 2)}`;
  const metadata = await serveMetadataExchange(call, {
    body,
    token: parseBearerToken(c.req.header("authorization")),
    absoluteUrl: `${isSecure ? "https" : "http"}://${hostOf(c)}${known}${endpoint}`,
    relativeUrl: root + endpoint,
  });
  return replyBytes(c, metadata, { type: "application/json" });
}

async function serveSnapshotRead(c: ApiContext, call: DatabaseCall): Promise<Response> {
  const wanted = await runSteps(
    decodeReadToStoreRanges(call.database, c.get("raftkv").body),
    call.node.service.host,
  );
  const read = await snapshotRead(call, wanted);
  if (!("view" in read)) {
    return replyBytes(c, SNAPSHOT_READ_OUTPUT.encode(read), PROTOBUF_REPLY_OPTIONS);
  }
  const window = call.node.service.budget.responses.maybeAcquire(
    memoryRequestForWholeBody(c, read.sizeBytes),
  );
  if (window === null) return replyLargeReadInChunks(c, read, wanted);
  using _ = read.view;
  return await replyHoldingMemoryWindow(
    c,
    window,
    async () => replyBytes(c, await read.whole(), PROTOBUF_REPLY_OPTIONS),
  );
}

async function replyLargeReadInChunks(
  c: ApiContext,
  read: DeferredLargeResponse,
  wanted: readonly RequestedRange[],
): Promise<Response> {
  const { service, caller } = c.get("raftkv");
  const { view } = read;
  const chunks = await read.chunks().catch((thrown) => {
    view[Symbol.dispose]();
    throw thrown;
  });
  // This wait ignores the request's timeout: KV Connect defines none, and a client retries a
  // refused read.
  const body = await openChunkedBody(c, chunks, {
    sizeBytes: RESPONSE_MEMORY_WINDOW_BYTES + read.valueBytesMax,
    view,
    check: () => service.guard.check(caller, wanted),
  }).catch(rethrowTimeoutAsOverloaded);
  return replyBytes(c, body, PROTOBUF_REPLY_OPTIONS);
}

async function serveAtomicWrite(
  c: ApiContext,
  call: DatabaseCall,
  writes: AtomicWrites,
): Promise<Response> {
  const command = await runSteps(
    decodeWriteToStoreCommand(call.database, c.get("raftkv").body),
    call.node.service.host,
  );
  const key = c.req.header("idempotency-key");
  const once = key === undefined
    ? key
    : parsedOrThrow("Idempotency-Key", idempotencyKey.safeParse(key));
  if (once === undefined && isFromMountingApp(c)) throw invalidArgumentError(MOUNTED_WRITE_REASON);
  const send = listenerRequestOf(c.req.raw)?.sendHead;
  let isHeadSent = false;
  const sendHead = send === undefined || once !== undefined ? undefined : () => {
    isHeadSent = true;
    return send({ status: 200, headers: { "content-type": PROTOBUF_REPLY_OPTIONS.type } });
  };
  try {
    const named = once === undefined ? command : { ...command, once };
    const output = await writes.write(call, named, { sendHead });
    return replyBytes(c, ATOMIC_WRITE_OUTPUT.encode(output), PROTOBUF_REPLY_OPTIONS);
  } catch (thrown) {
    if (!isHeadSent) throw thrown;
    // The headers have been sent, so the client gets only the body. The status is for the metrics.
    const { status } = replyError(c, thrown, call.node);
    return replyBytes(c, lateFailureOf(apiErrorOf(thrown).outcome), { status });
  }
}

/**
 * Whether a request has come through a program's own server. The node cannot learn there that the
 * client has the response headers, and a middleware may hold them back, or replace them by a status
 * at which the client retries. So only an idempotency key keeps a write from being applied twice.
 */
function isFromMountingApp(c: ApiContext): boolean {
  return listenerRequestOf(c.req.raw) === undefined && c.env?.isOriginChecked !== true;
}

const MOUNTED_WRITE_REASON = "The API is mounted in an app, where a write without an " +
  "Idempotency-Key could be applied twice. Use @raftkv/denokv, its preload or raftkv proxy, or " +
  "open the node's own port";

/**
 * Responds with a failure, as plain text unless the client prefers JSON. KV Connect clients retry
 * any 5xx forever, so in plain text a write whose outcome is unknown gets a 409.
 */
function replyError(c: ApiContext, thrown: unknown, node: DatabaseServingNode): Response {
  const failure = apiErrorOf(thrown);
  const { code, message, outcome } = failure;
  if (code === "internal") node.onInternalError(thrown);
  if (prefersMediaType(c, "application/json", { usual: "text/plain" })) {
    return replyFailure(c, failure);
  }
  const { status, headers } = failureResponse(failure);
  headers["content-type"] = "text/plain; charset=utf-8";
  return outcome === "unknown" && isAtomicWriteRequest(c)
    ? replyBytes(c, `The write may or may not have been applied. ${message}`, {
      status: 409,
      headers,
    })
    : replyBytes(c, message, { status: KV_CONNECT_STATUS_BY_HTTP_STATUS[status] ?? 400, headers });
}

function isAtomicWriteRequest(c: ApiContext): boolean {
  return c.req.path.endsWith("/atomic_write");
}

function parsedOrThrow<Value>(name: string, parsed: z.ZodSafeParseResult<Value>): Value {
  if (parsed.success) return parsed.data;
  throw invalidArgumentError(`The ${name} ${parsed.error.issues[0]?.message}`);
}

function invalidArgumentError(reason: string): ApiError {
  return new ApiError("invalid_argument", `${reason}.`);
}

/**
 * Maps the HTTP status of a failure to the status that KV Connect clients get. Any other becomes 400.
 */
const KV_CONNECT_STATUS_BY_HTTP_STATUS: Readonly<Record<number, number>> = {
  401: 401,
  403: 403,
  429: 503,
  503: 503,
};
const PROTOBUF_REPLY_OPTIONS = { type: "application/x-protobuf" };
const KNOWN_QUERY_PARAMETERS = {
  has: (name: string) => name === "timeout",
  names: () => ["timeout"],
};
