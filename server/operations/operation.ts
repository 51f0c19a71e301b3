// The requests that a node accepts, over HTTP and WebSocket alike: the schemas of their fields, which also
// make the OpenAPI document, and the calls that they become.

import {
  ApiError,
  type FailureCode,
  type FieldLocation,
  headerName,
  type OperationName,
  requestFieldsOf,
  type RequestOf,
} from "@raftkv/core/api";
import * as z from "zod";
import type { AnyMachineCall, ServiceCall } from "../service/calls/service_call.ts";
import type { Services, ServingNode } from "../service/services.ts";

/** The zod schemas of a request's fields, by name. */
type FieldSchemas = Readonly<Record<string, z.ZodType>>;

/** The fields of a request, by their location over HTTP. */
type FieldSchemasByLocation = Readonly<Record<FieldLocation, FieldSchemas>>;

/** The fields of a request, and the rules to read them. */
export interface RequestSchema<Request = unknown> {
  /** The name of the operation, which is also the `op` of its WebSocket message. */
  readonly name: string;
  /** The schemas of the fields, grouped by their location in an HTTP request. */
  readonly groups: FieldSchemasByLocation;
  /** The location of each field over HTTP. */
  readonly locations: ReadonlyMap<string, FieldLocation>;
  /** The fields that are sent as HTTP headers, each with the name of its header. */
  readonly headers: readonly (readonly [name: string, header: string])[];
  /** The names of the query parameters that are booleans. */
  readonly flags: ReadonlySet<string>;
  readonly hasBody: boolean;
  /** Whether the body may be the bytes of the field `value` instead of JSON. */
  readonly takesBytes: boolean;
  /**
   * The advice for a client that sends `If-Match` or `If-None-Match` where it has no effect. It
   * says how to make this operation conditional, if that is possible.
   */
  readonly condition: string;
  /** The failure codes of this operation, besides those that any request can have. */
  readonly failures: readonly FailureCode[];

  /**
   * Validates the fields.
   *
   * @throws {ApiError} if one is missing, unknown, malformed or out of range
   */
  parse(fields: unknown): Request;
}

/**
 * The schema of an operation that has a single response, together with the function that turns its
 * request into a call.
 */
export interface OperationImplementation<Request = unknown, Call = ServiceCall>
  extends RequestSchema<Request> {
  /**
   * Returns the call for a valid request.
   *
   * @throws {ApiError} if the fields contradict each other
   */
  call(request: Request, services: Services<ServingNode>): Call;

  /**
   * Validates the fields and returns the call.
   *
   * @throws {ApiError} as `parse` and `call` do
   */
  parseCall(fields: unknown, services: Services<ServingNode>): Call;
}

/** An operation whose fields all come in one message, and which has one JSON response. */
export interface MessageOperation extends Pick<RequestSchema, "name" | "failures" | "locations"> {
  /** Works as {@linkcode OperationImplementation.parseCall}. */
  parseCall(fields: unknown, services: Services<ServingNode>): ServiceCall;
}

/** A request of Deno KV that the node's own program has built. No JSON can pass for one. */
export class DecodedMessage<Fields = object> {
  readonly fields: Fields;

  constructor(fields: Fields) {
    this.fields = fields;
  }
}

/** The values of fields after validation. */
export type ParsedFields<Own extends FieldSchemas> = z.output<z.ZodObject<Own, z.core.$strict>>;

/** Requires a zod schema for each field that the table of operations declares for an operation. */
type FieldSchemasOfOperation<Name extends OperationName> =
  & FieldSchemas
  & Record<keyof RequestOf<Name>, z.ZodType>;

/** How the node validates the fields of an operation, which the table of operations only declares. */
interface RequestSchemaDefinition<Own extends FieldSchemas>
  extends Partial<Pick<RequestSchema, "takesBytes" | "condition" | "failures">> {
  /** The schemas of the fields. A client's error names only the first field that is invalid. */
  readonly fields: Own;
}

/**
 * Creates the schema of an operation's request.
 *
 * @throws {TypeError} if the table lacks one of the fields
 */
export function requestSchema<
  Name extends OperationName,
  Own extends FieldSchemasOfOperation<Name>,
>(
  name: Name,
  rules: RequestSchemaDefinition<Own>,
): RequestSchema<ParsedFields<Own>> {
  const declared = requestFieldsOf(name);
  const groups = { path: {}, query: {}, header: {}, body: {} };
  for (const [field, schema] of Object.entries(rules.fields)) {
    const location = declared.find((each) => each.name === field)?.location;
    if (location === undefined) {
      throw new TypeError(`Cannot define ${name}: The table of operations lacks field ${field}`);
    }
    Object.assign(groups[location], { [field]: schema });
  }
  const implied = declared.flatMap(({ name, location }) => [
    ...FAILURES_BY_FIELD_NAME[name] ?? [],
    ...location === "body" ? BODY_FAILURES : [],
  ]);
  const failures = [...new Set([...implied, ...rules.failures ?? []])];
  return buildRequestSchema(name, groups, { ...rules, failures });
}

/** The failures of every operation that has a field of this name. */
const FAILURES_BY_FIELD_NAME: Readonly<Record<string, readonly FailureCode[]>> = {
  key: ["invalid_key"],
  idempotencyKey: [
    "invalid_session",
    "session_expired",
    "idempotency_key_reused",
    "response_dropped",
    "earlier_write_missing",
  ],
  maxStaleness: ["too_stale"],
  minRevision: ["revision_not_reached"],
};

const BODY_FAILURES: readonly FailureCode[] = ["invalid_json", "invalid_body", "body_too_large"];

/** The rules of an operation, and the call that its request becomes. */
interface OperationDefinition<Own extends FieldSchemas, Call> extends RequestSchemaDefinition<Own> {
  readonly call: (request: ParsedFields<Own>, services: Services<ServingNode>) => Call;
}

/** Implements an entry of the table of operations that needs the key-value store. */
export function storeOperation<
  Name extends OperationName,
  Own extends FieldSchemasOfOperation<Name>,
>(
  name: Name,
  rules: OperationDefinition<Own, ServiceCall>,
): OperationImplementation<ParsedFields<Own>> {
  return toImplementation(requestSchema(name, rules), rules.call);
}

/** Implements an entry of the table of operations that works with any state machine. */
export function clusterOperation<
  Name extends OperationName,
  Own extends FieldSchemasOfOperation<Name>,
>(
  name: Name,
  rules: OperationDefinition<Own, AnyMachineCall>,
): OperationImplementation<ParsedFields<Own>, AnyMachineCall> {
  return toImplementation(requestSchema(name, rules), rules.call);
}

function toImplementation<Request, Call>(
  schema: RequestSchema<Request>,
  call: (request: Request, services: Services<ServingNode>) => Call,
): OperationImplementation<Request, Call> {
  return { ...schema, call, parseCall: (fields, services) => call(schema.parse(fields), services) };
}

/**
 * Creates the schema of a WebSocket or in-process message whose fields are not in the table of
 * operations.
 */
export function messageSchema<Own extends FieldSchemas>(
  name: string,
  fields: Own,
): RequestSchema<ParsedFields<Own>> {
  return buildRequestSchema(name, { path: {}, query: {}, header: {}, body: fields }, { fields });
}

/** The schema of a request without fields. */
export const EMPTY_REQUEST_SCHEMA: RequestSchema = messageSchema("none", {});

function buildRequestSchema<Own extends FieldSchemas>(
  name: string,
  groups: FieldSchemasByLocation,
  rules: RequestSchemaDefinition<Own>,
): RequestSchema<ParsedFields<Own>> {
  const { takesBytes = false, condition = "The request takes no condition.", failures = [] } =
    rules;
  const derived = buildFieldLookupTables(groups);
  // Every WebSocket message may have these fields, which the connection reads itself.
  const own = {
    id: z.unknown().optional(),
    op: z.unknown().optional(),
    requestId: z.unknown().optional(),
  };
  const schema = z.strictObject({ ...own, ...rules.fields });
  // Compiled at the first request, since most nodes never see most operations.
  let compiled: typeof schema | undefined;
  const parse = (fields: unknown): ParsedFields<Own> => {
    const parsed = (compiled ??= z.compile(schema)).safeParse(fields);
    if (!parsed.success) throw failureOfIssue(parsed.error.issues[0], derived.locations);
    return parsed.data as unknown as ParsedFields<Own>;
  };
  return { name, ...derived, takesBytes, condition, failures, parse };
}

/** Returns a copy of an operation's schema in which the path parameters are query parameters. */
export function withPathFieldsInQuery<Schema extends RequestSchema>(whole: Schema): Schema {
  const { path, query, header, body } = whole.groups;
  const groups = { path: {}, query: { ...path, ...query }, header, body };
  return { ...whole, name: `${whole.name}ByQuery`, ...buildFieldLookupTables(groups) };
}

/** Precomputes the lookup tables for a schema's fields, so that requests need not. */
function buildFieldLookupTables(groups: FieldSchemasByLocation) {
  return {
    groups,
    locations: locationsByFieldName(groups),
    headers: Object.keys(groups.header).map((name) =>
      [name, headerName(name).toLowerCase()] as const
    ),
    flags: new Set(Object.keys(groups.query).filter((name) => isBooleanSchema(groups.query[name]))),
    hasBody: Object.keys(groups.body).length > 0,
  };
}

function isBooleanSchema(schema: z.ZodType | undefined): boolean {
  return schema?.safeParse(true).success === true && !schema.safeParse("true").success;
}

function locationsByFieldName(groups: FieldSchemasByLocation): ReadonlyMap<string, FieldLocation> {
  const locations = new Map<string, FieldLocation>();
  for (const location of ["path", "query", "header", "body"] as const) {
    for (const name of Object.keys(groups[location])) locations.set(name, location);
  }
  return locations;
}

/** Returns the failure for the first invalid field. */
function failureOfIssue(
  issue: z.core.$ZodIssue | undefined,
  locations: ReadonlyMap<string, FieldLocation>,
): ApiError {
  if (issue === undefined) return new ApiError("invalid_body");
  const [top] = issue.path;
  const location = locations.get(String(top)) ?? "body";
  if (issue.code === "unrecognized_keys") {
    const whole = issue.path.length === 0
      ? "The request"
      : `The field ${formatFieldPath(issue.path)}`;
    const unknown = quoteTruncated(String(issue.keys[0]));
    return new ApiError("invalid_body", `${whole} has an unknown field: ${unknown}.`);
  }
  const code = attachedFailureCodeOf(issue) ?? FAILURE_CODE_BY_LOCATION[location];
  const what = issue.path.length === 0 ? "The request" : `The ${FIELD_NOUN_BY_LOCATION[location]} `;
  const isMissing = issue.code === "invalid_type" && issue.expected === "nonoptional";
  const text = isMissing ? "is missing" : issue.message;
  const where = location === "header" ? headerName(String(top)) : formatFieldPath(issue.path);
  return new ApiError(code, `${what}${where} ${text}.`);
}

/** Returns the failure code that a schema has attached to its issue with `addZodIssue`, if any. */
function attachedFailureCodeOf(issue: z.core.$ZodIssue): FailureCode | undefined {
  return issue.code === "custom" ? issue.params?.code as FailureCode | undefined : undefined;
}

function formatFieldPath(path: readonly PropertyKey[]): string {
  return path.map((step) => typeof step === "number" ? `[${step}]` : `.${String(step)}`).join("")
    .slice(1);
}

/** Quotes a client's text for an error message, and truncates it to 40 characters. */
export function quoteTruncated(text: string): string {
  return JSON.stringify(text.length > 40 ? `${text.slice(0, 40)}…` : text);
}

const FAILURE_CODE_BY_LOCATION: Readonly<Record<FieldLocation, FailureCode>> = {
  path: "invalid_key",
  query: "invalid_argument",
  header: "invalid_argument",
  body: "invalid_body",
};

const FIELD_NOUN_BY_LOCATION: Readonly<Record<FieldLocation, string>> = {
  path: "parameter",
  query: "parameter",
  header: "header",
  body: "field",
};
