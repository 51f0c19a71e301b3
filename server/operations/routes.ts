// Joins the table of operations with their implementations.

import {
  descriptionOf,
  isSocketOperation,
  KEY_IN_QUERY_PATH,
  OPERATION_NAMES,
  type OperationDescription,
  type OperationName,
  type OperationSpec,
  PROTOCOL_OPERATIONS,
  specOf,
} from "@raftkv/core/api";
import * as auth from "./auth.ts";
import * as browse from "./browse/browse.ts";
import * as past from "./browse/past.ts";
import * as cluster from "./cluster.ts";
import * as leases from "./leases.ts";
import * as members from "./members.ts";
import * as node from "./node.ts";
import {
  type OperationImplementation,
  type RequestSchema,
  withPathFieldsInQuery,
} from "./operation.ts";
import * as read from "./read.ts";
import type { AnyMachineCall, ServiceCall } from "../service/calls/service_call.ts";
import * as store from "./store.ts";
import * as watch from "./watch.ts";
import * as write from "./write.ts";

/** One method of one path. */
export interface Route<Call = ServiceCall>
  extends Pick<OperationSpec, "path">, Pick<OperationDescription, "subject" | "permission"> {
  readonly name: OperationName;
  readonly method: Lowercase<OperationSpec["method"]>;
  /** Whether this is the alias of a key route without the prefix `/v1`, such as `/kv/{key}`. */
  readonly isShort: boolean;
  /**
   * The implementation of the operation, or only its request schema if it has no call with a single
   * JSON response. It then needs an HTTP handler of its own.
   */
  readonly schema: RequestSchema | OperationImplementation<unknown, Call>;
}

type NativeOperationName = Exclude<OperationName, keyof typeof PROTOCOL_OPERATIONS>;

/**
 * The implementations by operation name. Each module exports them under the names in the table of
 * operations, except for `delete`, which is a reserved word.
 */
const IMPLEMENTATIONS: Readonly<Record<NativeOperationName, Route["schema"]>> = {
  ...auth,
  ...browse,
  ...cluster,
  ...leases,
  ...members,
  ...node,
  ...past,
  ...read,
  ...store,
  ...watch,
  ...write,
  delete: write.remove,
};

const ROUTES_WITHOUT_ALIASES = OPERATION_NAMES.filter((name): name is NativeOperationName =>
  !(name in PROTOCOL_OPERATIONS)
)
  .map((name): Route => {
    const { path } = specOf(name);
    const { subject, permission } = descriptionOf(name);
    const method = specOf(name).method.toLowerCase() as Route["method"];
    const schema = IMPLEMENTATIONS[name];
    return { name, method, path, subject, permission, isShort: false, schema };
  });

/** The routes in the table of operations and their aliases, except those of WebSocket and Deno KV. */
export const ROUTES: readonly Route[] = [
  ...ROUTES_WITHOUT_ALIASES,
  ...ROUTES_WITHOUT_ALIASES.filter(({ path }) => path === "/v1/kv/{key}").map((route) => (
    { ...route, path: KEY_IN_QUERY_PATH, schema: withPathFieldsInQuery(route.schema) }
  )),
  ...ROUTES_WITHOUT_ALIASES.filter(({ path }) => path.startsWith("/v1/kv")).map((route) => ({
    ...route,
    path: route.path.slice("/v1".length),
    isShort: true,
    // Without `/v1`, a body is JSON whatever its `Content-Type` says, since programs have always
    // sent it so.
    schema: { ...route.schema, takesBytes: false },
  })),
];

/** The operations that work with any state machine, not only with the key-value store. */
const CLUSTER_IMPLEMENTATIONS: Partial<Record<OperationName, Route<AnyMachineCall>["schema"]>> = {
  ...cluster,
  ...members,
};

/** The routes of the operations that work with any state machine. */
export const CLUSTER_ROUTES: readonly Route<AnyMachineCall>[] = ROUTES_WITHOUT_ALIASES.flatMap(
  (route) => {
    const schema = CLUSTER_IMPLEMENTATIONS[route.name];
    return schema === undefined ? [] : [{ ...route, schema }];
  },
);

/** The operations of a WebSocket by the `op` of a message. */
export const SOCKET_OPERATIONS: ReadonlyMap<string, OperationImplementation> = new Map(
  ROUTES_WITHOUT_ALIASES.flatMap(({ name, schema }) =>
    isSocketOperation(name) && "parseCall" in schema ? [[name, schema]] : []
  ),
);
