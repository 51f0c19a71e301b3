// The table of operations. The node's routes and WebSocket messages, the OpenAPI document, the
// client's requests and checks, and the types of all of them come from it.
//
// The parts of the table in `operations/` contain only literals, and refer to each other by name.
// Deno writes the type declarations of a package without type inference: there a constant inside
// the table would become `any`, a spread would be dropped, and a doc comment of several lines
// would break its field.
//
// The one-line doc comment on a field of a response is its description, both in editors and in
// /openapi.json. `deno task build reference` copies these comments to
// server/openapi/field_descriptions.ts, so they add nothing to a client bundle. An included field
// keeps its description, unless the comment on `"..."` replaces it: "`revision`: The later one."
// For the fields of a request, /openapi.json shows the descriptions of the node's validators.
//
// Separate declarations would drift apart. A schema library cannot hold the table, because `core/`
// and `client/` import no package. So every client bundle contains the table, and the node keeps
// its own validators, which tests compare with it.
//
// To add an operation, follow `history` for a read, or `increment` for a write:
//
// 1. Add a row to the file of its subject in `operations/`. Give a nested object a name in the
//    shapes of that file, and each field of the response a doc comment. With `header: "Idempotent"`,
//    the client can retry a write safely.
// 2. Export `operation(name, …)` under the same name from a module that server/operations/routes.ts
//    lists. `fields` has a validator with a description for each field. `failures` lists the error
//    codes beyond those of common fields. `call` returns a `readCall`, `writeCall` or `txnCall`.
// 3. In client/client.ts, declare the method in `ConnectedClient` with an example, and add it to
//    `plainMethods`. Leave `Client` and `Kv` as they are, since users implement those interfaces.
// 4. If programs use it on their keys, add it to `Namespace` there, translate its keys in
//    client/namespace/view.ts, and add it to tests/client/namespace/wrong_arguments_test.ts.
//    Otherwise list it in tests/client/contract/completeness_test.ts.
// 5. Test what it does by a case in tests/client/contract/client_cases.ts: in `PROGRAM_CASES` if
//    namespaces have it. A case that needs a cluster or a token goes into operator_cases.ts.
// 6. Add its most expensive request to bench/isolation/cases.ts. In tests/server/, add values of
//    required fields to sample_requests.ts, invalid values to model/faults.ts, and a write to
//    operations/idempotency_test.ts. model/api_model_test.ts must provoke each of its `failures`:
//    that test is slow, so run it with `deno task test:only`.
// 7. Run `deno task build reference`, and then `deno task ok`, which names what else is missing.
//
// The command line needs no change. If operators need the operation there, see cli/commands.ts.
//
// A write that no transaction can express also needs a command: see
// core/kv/commands/command_table.ts.
//
// To add a field to a response, such as that of `status`:
//
// 1. Add it to its row or shape in `operations/`, with a doc comment. Make it optional with `?`,
//    because the client also checks the responses of nodes of earlier releases.
// 2. Fill it in on the node: in server/operations/, or for `status` and `health` in
//    server/service/reports/.
// 3. Run `deno task build reference`, and then `deno task test:only tests/core/api_types_test.ts`.
//    That test names each public type, such as `HostJson`, that must repeat the field.

import { ACCESS_OPERATIONS, ACCESS_SHAPES, type Right } from "./operations/access.ts";
import { CLUSTER_OPERATIONS, CLUSTER_SHAPES } from "./operations/cluster.ts";
import { KEY_OPERATIONS, KEY_SHAPES } from "./operations/keys.ts";
import { PROTOCOL_OPERATIONS, PROTOCOL_SHAPES } from "./operations/protocols.ts";
import { STORE_OPERATIONS, STORE_SHAPES } from "./operations/store.ts";

/**
 * The form of a JSON value.
 *
 * - `"string"`, `"integer"`, `"number"`, `"boolean"` and `"null"` are those of JSON Schema.
 * - `"digits"` is an integer in a string, and `"'put'"` is this very string.
 * - `"json"` is any JSON. So is `"unknown"`, which has that type in TypeScript.
 * - `"KeyValue"` is the shape of this name in {@linkcode SHAPES}.
 * - `"string[]"` is an array, and `"string | null"` is either.
 * - `{ key: "string", lease: "string?" }` is an object whose `lease` may be absent.
 * - `{ "...": "Key & Revision" }` is an object with the fields of these shapes.
 */
export type Shape = string | { readonly [field: string]: string };

/** A group of operations: a section of the reference. */
export type Subject =
  | "Keys"
  | "Transactions"
  | "Watches"
  | "Leases"
  | "Store"
  | "Cluster"
  | "Access"
  | "WebSocket"
  | "Deno KV";

/** A row of the table. */
export interface OperationSpec {
  /** Its purpose in one sentence. */
  readonly summary: string;
  /** Its HTTP method. */
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  /** Its path. A name in braces is a field. */
  readonly path: string;
  /** Its group. */
  readonly subject: Subject;
  /**
   * The permission needed if authentication is enabled: none, any valid token, a right, or access
   * to the keys of the request. With `read or write`, each part of the request needs its own.
   * `prevKv` and conditions also read.
   */
  readonly permission:
    | "none"
    | "token"
    | Right
    | "read"
    | "write"
    | "read and write"
    | "read or write"
    | "compaction and write";
  /** Whether the node responds without asking others, so that their failures cannot occur. */
  readonly isLocal?: true;
  /** Whether a WebSocket does not offer it, although it has a `response`. */
  readonly isHttpOnly?: true;
  /** The fields in the query. In a WebSocket message all fields are side by side. */
  readonly query?: Shape;
  /** The fields in headers: `ifMatch` is `If-Match`. */
  readonly header?: Shape;
  /** The fields in the JSON body. */
  readonly body?: Shape;
  /** The message of KV Connect that is the body instead. */
  readonly protobuf?: string;
  /** The request headers that are no fields, each with its purpose. */
  readonly otherHeaders?: Readonly<Record<string, string>>;
  /** Its JSON response, if it has one. */
  readonly response?: Shape;
  /** The other media types of its response, each with its content. */
  readonly media?: Readonly<Record<string, string>>;
  /** The statuses besides 200 and those of failures, each with its meaning. */
  readonly statuses?: Readonly<Record<string, string>>;
}

// A bundler keeps an unused table that is built by spreading, and drops one that is marked pure.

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

/** The shapes that have a name. */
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
 * The path that takes the `{key}` of a path in the query instead. It serves keys that no path can
 * carry: clients and proxies resolve a segment `.` or `..`.
 */
export const KEY_IN_QUERY_PATH = "/v1/key";

/** Returns the row of an operation. */
export function specOf(name: OperationName): OperationSpec {
  return OPERATIONS[name];
}

/** Whether a WebSocket offers an operation as one message with one response. */
export function isSocketOperation(name: OperationName): boolean {
  const { response, isHttpOnly = false } = specOf(name);
  return response !== undefined && !isHttpOnly;
}

/** Returns the header of a field: `If-Match` for `ifMatch`. */
export function headerName(field: string): string {
  const name = field.replace(/[A-Z]/g, (letter) => `-${letter}`);
  return `${name[0]?.toUpperCase()}${name.slice(1)}`;
}
