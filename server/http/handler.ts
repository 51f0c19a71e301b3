/**
 * Handles HTTP requests: collects the fields of a request from path, query, headers and body, and
 * converts the result of the call into a response.
 *
 * @module
 */

import { LIMITS } from "@raftkv/core";
import { ApiError } from "@raftkv/core/api";
import { REPLAYED } from "../operations/error_response.ts";
import type { KvService } from "../service/kv_service.ts";
import { fieldsOf, type JsonFields, JsonInput } from "../json/json_input.ts";
import { execute, type Executed } from "../operations/service_call.ts";
import type { Operation, RequestSchema } from "../operations/operation.ts";
import { parseQuery } from "./query.ts";
import { reply } from "./response.ts";
import { textOfBody } from "../json/request_body.ts";
import type { HttpRequest, HttpResponse } from "../listener/message.ts";
import { finishText, finishTextSync } from "../json/chunked_text.ts";
import type { Caller } from "@raftkv/core/kv";
import { bearerIn, requestIdOf } from "../auth/tokens.ts";
import { scheduler } from "../scheduler.ts";

/**
 * Reads the fields in a path, still unvalidated.
 *
 * @throws {ApiError} if it cannot be read
 */
export type PathFields = (path: string) => JsonFields;

/** Creates the handler of a route whose responses are more than the JSON of an operation. */
export type RouteHandler = (
  service: KvService,
  schema: RequestSchema,
  pathFields?: PathFields,
) => CallerHandler;

/** Handles a request whose caller is identified. */
export type CallerHandler = (
  request: HttpRequest,
  caller: Caller,
) => HttpResponse | Promise<HttpResponse>;

/** Returns the caller of a request. */
export function callerOf(
  { guard }: KvService,
  { headers, address = "" }: Pick<HttpRequest, "headers" | "address">,
): Caller {
  const credential = guard.credentialOf(bearerIn(headers.get("authorization")));
  return {
    credential,
    address,
    requestId: requestIdOf(headers.get("x-request-id") ?? headers.get("idempotency-key")),
  };
}

/** Creates the handler of an operation. */
export function httpHandler(
  service: KvService,
  operation: Operation,
  pathFields: PathFields = noFields,
): CallerHandler {
  return async (request, caller) => {
    if (request.method !== "GET") {
      refuseCondition(request, operation);
    }
    const read = requestFields(request, operation, pathFields);
    const fields = read instanceof Promise ? await read : read;
    const call = operation.parseCall(fields);
    const executed = await execute(service, call, caller);
    // A write has taken effect, so that its response cannot be refused.
    if (call.kind !== "read" || typeof executed.result.json === "string") {
      return replyExecuted(service, executed);
    }
    return service.budget.hold(
      LIMITS.listBytesMax,
      async () => await replyExecuted(service, executed),
    );
  };
}

/** Converts the result of a call into a response. */
export function replyExecuted(
  service: KvService,
  executed: Executed,
): HttpResponse | Promise<HttpResponse> {
  const { json, valueBytes = 0 } = executed.result;
  if (typeof json === "string") return replyWritten(service, json, executed);
  // Without room to hold a value and its text until later slices, the node writes it now.
  const heldBytes = 3 * valueBytes;
  if (!service.budget.maybeTake(heldBytes)) {
    return replyWritten(service, finishTextSync(json), executed);
  }
  return finishText(json).finally(() => service.budget.release(heldBytes))
    .then((text) => replyWritten(service, text, executed));
}

function replyWritten(
  service: KvService,
  json: string,
  { result, served }: Executed,
): HttpResponse {
  const { revision, modRevision, replayed } = result;
  const response = reply(service, json, { revision, served });
  if (modRevision !== undefined) response.headers.etag = etagOf(modRevision);
  if (replayed === true) Object.assign(response.headers, REPLAYED);
  return response;
}

/** Returns the entity tag of a key's `modRevision`. */
export function etagOf(modRevision: number): string {
  return `"${modRevision}"`;
}

/**
 * Collects the fields of a request, still unvalidated. Only a long body takes a promise.
 *
 * @throws {ApiError} if one is unknown or there twice, or the whole cannot be read
 */
export function requestFields(
  request: HttpRequest,
  schema: RequestSchema,
  pathFields: PathFields = noFields,
): JsonFields | Promise<JsonFields> {
  const { path, query, body } = request;
  const fields = pathFields(path);
  if (query !== "") addQueryFields(fields, query, schema);
  for (const [name, header] of schema.headers) {
    const value = request.headers.get(header);
    if (value !== undefined) fields[name] = value;
  }
  if (!schema.hasBody) return fields;
  refusePartialBody(request);
  if (schema.takesBytes && BYTES_TYPE.test(request.headers.get("content-type") ?? "")) {
    // The listener reads the next request into the same bytes.
    fields.value = body.slice();
    return fields;
  }
  const input = new JsonInput(textOfBody(body));
  const complete = () => addBodyFields(fields, input.result, schema);
  return parseSlice(input, schema) ? complete() : parseRest(input, schema).then(complete);
}

/**
 * Refuses a write with a condition that would be ignored.
 *
 * @throws {ApiError} `invalid_argument`
 */
function refuseCondition({ headers }: HttpRequest, { groups, condition }: RequestSchema): void {
  if (groups.header.ifMatch !== undefined) return;
  const name = ["If-Match", "If-None-Match"].find((each) => headers.has(each.toLowerCase()));
  if (name === undefined) return;
  throw new ApiError("invalid_argument", `${name} has no effect here. ${condition}`);
}

/**
 * Refuses a compressed body and a part of a value: stored as it is, either would be another value.
 *
 * @throws {ApiError} `unsupported_encoding`, or `invalid_argument`
 */
function refusePartialBody({ headers }: HttpRequest): void {
  const coding = headers.get("content-encoding");
  if (coding !== undefined && coding.toLowerCase() !== "identity") {
    throw new ApiError("unsupported_encoding");
  }
  if (headers.has("content-range")) {
    throw new ApiError("invalid_argument", "A part of a value cannot be stored: send the whole.");
  }
}

function addQueryFields(
  fields: JsonFields,
  query: string,
  { locations, flags, groups }: RequestSchema,
): void {
  const known = {
    has: (name: string) => locations.get(name) === "query",
    names: () => Object.keys(groups.query),
  };
  parseQuery(query, known, (name, value) => {
    const isFlag = flags.has(name) && (value === "true" || value === "false");
    fields[name] = isFlag ? value === "true" : value;
  });
}

function addBodyFields(
  fields: JsonFields,
  body: unknown,
  { locations }: RequestSchema,
): JsonFields {
  const given = fieldsOf(body);
  for (const name of Object.keys(given)) {
    if (locations.get(name) === "body") continue;
    const unknown = JSON.stringify(name.slice(0, 40));
    throw new ApiError("invalid_body", `The body has a field that is unknown: ${unknown}.`);
  }
  return Object.assign(fields, given);
}

/** Parses a slice, and returns whether it was the last. */
function parseSlice(input: JsonInput, { failures }: RequestSchema): boolean {
  const isLast = input.readSlice();
  input.checkComplete(input.result, failures);
  return isLast;
}

/** Parses the rest of a long body. */
async function parseRest(input: JsonInput, schema: RequestSchema): Promise<void> {
  do if (scheduler.isSpent) await scheduler.pause(); while (!parseSlice(input, schema));
  if (scheduler.isSpent) await scheduler.pause();
}

/** The media type of bytes. Any other means JSON. */
const BYTES_TYPE = /^\s*application\/octet-stream\s*(?:;|$)/i;

function noFields(): JsonFields {
  return {};
}
