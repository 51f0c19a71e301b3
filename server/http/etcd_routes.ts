// etcd's JSON gateway, which offers each method of etcd's API as an HTTP POST.

import { splitConcatenatedJson } from "@raftkv/core/api/json-scanner";
import { Buffer } from "node:buffer";
import { Hono } from "hono";
import { ApiError } from "@raftkv/core/api";
import {
  type Dispatcher,
  type Metadata,
  type OpenCall,
  unimplementedError,
} from "../etcd/protocol/dispatcher.ts";
import { jsonChunks, parseMessageFromJsonText } from "../etcd/protocol/json.ts";
import {
  CHUNK_BYTES,
  encodedSizeUpToCutoff,
  type Message,
  type MessageType,
  messageTypeNamed,
} from "../etcd/protocol/message_type.ts";
import { ETCD_VERSION, type Method, type MethodName, METHODS } from "../etcd/protocol/methods.ts";
import { ETCD_ERRORS, type GrpcError, grpcErrorOf, httpStatusOf } from "../etcd/protocol/status.ts";
import { textOfBody } from "../json/request_body.ts";
import { listenerRequestOf } from "./adapter.ts";
import type {
  ApiContext,
  ApiEnv,
  ApiErrorHandler,
  ApiHandler,
  StorelessApiContext,
} from "./context.ts";
import {
  allowOnlyMethods,
  type OtherProtocolHooks,
  withMonitoringAndErrorReply,
  withRequestBodyRead,
} from "./middleware.ts";
import { memoryRequestForWholeBody, openChunkedBody } from "./large_response.ts";
import { replyBytes, replyFailure, replyJson } from "./response.ts";
import { joinIntoUtf8Chunks } from "../flow/mod.ts";
import { responseMemoryRequest } from "../etcd/protocol/response_window.ts";
import { chunkSizeHintForFramer } from "../listener/http1/response.ts";

/**
 * Creates the Hono sub-app of etcd's JSON gateway. It also serves `/v3alpha` and `/v3beta`, which
 * older clients use.
 */
export function etcdRoutes(dispatcher: Dispatcher): Hono<ApiEnv> {
  const app = new Hono<ApiEnv>();
  const { monitor } = dispatcher.service;
  const routes = new Map<string, ApiHandler>();
  const onError: ApiErrorHandler = (thrown, c) => replyEtcdError(c, dispatcher, thrown);
  for (const [name, { gatewayPaths }] of Object.entries(METHODS)) {
    for (const path of gatewayPaths) {
      const route = monitor.route("POST", `/v3${gatewayPaths[0]}`);
      const handle = withRequestBodyRead((c: ApiContext) =>
        serveGatewayCall(c, dispatcher, name as MethodName)
      );
      routes.set(path, withMonitoringAndErrorReply(route, { handle, onError }));
    }
  }
  // One wildcard route per version prefix replaces eighty separate routes, which the router would
  // compile at every start and try for every path.
  for (const version of GATEWAY_PREFIXES) {
    app.post(`${version}/*`, async (c) => {
      const request = c.get("raftkv");
      const route = routes.get(request.path.slice(version.length));
      if (route === undefined) {
        return replyEtcdError(c, dispatcher, unimplementedError(request.path));
      }
      return await route(c);
    }).all(allowOnlyMethods("POST"));
  }
  app.get("/version", (c) => replyJson(c, VERSION_JSON)).all(allowOnlyMethods("GET"));
  return app;
}

/**
 * Returns the hooks with which the authentication middleware handles the gateway's paths. There,
 * tokens have etcd's format, and so has the error for a body that is too large.
 */
export function gatewayProtocolHooks(dispatcher: Dispatcher): OtherProtocolHooks {
  return {
    callerAt: (path, request, client) =>
      isGatewayPath(path) ? dispatcher.callerOf(grpcMetadataFromHeaders(request), client) : null,
    refuse: (c, failure) =>
      isGatewayPath(c.get("raftkv").path) && failure.code === "body_too_large"
        ? replyEtcdError(c, dispatcher, failure)
        : replyFailure(c, failure),
  };
}

function isGatewayPath(path: string): boolean {
  return path.startsWith("/v3") && GATEWAY_PREFIXES.some((each) => path.startsWith(`${each}/`));
}

/** Creates the gateway of a node that is still starting. It refuses each call in etcd's form. */
export function etcdRoutesDuringStartup(): Hono {
  const app = new Hono();
  for (const version of GATEWAY_PREFIXES) {
    app.post(`${version}/*`, (c) => c.json(errorBodyOf(ETCD_ERRORS.noLeader), 503));
  }
  return app;
}

const GATEWAY_PREFIXES = ["/v3", "/v3beta", "/v3alpha"];
const VERSION_JSON = JSON.stringify({ etcdserver: ETCD_VERSION, etcdcluster: "3.5.0" });
/**
 * A permission check that always passes. Like etcd, the node checks permissions when it reads the
 * data, and not again while it sends the response.
 */
const NO_PERMISSION_RECHECK = () => null;
const ABORT_SIGNAL_SUBSCRIBE_DELAY_MS = 5_000;
const JSON_REPLY_OPTIONS = { type: "application/json" };

function grpcMetadataFromHeaders({ headers }: Request): Metadata {
  return { get: (name) => headers.get(`grpc-metadata-${name}`) ?? headers.get(name) ?? undefined };
}

/**
 * Serves one call of the gateway. The headers of a streaming response wait for its first message,
 * so that an early error still gets its own HTTP status.
 */
async function serveGatewayCall(
  c: ApiContext,
  dispatcher: Dispatcher,
  name: MethodName,
): Promise<Response> {
  const { caller, body } = c.get("raftkv");
  const method: Method = METHODS[name];
  const implementation = dispatcher.implementationOf(name);
  const text = textOfBody(body);
  const client = listenerRequestOf(c.req.raw) ?? {};
  const call = dispatcher.open(name, { caller, client }, grpcMetadataFromHeaders(c.req.raw));
  let isStreaming = false;
  try {
    const request = method.kind === "bidirectional"
      ? parseRequestStream(method, { text, call, dispatcher })
      : await (c.get("raftkv").parsing = parseRequestMessage(method, text, dispatcher));
    if (method.kind === "unary") {
      return replyMessage(c, await implementation(request, call), { method, call });
    }
    using _ = whenClientLeaves(c, () => isStreaming || call.end(ETCD_ERRORS.canceled), method);
    const result = implementation(request, call);
    if (method.kind === "waiting") {
      return replyMessage(c, await raceWithCallEnd(call, result), { method, call });
    }
    const responses = result[Symbol.asyncIterator]();
    call.whenEnded(() => void responses.return?.().catch(() => {}));
    const first = await raceWithCallEnd(call, responses.next());
    isStreaming = true;
    const errorOf = (thrown: unknown) => dispatcher.errorOf(thrown, caller);
    const lines = jsonLineStream(c, { method, first, responses, call, errorOf });
    return replyBytes(c, lines, { ...JSON_REPLY_OPTIONS, isEndless: true });
  } finally {
    if (!isStreaming) call.end(ETCD_ERRORS.canceled);
    if (method.kind === "unary") call.view?.[Symbol.dispose]();
  }
}

async function parseRequestMessage(
  { request: name }: Method,
  text: string,
  dispatcher: Dispatcher,
): Promise<Message> {
  const request = await parseMessageFromJsonText(
    messageTypeNamed(name),
    text,
    dispatcher.service.host.scheduler,
  );
  if (text.length > CHUNK_BYTES) {
    dispatcher.checkSize(
      encodedSizeUpToCutoff(messageTypeNamed(name), request, { sizeBytesMax: Infinity }),
    );
  }
  return request;
}

async function* parseRequestStream(
  method: Method,
  { text, call, dispatcher }: {
    readonly text: string;
    readonly call: OpenCall;
    readonly dispatcher: Dispatcher;
  },
): AsyncGenerator<Message> {
  const { host: { scheduler }, monitor } = dispatcher.service;
  let isFirst = true;
  try {
    for (const { json: part } of splitConcatenatedJson(text)) {
      // The first message was already counted, as the HTTP request.
      if (!isFirst) monitor.clients.onRequest(call.caller);
      isFirst = false;
      yield await parseRequestMessage(method, part, dispatcher);
      if (part.length < text.length && scheduler.isSpent) await scheduler.pause();
    }
  } catch (thrown) {
    call.end(grpcErrorOf(thrown, call.caller));
  }
  call.signal.throwIfAborted();
}

/**
 * Calls `onLeft` if the client disconnects before its response begins.
 *
 * Under a server other than the node's listener, only the request's `signal` reports that, and
 * `Deno.serve` prints a warning once a handler has accessed it. So for a stream, the node accesses
 * the signal only if the first message is late. For a lock or a campaign it does so at once, since
 * a client that has disconnected must not win.
 */
function whenClientLeaves(c: ApiContext, onLeft: () => void, { kind }: Method): Disposable | null {
  const { raw } = c.req;
  const watchClient = listenerRequestOf(raw)?.watchClient;
  const listen = () => raw.signal.aborted ? onLeft() : raw.signal.addEventListener("abort", onLeft);
  if (watchClient !== undefined) {
    watchClient(onLeft);
    return null;
  }
  if (kind === "waiting") {
    listen();
    return null;
  }
  const timer = c.get("raftkv").service.host.clock.setTimer(
    ABORT_SIGNAL_SUBSCRIBE_DELAY_MS,
    listen,
  );
  return { [Symbol.dispose]: () => timer.cancel() };
}

/** Waits for a promise. If the call ends first, it rejects with the reason for that end. */
function raceWithCallEnd<Value>({ signal }: OpenCall, promise: Promise<Value>): Promise<Value> {
  return new Promise((resolve, reject) => {
    const onAbort = () => reject(signal.reason);
    if (signal.aborted) onAbort();
    signal.addEventListener("abort", onAbort);
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", onAbort));
  });
}

async function replyMessage(
  c: ApiContext,
  response: Message,
  { method, call }: { readonly method: Method; readonly call: OpenCall },
): Promise<Response> {
  const type = messageTypeNamed(method.response);
  if (encodedSizeUpToCutoff(type, response) <= CHUNK_BYTES) {
    return replyJson(c, [...jsonChunks(type, response)].join(""));
  }
  const { view } = call;
  const needed = responseMemoryRequest(type, response, call);
  // The body disposes of the view from now on.
  call.view = undefined;
  const body = await openChunkedBody(c, joinIntoUtf8Chunks(jsonChunks(type, response)), {
    ...needed,
    view,
    check: NO_PERMISSION_RECHECK,
  });
  return replyBytes(c, body, JSON_REPLY_OPTIONS);
}

/** A streaming call whose first response message is available. */
interface StartedResponseStream {
  readonly first: IteratorResult<Message>;
  readonly responses: AsyncIterator<Message>;
  readonly call: OpenCall;
  readonly errorOf: (thrown: unknown) => GrpcError;
  readonly method: Method;
}

/**
 * Streams each response message as one line of JSON in a single HTTP chunk, because some clients
 * parse each chunk separately.
 */
function jsonLineStream(
  c: ApiContext,
  { method, first, responses, call, errorOf }: StartedResponseStream,
): ReadableStream<Uint8Array> {
  const type = messageTypeNamed(method.response);
  let ready: IteratorResult<Message> | null = first;
  /** The remaining bytes of the line that is being sent. */
  let chunks: AsyncIterator<Uint8Array, undefined> | null = null;
  let isCanceled = false;
  const nextChunk = async (): Promise<Uint8Array | null> => {
    const chunk = (await chunks?.next())?.value;
    if (chunk !== undefined) return chunk;
    chunks = null;
    const { done, value } = ready ?? await raceWithCallEnd(call, responses.next());
    ready = null;
    if (done) return null;
    chunks = chunksOfOneJsonLine(c, { type, message: value, call });
    return nextChunk();
  };
  return new ReadableStream({
    pull: async (controller) => {
      let isLast = false;
      const chunk = await nextChunk().catch((thrown) => {
        isLast = true;
        return errorLineOf(errorOf(thrown));
      });
      if (isCanceled) return;
      if (chunk !== null) controller.enqueue(chunk);
      if (chunk !== null && !isLast) return;
      controller.close();
      call.end(ETCD_ERRORS.canceled);
    },
    cancel: () => {
      isCanceled = true;
      call.end(ETCD_ERRORS.canceled);
    },
  }, { highWaterMark: 0 });
}

/**
 * Yields the bytes of one JSON line. A long line is encoded twice, first only to measure it, since
 * an HTTP chunk begins with its size.
 */
async function* chunksOfOneJsonLine(
  c: ApiContext,
  { type, message, call }: {
    readonly type: MessageType;
    readonly message: Message;
    readonly call: OpenCall;
  },
): AsyncGenerator<Uint8Array, undefined> {
  const { host: { scheduler }, budget } = c.get("raftkv").service;
  async function* encode(): AsyncGenerator<Uint8Array> {
    for (const chunk of joinIntoUtf8Chunks(['{"result":'], jsonChunks(type, message), ["}\n"])) {
      if (scheduler.isSpent) await scheduler.pause("prompt");
      if (typeof chunk !== "number") yield chunk;
      await call.view?.loading;
    }
  }
  if (encodedSizeUpToCutoff(type, message) <= CHUNK_BYTES) {
    if (scheduler.isSpent) await scheduler.pause("prompt");
    yield Buffer.from(`{"result":${[...jsonChunks(type, message)].join("")}}\n`);
    return;
  }
  let sizeBytes = 0;
  for await (const { length } of encode()) sizeBytes += length;
  if (listenerRequestOf(c.req.raw) !== undefined) {
    yield chunkSizeHintForFramer(sizeBytes);
    yield* encode();
    return;
  }
  // Another server would send each part as a separate HTTP chunk, so the line is joined in memory.
  const window = await budget.responses.acquire(memoryRequestForWholeBody(c, sizeBytes));
  yield await Array.fromAsync(encode()).then(Buffer.concat).finally(window.release);
}

/**
 * Encodes an error as a line of a stream. It has the fields of both the older and the newer format
 * of etcd's gateway.
 */
function errorLineOf({ code, message }: GrpcError): Uint8Array {
  const error = { code, grpc_code: code, http_code: httpStatusOf(code), message };
  return Buffer.from(`${JSON.stringify({ error })}\n`);
}

function replyEtcdError(c: StorelessApiContext, dispatcher: Dispatcher, thrown: unknown): Response {
  const error = thrown instanceof ApiError && thrown.code === "body_too_large"
    ? ETCD_ERRORS.bodyTooLarge
    : dispatcher.errorOf(thrown, c.get("raftkv").caller);
  return replyJson(c, JSON.stringify(errorBodyOf(error)), { status: httpStatusOf(error.code) });
}

function errorBodyOf({ code, message }: GrpcError): object {
  return { error: message, code, message };
}
