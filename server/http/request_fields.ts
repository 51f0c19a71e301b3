// Collects the fields of a request from its path, query, headers and body. Hono's helpers do not
// fit: `param` and `query` ignore bad percent-encoding and repeated names, and `json` rounds
// numbers and parses the whole body in one step.

import { ApiError } from "@raftkv/core/api";
import { IncrementalJsonParser, type JsonFields, requireJsonObject } from "../json/json_input.ts";
import { textOfBody } from "../json/request_body.ts";
import type { RequestSchema } from "../operations/operation.ts";
import type { Route } from "../operations/routes.ts";
import type { StorelessApiContext } from "./context.ts";
import { parseQuery } from "./query.ts";
import { runSteps, type Steps, WORK_UNITS_PER_STEP } from "../steps.ts";

/**
 * Collects the fields of a request, without validating their values. Returns a promise only if the
 * body is too long to parse at once.
 *
 * @throws {ApiError} if a field is unknown or repeated, or the request cannot be parsed
 */
export function requestFields(
  c: StorelessApiContext,
  { schema, path: template }: Pick<Route, "schema" | "path">,
): JsonFields | Promise<JsonFields> {
  const { service, path, query, body } = c.get("raftkv");
  const fields = pathFields(path, template);
  if (query !== "") addQueryFields(fields, query, schema);
  for (const [name, header] of schema.headers) {
    const value = c.req.header(header);
    if (value !== undefined) fields[name] = value;
  }
  if (!schema.hasBody) return fields;
  refuseEncodedOrPartialBody(c);
  if (schema.takesBytes && OCTET_STREAM_TYPE_PATTERN.test(c.req.header("content-type") ?? "")) {
    // A copy, since the listener reuses this buffer for the next request.
    fields.value = body.slice();
    return fields;
  }
  const input = new IncrementalJsonParser(textOfBody(body));
  const complete = () => addBodyFields(fields, input.result, schema);
  if (parseNextJsonSlice(input, schema)) return complete();
  const { scheduler } = service.host;
  const rest = runSteps(parseRemainingJsonSlices(input, schema), { scheduler, hasBegun: true })
    .then(complete);
  return c.get("raftkv").parsing = rest;
}

/**
 * Refuses a write that has `If-Match` or `If-None-Match` although its operation would ignore them.
 *
 * @throws {ApiError} `invalid_argument`
 */
export function refuseUnsupportedIfMatch(
  c: StorelessApiContext,
  { groups, condition }: RequestSchema,
): void {
  if (groups.header.ifMatch !== undefined) return;
  const hasIfMatch = c.req.header("if-match") !== undefined;
  if (!hasIfMatch && c.req.header("if-none-match") === undefined) return;
  const name = hasIfMatch ? "If-Match" : "If-None-Match";
  throw new ApiError("invalid_argument", `${name} has no effect here. ${condition}`);
}

/**
 * Refuses a body with `Content-Encoding` or `Content-Range`. Storing compressed or partial bytes as
 * they are would store another value than the client meant.
 *
 * @throws {ApiError} `unsupported_encoding`, or `invalid_argument`
 */
function refuseEncodedOrPartialBody(c: StorelessApiContext): void {
  const coding = c.req.header("content-encoding");
  if (coding !== undefined && coding.toLowerCase() !== "identity") {
    throw new ApiError("unsupported_encoding");
  }
  if (c.req.header("content-range") !== undefined) {
    throw new ApiError(
      "invalid_argument",
      "Partial values are not supported: send the whole value.",
    );
  }
}

/** Extracts the path parameter that a route template such as `/v1/kv/{key}` marks with braces. */
function pathFields(path: string, template: string): JsonFields {
  const open = template.indexOf("{");
  if (open < 0) return {};
  // Count slashes instead of characters, since the earlier segments may be percent-encoded.
  let start = 0;
  for (let at = 0; at < open; at++) if (template[at] === "/") start = path.indexOf("/", start) + 1;
  const rest = path.slice(start);
  if (template.endsWith("{key}")) return { key: decodeKey(rest) };
  const name = template.slice(open + 1, template.indexOf("}"));
  // Of the characters in names and ids, clients encode only the `@`.
  return { [name]: rest.split("/", 1)[0]!.replaceAll("%40", "@") };
}

function decodeKey(encoded: string): string {
  if (!encoded.includes("%")) return encoded;
  try {
    return decodeURIComponent(encoded);
  } catch {
    throw new ApiError("invalid_key", "The key is not percent-encoded UTF-8.");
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
  const given = requireJsonObject(body);
  for (const name of Object.keys(given)) {
    if (locations.get(name) === "body") continue;
    if (locations.get(name) === "query") {
      throw new ApiError("invalid_body", `Put ${name} in the query, not in the body.`);
    }
    const unknown = JSON.stringify(name.slice(0, 40));
    throw new ApiError("invalid_body", `The body has an unknown field: ${unknown}.`);
  }
  return Object.assign(fields, given);
}

/** Parses the next part of a JSON body, and returns whether the body is complete. */
function parseNextJsonSlice(input: IncrementalJsonParser, { failures }: RequestSchema): boolean {
  const isLast = input.readSlice();
  input.checkComplete(input.result, failures);
  return isLast;
}

/** Parses the rest of a long body. */
function* parseRemainingJsonSlices(
  input: IncrementalJsonParser,
  schema: RequestSchema,
): Steps<void> {
  while (!parseNextJsonSlice(input, schema)) yield WORK_UNITS_PER_STEP;
  yield WORK_UNITS_PER_STEP;
}

/** Matches the `Content-Type` of a body of raw bytes. A body of any other type is parsed as JSON. */
const OCTET_STREAM_TYPE_PATTERN = /^\s*application\/octet-stream\s*(?:;|$)/i;
