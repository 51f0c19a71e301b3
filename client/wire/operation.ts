// Builds calls and their HTTP requests from the table of operations.

import {
  headerName,
  isSocketOperation,
  KEY_IN_QUERY_PATH,
  type OperationName,
  type RequestField,
  requestFieldsOf,
  type RequestOf,
  type ResponseOf,
  specOf,
} from "@raftkv/core/api";
import { stringifyWithRawValues } from "./raw_json.ts";
import { type Check, hasShape } from "./response_checks.ts";

/** The longest key or range bound that a request may have, in bytes. */
export const KEY_BYTES_MAX = 2_048;

/** The fields of an operation; undefined ones are not sent. */
export type OperationFields = Readonly<Record<string, unknown>>;

/** A request of KV Connect that is encoded only if it leaves the thread. */
export interface UnencodedMessage {
  readonly fields: object;
  /** Its approximate size in bytes. */
  readonly length: number;
  encode(): Uint8Array;
}

/** Returns the bytes of a request of KV Connect. */
export function encodeMessage(message: Uint8Array | UnencodedMessage): Uint8Array {
  return "encode" in message ? message.encode() : message;
}

/** An operation to send to a node. */
export interface OperationRequest {
  /** The name of the operation. */
  readonly op: OperationName;
  readonly fields: OperationFields;
  /** The kind of a request without a sequence number; a read if not given. */
  readonly kind?: "idempotent_write" | "admin";
  /** The request of an operation of KV Connect. */
  readonly message?: Uint8Array | UnencodedMessage;
  /**
   * Whether the KV Connect request is small enough for a WebSocket, and its response probably is too.
   */
  readonly isSmall?: boolean;
  /** The time to live of a lease in milliseconds, if the operation is part of its renewal. */
  readonly renewsTtlMs?: number;
}

/** Whether an operation may be sent as a WebSocket message, instead of over HTTP. */
export function maySendOverWebSocket({ op, isSmall }: OperationRequest): boolean {
  return isSmall ?? isSocketOperation(op);
}

/** A write's use of a key, or of all keys that begin with it. */
export interface Touch {
  readonly key: string;
  readonly isPrefix?: boolean;
  /** Uses of the same kind commute, such as two sums or two checks. One without a kind never does. */
  readonly kind?: string | undefined;
}

/** How a write waits for its turn. */
export interface WriteQueueing {
  /** Returns the keys on which it must follow earlier writes. */
  readonly touches: () => readonly Touch[];
  /** Identifies one of several callers that share the client, and take turns. */
  readonly caller?: object | undefined;
  /** Whether it passes the writes that wait for room, as those of a queue's listener must. */
  readonly isUrgent?: boolean | undefined;
  /** Whether its timeout restarts whenever a write succeeds that it waits for. */
  readonly isPatient?: boolean;
  /** Set if the write only keeps the place of a request that this completes in its turn. */
  readonly prepare?: (() => Promise<OperationRequest>) | undefined;
  /** Set if a response may show that the write must be prepared and sent again. */
  readonly mustRepeat?: ((response: object) => boolean) | undefined;
}

/** Which node a request should go to: the leader, or any node, as for stale reads. */
export type NodePreference = "leader" | "any";

/** An operation to send, with the validator of its response and the node that it prefers. */
export interface Call<T> extends OperationRequest {
  readonly check: Check<T>;
  readonly prefer: NodePreference;
  /** Set for a write of KV Connect. That of a native one follows from its fields. */
  readonly queueing?: WriteQueueing;
  /** Called with the successful response, and the endpoint that it came from. */
  readonly onServed?: (endpoint: string, response: unknown) => void;
}

/** Builds the {@linkcode Call} of an operation that has a JSON response. */
export function callOf<Name extends OperationName>(
  op: Name,
  request: RequestOf<Name>,
  prefer?: "any",
): Call<ResponseOf<Name>> {
  const fields = request as OperationFields;
  return {
    op,
    fields,
    check: (body): body is ResponseOf<Name> => hasShape(body, specOf(op).response!),
    prefer: prefer ?? (fields.consistency === "stale" ? "any" : "leader"),
  };
}

/** How long a node's `status` waits for a silent member if the request has no timeout. */
const STATUS_TIMEOUT_MS_DEFAULT = 1_000;

/** Whether the client should send this timeout to the node along with an operation. */
export function shouldSendTimeout(op: OperationName, limitMs: number): boolean {
  // `status` waits for its whole timeout if a member is silent, so only send one that shortens the
  // wait.
  return op === "status"
    ? limitMs < STATUS_TIMEOUT_MS_DEFAULT
    : declaredFieldsOf(op).has("timeout");
}

/** An HTTP request without its endpoint. */
export interface HttpRequest {
  /** The path and the query. */
  readonly target: string;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: BodyInit;
}

/**
 * Returns the HTTP request of an operation.
 *
 * @param options `isKeyInQuery` puts the key into the query string instead of the path.
 */
export function httpRequestOf(
  { op, fields, message }: OperationRequest,
  { isKeyInQuery = false } = {},
): HttpRequest {
  const spec = specOf(op);
  const headers: Record<string, string> = { accept: "application/json" };
  const query = new URLSearchParams();
  const inBody: Record<string, unknown> = {};
  let { path } = spec;
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    const location = declaredFieldsOf(op).get(name)?.location ?? "query";
    if (name === "requestId") headers["x-request-id"] = String(value);
    else if (location === "header") {
      headers[headerName(name).toLowerCase()] = formatEntityTagOrText(value);
    } else if (location === "body") inBody[name] = value;
    else if (location === "query") query.set(name, String(value));
    // URL parsers resolve a segment of one or two dots, even if it is encoded.
    else if (value === "." || value === ".." || (isKeyInQuery && name === "key")) {
      path = KEY_IN_QUERY_PATH;
      query.set(name, String(value));
    } else path = path.replace(`{${name}}`, () => encodeURIComponent(String(value)));
  }
  const head = {
    target: query.size === 0 ? path : `${path}?${query}`,
    method: spec.method,
    headers,
  };
  if (spec.body === undefined && message === undefined) return head;
  headers["content-type"] = spec.body === undefined ? "application/x-protobuf" : "application/json";
  const body = message ? encodeMessage(message) as BodyInit : stringifyWithRawValues(inBody);
  return { ...head, body };
}

/** Whether an operation may change anything. */
export function isWrite(op: OperationName): boolean {
  return specOf(op).method !== "GET";
}

const fieldsCache: Partial<Record<OperationName, ReadonlyMap<string, RequestField>>> = {};

/** Returns the fields of an operation's request, by name. */
export function declaredFieldsOf(op: OperationName): ReadonlyMap<string, RequestField> {
  return fieldsCache[op] ??= new Map(requestFieldsOf(op).map((each) => [each.name, each]));
}

/** Returns a revision as an entity tag, and other values unchanged. */
function formatEntityTagOrText(value: unknown): string {
  return typeof value === "number" ? `"${value}"` : String(value);
}
