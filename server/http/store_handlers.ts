// HTTP handlers for the store: the general one for operations that respond with JSON, and those for
// reading keys, which may also respond with raw bytes, a 304 or newline-delimited JSON.

import { invariant, LIMITS } from "@raftkv/core";
import { freeIfTransient } from "@raftkv/core/codec";
import { keyAfter, type KvReader, type KvRecord, type KvView } from "@raftkv/core/kv";
import { ApiError } from "@raftkv/core/api";
import { failsIfMatch, matchesIfNoneMatch } from "./entity_tags.ts";
import type { ApiContext, RouteHandler } from "./context.ts";
import { refuseUnsupportedIfMatch, requestFields } from "./request_fields.ts";
import { runRemainingSteps, runSteps } from "../steps.ts";
import { rangeToNdjson } from "../operations/ndjson.ts";
import {
  authorizeAndAwaitCall,
  type CallResult,
  permissionsNeededBy,
  type ReadCall,
  repeatDroppedRead,
  type ServiceCall,
  type ServiceResponse,
} from "../service/calls/service_call.ts";
import {
  type FoundKey,
  get,
  type GetRequest,
  keyReadCall,
  keyResponse,
  rangeViewCall,
  unlimitedRangeOperation,
  viewWithRevision,
} from "../operations/read.ts";
import { listenerRequestOf } from "./adapter.ts";
import {
  prefersMediaType,
  replyBytes,
  replyEmpty,
  replyJson,
  type ReplyOptions,
} from "./response.ts";
import {
  memoryRequestForWholeBody,
  openChunkedBody,
  replyHoldingMemoryWindow,
  rethrowTimeoutAsOverloaded,
} from "./large_response.ts";
import { type ChunkSource, joinIntoUtf8Chunks, RESPONSE_MEMORY_WINDOW_BYTES } from "../flow/mod.ts";
import { keyResponseBytesForJsonValue, keyResponseJsonParts } from "../json/kv_json.ts";
import { joinParts } from "../listener/joined_parts.ts";

/** Executes an operation, and responds with its JSON. */
export const operationHandler: RouteHandler = async (c, route) => {
  const request = c.get("raftkv");
  const { service, caller } = request;
  const { schema } = route;
  invariant("parseCall" in schema, "a route without a call has a handler of its own");
  if (route.method !== "get") refuseUnsupportedIfMatch(c, schema);
  let call: ServiceCall;
  try {
    const fields = requestFields(c, route);
    call = schema.parseCall(fields instanceof Promise ? await fields : fields, request);
  } catch (error) {
    throw route.name === "put" ? withPutBodyHint(error) : error;
  }
  if (call.kind === "propose") call = { ...call, connection: listenerRequestOf(c.req.raw)?.source };
  const executed = await authorizeAndAwaitCall(service, call, caller);
  // A write has already taken effect, so its response must neither wait for memory nor be refused.
  if (call.kind !== "read" || typeof executed.result.json === "string") {
    return replyOperationResult(c, executed);
  }
  const window = service.budget.responses.maybeAcquire(
    memoryRequestForWholeBody(c, LIMITS.listBytesMax),
  );
  if (window !== null) {
    return replyHoldingMemoryWindow(c, window, () => replyOperationResult(c, executed));
  }
  const { result: { openParts, revision }, served } = executed;
  const { view, parts } = openParts?.() ?? {};
  if (view === undefined) return repeatReadWhenMemoryIsFree(c, call, replyOperationResult);
  return replyInChunks(c, joinIntoUtf8Chunks(parts!, "\n"), {
    call,
    view,
    revision,
    served,
    type: JSON_TYPE,
  });
};

/**
 * Appends the expected form of the body to the error of a malformed PUT. Other stores take the bare
 * value as the body.
 */
function withPutBodyHint(error: unknown): unknown {
  if (!(error instanceof ApiError)) return error;
  if (error.code !== "invalid_json" && error.code !== "invalid_body") return error;
  const form = 'Send {"value": ...}, and check that your shell keeps the double quotes.';
  return new ApiError(error.code, `${error.message} ${form}`);
}

/**
 * Waits for a response window (reserved memory), and then repeats the read. This way the request
 * holds no result in memory while it waits.
 */
async function repeatReadWhenMemoryIsFree<Result>(
  c: ApiContext,
  call: ReadCall<Result>,
  reply: (c: ApiContext, executed: CallResult<Result>) => Response | Promise<Response>,
): Promise<Response> {
  const { service, caller } = c.get("raftkv");
  const request = {
    ...memoryRequestForWholeBody(c, LIMITS.listBytesMax),
    waitMsMax: call.timeoutMs,
  };
  const window = await service.budget.responses.acquire(request).catch(rethrowTimeoutAsOverloaded);
  return replyHoldingMemoryWindow(
    c,
    window,
    async () => reply(c, await repeatDroppedRead(service, call, caller)),
  );
}

/** Streams the response to a read in chunks, which are read from a view, and disposes of that. */
async function replyInChunks(
  c: ApiContext,
  chunks: ChunkSource,
  { call, view, ...options }: ReplyOptions & {
    readonly call: ReadCall<unknown>;
    readonly view: KvView;
  },
): Promise<Response> {
  const { service, caller } = c.get("raftkv");
  const body = await openChunkedBody(c, chunks, {
    view,
    waitMsMax: call.timeoutMs,
    check: () =>
      service.guard.check(caller, permissionsNeededBy(call, { guard: service.guard, caller })),
  }).catch(rethrowTimeoutAsOverloaded);
  return replyBytes(c, body, options);
}

function replyOperationResult(
  c: ApiContext,
  { result, served }: CallResult,
): Response | Promise<Response> {
  const { json, revision, modRevision, replayed, valueBytes = 0 } = result;
  const etag = modRevision === undefined ? undefined : etagOf(modRevision);
  const options = { revision, served, etag, headers: replayed && IDEMPOTENT_REPLAY_HEADERS };
  if (typeof json === "string") return replyJson(c, json, options);
  const { host, budget } = c.get("raftkv").service;
  // Writing the JSON in later time slices keeps the value and its text in memory. If the budget has
  // no capacity for that, the node writes it at once.
  const heldBytes = 3 * valueBytes;
  if (!budget.maybeTake(heldBytes)) return replyJson(c, runRemainingSteps(json), options);
  return runSteps(json, { scheduler: host.scheduler, hasBegun: true })
    .finally(() => budget.release(heldBytes))
    .then((text) => replyJson(c, text, options));
}

/** Handles the read of one key. Responds with JSON, with the raw bytes of the value, or with 304. */
export const getKeyHandler: RouteHandler = async (c, route) => {
  const { service, caller } = c.get("raftkv");
  const fields = requestFields(c, route);
  const query = get.parse(fields instanceof Promise ? await fields : fields);
  const call = buildGetKeyCall(c, query);
  const executed = await authorizeAndAwaitCall(service, call, caller);
  const { result: { found: { record, revision }, reader, form }, served } = executed;
  const isSmall = record.value.length <= RESPONSE_MEMORY_WINDOW_BYTES;
  if (isSmall || form === "unchanged") return replyKey(c, executed);
  const window = service.budget.responses.maybeAcquire(
    memoryRequestForWholeBody(c, record.value.length),
  );
  if (window !== null) return replyHoldingMemoryWindow(c, window, () => replyKey(c, executed));
  const view = viewWithRevision(reader, revision);
  if (view === null) return repeatReadWhenMemoryIsFree(c, call, replyKey);
  // In a new view, a large value is lent instead of copied, so slow clients share its memory.
  const one = { start: record.key, end: keyAfter(record.key), limit: 1, bytesMax: Infinity };
  const lent = view.range({ ...one, revision })!.records[0]!;
  const options = { call, view, revision, served, etag: etagOf(record.modRevision) };
  if (form === "bytes") {
    const headers = { ...keyMetadataHeaders(record), "content-length": `${record.value.length}` };
    return replyInChunks(c, copyIntoChunks(lent.value), { ...options, headers });
  }
  const chunks = joinIntoUtf8Chunks(keyResponseJsonParts(lent, revision), "\n");
  return replyInChunks(c, chunks, { ...options, type: JSON_TYPE });
};

/**
 * Creates the call that reads one key. It is a separate function because a closure inside
 * `getKeyHandler` would keep that handler's result in memory.
 */
function buildGetKeyCall(c: ApiContext, query: GetRequest): ReadCall<KeyResult> {
  return keyReadCall(query, (found, reader) => ({
    found,
    reader,
    form: prepareKeyResponse(c, found),
  }));
}

/** Splits a value into chunks. They are copies, since a program that mounts the app may modify them. */
function* copyIntoChunks(bytes: Uint8Array): Generator<Uint8Array> {
  const chunkBytes = RESPONSE_MEMORY_WINDOW_BYTES / 2;
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.slice(at, at + chunkBytes);
}

function replyKey(
  c: ApiContext,
  { result: { found, form }, served }: CallResult<KeyResult>,
): Response | Promise<Response> {
  if (typeof form === "object") return replyOperationResult(c, { result: form, served });
  const { record, revision } = found;
  const options = { revision, served, etag: etagOf(record.modRevision) };
  if (form === "document") {
    const body = joinParts(keyResponseBytesForJsonValue(record, revision));
    freeIfTransient(record.value);
    return replyBytes(c, body, { ...options, type: JSON_TYPE });
  }
  return form === "bytes"
    ? replyBytes(c, record.value, { ...options, headers: keyMetadataHeaders(record) })
    : replyEmpty(c, { ...options, status: 304, headers: { "cache-control": "no-store" } });
}

interface KeyResult {
  readonly found: FoundKey;
  readonly reader: KvReader;
  readonly form: KeyResponseForm;
}

/**
 * How to respond to the read of a key: with a 304 (`unchanged`), the raw `bytes`, a `document`, or
 * a prepared JSON response. A `document` is JSON around a long JSON value, which is copied as it is
 * stored.
 */
type KeyResponseForm = "unchanged" | "bytes" | "document" | ServiceResponse;

/**
 * Chooses how to respond to the read of a key, and writes the JSON if that is the form. This runs
 * as part of the read, which the node paces. If responses were written in a later event-loop turn,
 * each would hold a copy of its value while it waited.
 */
function prepareKeyResponse(c: ApiContext, found: FoundKey): KeyResponseForm {
  const { record } = found;
  const etag = etagOf(record.modRevision);
  if (failsIfMatch(c, etag)) {
    throw new ApiError("precondition_failed", `Its revision is ${record.modRevision}.`);
  }
  if (matchesIfNoneMatch(c, etag)) return "unchanged";
  if (prefersMediaType(c, "application/octet-stream")) return "bytes";
  const isDocument = record.encoding === "json" &&
    record.value.length > JSON_VALUE_AS_STRING_BYTES_MAX;
  return isDocument ? "document" : keyResponse(found);
}

/** Responds with one page of a range as JSON, or with the whole range as newline-delimited JSON. */
export const rangeHandler: RouteHandler = async (c, route) => {
  if (!prefersMediaType(c, NDJSON_TYPE)) return await operationHandler(c, route);
  const { service, caller } = c.get("raftkv");
  const query = unlimitedRangeOperation.parse(
    await requestFields(c, { ...route, schema: unlimitedRangeOperation }),
  );
  // A count is one line either way.
  if (query.countOnly === true) {
    return replyOperationResult(
      c,
      await authorizeAndAwaitCall(
        service,
        unlimitedRangeOperation.call(query, c.get("raftkv")),
        caller,
      ),
    );
  }
  const call = rangeViewCall(query);
  const { result, served } = await authorizeAndAwaitCall(service, call, caller);
  const { view, range: { revision } } = result;
  return replyInChunks(c, joinIntoUtf8Chunks(rangeToNdjson(result)), {
    call,
    view,
    revision,
    served,
    type: NDJSON_TYPE,
  });
};

/**
 * A JSON value up to this size is sent in one string with the response headers, which is faster
 * than sending it as bytes.
 */
const JSON_VALUE_AS_STRING_BYTES_MAX = 2_048;
const JSON_TYPE = "application/json";
const NDJSON_TYPE = "application/x-ndjson";
const IDEMPOTENT_REPLAY_HEADERS = { "idempotent-replayed": "true" };

function etagOf(modRevision: number): string {
  return `"${modRevision}"`;
}

function keyMetadataHeaders(record: KvRecord): Record<string, string> {
  return {
    "raftkv-create-revision": `${record.createRevision}`,
    "raftkv-mod-revision": `${record.modRevision}`,
    "raftkv-version": `${record.version}`,
    "raftkv-encoding": record.encoding,
    ...(record.lease === undefined ? {} : { "raftkv-lease": `${record.lease}` }),
  };
}
