// The handler of operations that respond with JSON, and those of keys, which also respond with the bytes
// of a value, with 304, or with lines.

import { invariant, LIMITS } from "@raftkv/core";
import type { KvRecord } from "@raftkv/core/kv";
import { ApiError } from "@raftkv/core/api";
import { failsIfMatch, isUnchanged } from "./entity_tags.ts";
import type { ApiContext, RouteHandler } from "./context.ts";
import { refuseCondition, requestFields } from "./request_fields.ts";
import { finishSteps, runSteps } from "../steps.ts";
import { ndjsonOf } from "../operations/ndjson.ts";
import { execute, type Executed, type ServiceResponse } from "../service/service_call.ts";
import {
  findCall,
  type FoundKey,
  get,
  keyResponse,
  rangeViewCall,
  toRead,
  wholeRange,
} from "../operations/read.ts";
import { acceptsType, reply, replyBytes, replyEmpty } from "./response.ts";
import { pacedStream } from "./paced_stream.ts";
import { replyLarge } from "./room_for_read.ts";

/** Executes an operation, and responds with its JSON. */
export const operationHandler: RouteHandler = async (c, route) => {
  const { service, caller } = c.get("raftkv");
  const { schema } = route;
  invariant("parseCall" in schema, "a route without a call has a handler of its own");
  if (route.method !== "get") refuseCondition(c, schema);
  const fields = requestFields(c, route);
  const call = schema.parseCall(fields instanceof Promise ? await fields : fields, service.host);
  const executed = await execute(service, call, caller);
  // A write has taken effect, so that its response can neither wait nor be refused.
  if (call.kind !== "read" || typeof executed.result.json === "string") {
    return replyExecuted(c, executed);
  }
  return replyLarge(c, executed, { call, sizeBytes: LIMITS.listBytesMax, respond: replyExecuted });
};

function replyExecuted(c: ApiContext, { result, served }: Executed): Response | Promise<Response> {
  const { json, revision, modRevision, replayed, valueBytes = 0 } = result;
  const etag = modRevision === undefined ? undefined : etagOf(modRevision);
  const options = { revision, served, etag, headers: replayed && REPLAYED };
  if (typeof json === "string") return reply(c, json, options);
  const { host, budget } = c.get("raftkv").service;
  // Without room to hold a value and its text until later slices, the node writes it now.
  const heldBytes = 3 * valueBytes;
  if (!budget.maybeTake(heldBytes)) return reply(c, finishSteps(json), options);
  return runSteps(json, { scheduler: host.scheduler, hasBegun: true })
    .finally(() => budget.release(heldBytes))
    .then((text) => reply(c, text, options));
}

/** Responds with a key as JSON or as its bytes, or with 304. */
export const keyHandler: RouteHandler = async (c, route) => {
  const { service, caller } = c.get("raftkv");
  const fields = requestFields(c, route);
  const query = get.parse(fields instanceof Promise ? await fields : fields);
  const call = findCall(query, (found) => ({ found, form: formOf(c, found) }));
  const executed = await execute(service, call, caller);
  const { found, form } = executed.result;
  const sizeBytes = found.record.value.length;
  if (sizeBytes <= ROOMLESS_BYTES_MAX || form === "unchanged") return replyKey(c, executed);
  return replyLarge(c, executed, { call, sizeBytes, respond: replyKey });
};

function replyKey(
  c: ApiContext,
  { result: { found, form }, served }: Executed<{ found: FoundKey; form: Form }>,
): Response | Promise<Response> {
  if (typeof form === "object") return replyExecuted(c, { result: form, served });
  const { record, revision } = found;
  const options = { revision, served, etag: etagOf(record.modRevision) };
  return form === "bytes"
    ? replyBytes(c, record.value, { ...options, headers: rawHeaders(record) })
    : replyEmpty(c, { ...options, status: 304, headers: { "cache-control": "no-store" } });
}

type Form = "unchanged" | "bytes" | ServiceResponse;

/**
 * Chooses the form of a response, and writes its JSON. That is part of the read, which is paced: responses
 * that waited for a later turn would each hold a copy of the value.
 */
function formOf(c: ApiContext, found: FoundKey): Form {
  const { record } = found;
  const etag = etagOf(record.modRevision);
  if (failsIfMatch(c, etag)) {
    throw new ApiError("precondition_failed", `Its revision is ${record.modRevision}.`);
  }
  if (isUnchanged(c, etag)) return "unchanged";
  return acceptsType(c, "application/octet-stream") ? "bytes" : keyResponse(found);
}

/** Responds with a page of a range as JSON, or with the whole range as lines. */
export const rangeHandler: RouteHandler = async (c, route) => {
  if (!acceptsType(c, LINES)) return await operationHandler(c, route);
  const { service, caller } = c.get("raftkv");
  const query = wholeRange.parse(await requestFields(c, { ...route, schema: wholeRange }));
  // A count is one line either way.
  if (query.countOnly === true) {
    return replyExecuted(c, await execute(service, wholeRange.call(query, service.host), caller));
  }
  const { result: view, served } = await execute(service, rangeViewCall(query), caller);
  const { revision } = view.range;
  const body = pacedStream(ndjsonOf(view), {
    scheduler: service.host.scheduler,
    check: () => service.guard.check(caller, [toRead(view.range)]),
  });
  return replyBytes(c, body, { revision, served, type: LINES });
};

/** The largest value whose response needs no room in the allowance. */
const ROOMLESS_BYTES_MAX = 131_072;
const LINES = "application/x-ndjson";
const REPLAYED = { "idempotent-replayed": "true" };

function etagOf(modRevision: number): string {
  return `"${modRevision}"`;
}

function rawHeaders(record: KvRecord): Record<string, string> {
  return {
    "raftkv-create-revision": `${record.createRevision}`,
    "raftkv-mod-revision": `${record.modRevision}`,
    "raftkv-version": `${record.version}`,
    "raftkv-encoding": record.encoding,
    ...(record.lease === undefined ? {} : { "raftkv-lease": `${record.lease}` }),
  };
}
