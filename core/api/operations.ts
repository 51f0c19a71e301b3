// The table of operations. The node's routes and WebSocket messages, the OpenAPI document, the
// client's requests and response checks, and their TypeScript types are all derived from it.
//
// The parts of the table in `operations/` contain only literals, and refer to each other by name.
// The reason is that Deno generates a package's type declarations without type inference. In those
// declarations, a constant used inside the table would become `any`, a spread would be dropped, and
// a doc comment of several lines would break its field.
//
// The one-line doc comment on a field of a response is its description, both in editors and in
// /openapi.json. `deno task build reference` copies these comments to
// server/openapi/field_descriptions.ts, so they add nothing to a client bundle. An included field
// keeps its description, unless the comment on `"..."` replaces it: "`revision`: The later one."
// For the fields of a request, /openapi.json shows the descriptions of the node's validators.
//
// There is one table because separate declarations for client and server would drift apart. It does
// not use a schema library, because `core/` and `client/` import no third-party package. So every
// client bundle contains the table, and the node has its own validators, which tests compare with it.
//
// To add an operation, follow `history` for a read, or `increment` for a write:
//
// 1. Add a row to the file of its subject in `operations/`. Give a nested object a name in the
//    shapes of that file, and each field of the response a doc comment. With `header: "Idempotent"`,
//    the client can retry a write safely. Give it a summary and a permission in `descriptions.ts`.
// 2. Export `operation(name, …)` under the same name from a module that server/operations/routes.ts
//    lists. `fields` has a validator with a description for each field. `failures` lists the error
//    codes beyond those of common fields. `call` returns a `readCall`, `keyWriteCall` or `validatedTxnCall`.
// 3. In client/client.ts, declare the method in `ConnectedClient` with an example, and add it to
//    `statelessMethods`. Leave `Client` and `Kv` as they are, since users implement those interfaces.
//    Every method checks the names of its options: see client/option_names.ts. Add it to
//    client/signatures.ts and tests/client/arguments_test.ts.
// 4. If programs use it on their keys, add it to `Namespace` there, and translate its keys in
//    client/namespace/view.ts.
// 5. Give it a fixture in tests/support/harness/operations/fixtures.ts: a valid request, invalid
//    values, a test of the client's method, and its most expensive request. A test that needs a
//    cluster or a token goes into tests/client/contract/operator_cases.ts instead.
//
// Then run `deno task build reference` and `deno task ok`, which names what is missing. The slow
// tests/server/model/api_model_test.ts must provoke each of its `failures`: run it with
// `deno task test:only`.
//
// The command line needs no change. If operators need the operation there, see cli/commands.ts.
//
// A write that no transaction can express also needs a command: see
// core/kv/commands/command_table.ts.
//
// To add a field to a response, such as that of `status`:
//
// 1. Add it to its row or shape in `operations/`, with a doc comment. Make it optional with `?`,
//    because the client also checks the responses of nodes of the last release.
// 2. Fill it in on the node: in server/operations/, or for `status` and `health` in
//    server/service/reports/.
// 3. Run `deno task build reference`, which also writes it into the public types of json.ts.

import { ACCESS_OPERATIONS, ACCESS_SHAPES } from "./operations/access.ts";
import { CLUSTER_OPERATIONS, CLUSTER_SHAPES } from "./operations/cluster.ts";
import { KEY_OPERATIONS, KEY_SHAPES } from "./operations/keys.ts";
import { PROTOCOL_OPERATIONS, PROTOCOL_SHAPES } from "./operations/protocols.ts";
import { STORE_OPERATIONS, STORE_SHAPES } from "./operations/store.ts";

/**
 * The type of a JSON value, in the compact notation of the table of operations.
 *
 * - `"string"`, `"integer"`, `"number"`, `"boolean"` and `"null"` are those of JSON Schema.
 * - `"digits"` is an integer in a string, and `"'put'"` is the literal string `put`.
 * - `"json"` is any JSON. So is `"unknown"`, but its TypeScript type is `unknown`.
 * - `"KeyValue"` is the shape of this name in {@linkcode SHAPES}.
 * - `"string[]"` is an array, and `"string | null"` is a union.
 * - `{ key: "string", lease: "string?" }` is an object whose `lease` may be absent.
 * - `{ "...": "Key & Revision" }` is an object that includes the fields of both named shapes.
 */
export type Shape = string | { readonly [field: string]: string };

/** The definition of one API operation: a row of {@linkcode OPERATIONS}. */
export interface OperationSpec {
  /** The HTTP method of the operation's route. */
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  /** The URL path. A name in braces, such as `{key}`, is a field of the request. */
  readonly path: string;
  /** Whether the operation is unavailable over a WebSocket, although it has a JSON `response`. */
  readonly isHttpOnly?: true;
  /** The query parameters. A WebSocket message has path, query, header and body fields in one object. */
  readonly query?: Shape;
  /** The request fields that are sent as HTTP headers: the field `ifMatch` is the header `If-Match`. */
  readonly header?: Shape;
  /** The fields in the JSON body. */
  readonly body?: Shape;
  /** The shape of the JSON response, if the operation has one. */
  readonly response?: Shape;
  /** The media types other than JSON that the response can have, each with its description. */
  readonly media?: Readonly<Record<string, string>>;
  /** The possible HTTP statuses other than 200 and those of error codes, each with its meaning. */
  readonly statuses?: Readonly<Record<string, string>>;
}

// These tables use `Object.assign` marked as pure, so that a bundler can drop them if they are unused.
// It would keep a table that is built with spreads.

/** All operations by name. Each is an {@linkcode OperationSpec}. */
export const OPERATIONS:
  & typeof KEY_OPERATIONS
  & typeof STORE_OPERATIONS
  & typeof CLUSTER_OPERATIONS
  & typeof ACCESS_OPERATIONS
  & typeof PROTOCOL_OPERATIONS = /* @__PURE__ */ Object.assign(
    {},
    KEY_OPERATIONS,
    STORE_OPERATIONS,
    CLUSTER_OPERATIONS,
    ACCESS_OPERATIONS,
    PROTOCOL_OPERATIONS,
  );

/** All named shapes, such as `KeyValue`, which operations and other shapes refer to by name. */
export const SHAPES:
  & typeof KEY_SHAPES
  & typeof STORE_SHAPES
  & typeof CLUSTER_SHAPES
  & typeof ACCESS_SHAPES
  & typeof PROTOCOL_SHAPES = /* @__PURE__ */ Object.assign(
    {},
    KEY_SHAPES,
    STORE_SHAPES,
    CLUSTER_SHAPES,
    ACCESS_SHAPES,
    PROTOCOL_SHAPES,
  );

/** The name of an operation, which is the `op` of a WebSocket message. */
export type OperationName = keyof typeof OPERATIONS;

/** The names of all operations. */
export const OPERATION_NAMES = /* @__PURE__ */ Object.keys(OPERATIONS) as readonly OperationName[];

/**
 * An alternative to `/v1/kv/{key}` that takes the key as a query parameter. It is needed for keys
 * with a segment `.` or `..`, which clients and proxies would resolve in a URL path.
 */
export const KEY_IN_QUERY_PATH = "/v1/key";

/** Returns an operation's definition from {@linkcode OPERATIONS}. */
export function specOf(name: OperationName): OperationSpec {
  return OPERATIONS[name];
}

/**
 * Whether an operation has a JSON response and can be sent over a WebSocket. It is false for
 * `watch`, `snapshotRead` and `atomicWrite`, which have WebSocket messages of their own.
 */
export function isSocketOperation(name: OperationName): boolean {
  const { response, isHttpOnly = false } = specOf(name);
  return response !== undefined && !isHttpOnly;
}

/** Returns the name of the HTTP header that carries a request field: `If-Match` for `ifMatch`. */
export function headerName(field: string): string {
  const name = field.replace(/[A-Z]/g, (letter) => `-${letter}`);
  return `${name[0]?.toUpperCase()}${name.slice(1)}`;
}
