/**
 * Every route of the HTTP interface. The app serves this table, and the OpenAPI document describes it.
 *
 * @module
 */

import * as access from "../operations/auth.ts";
import { changes, diff, folder, search } from "../operations/browse/browse.ts";
import {
  health,
  leader,
  livez,
  metrics,
  readyz,
  snapshot,
  status,
  takeSnapshot,
} from "../operations/cluster.ts";
import {
  leaseGrant,
  leaseKeepAlive,
  leaseRevoke,
  leases,
  leaseTimeToLive,
} from "../operations/leases.ts";
import { changeMembers, members, moveLeader } from "../operations/members.ts";
import { node, samples } from "../operations/node.ts";
import { byQuery, type Operation, type RequestSchema } from "../operations/operation.ts";
import { get, range } from "../operations/read.ts";
import { compact, openSession } from "../operations/store.ts";
import { watch } from "../operations/watch.ts";
import { deleteRange, increment, put, remove, txn } from "../operations/write.ts";
import {
  auditHandler,
  backupHandler,
  healthHandler,
  livezHandler,
  metricsHandler,
  readyzHandler,
} from "./cluster_handlers.ts";
import type { RouteHandler } from "./handler.ts";
import { keyHandler, rangeHandler } from "./key_handlers.ts";
import { watchHandler } from "./watch_stream.ts";

/** One method of one path: an operation, or a request with a handler of its own. */
export type Route =
  & RouteDescription
  & (
    | { readonly schema: Operation; readonly handler?: never }
    | { readonly schema: RequestSchema; readonly handler: RouteHandler }
  );

/** A route as the OpenAPI document describes it. */
export interface RouteDescription {
  /** In lower case, as OpenAPI has it. */
  readonly method: "get" | "put" | "post" | "delete";
  /** With the names of its parameters in braces. */
  readonly path: string;
  /** The section of the document. */
  readonly tag:
    | "Keys"
    | "Transactions"
    | "Leases"
    | "Watches"
    | "Store"
    | "Cluster"
    | "Access"
    | "Short paths";
  /** Whether the node answers without asking others, so that their failures cannot occur. */
  readonly isLocal?: true;
  /** Whether it never needs a token. */
  readonly isPublic?: true;
  /** Headers besides those of the schema, each with its purpose. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Media types of a 200 besides JSON, each with its content. */
  readonly media?: Readonly<Record<string, string>>;
  /** Whether a 200 is never JSON. */
  readonly isNeverJson?: true;
  /** Statuses besides 200 and failures, each with its meaning. */
  readonly statuses?: Readonly<Record<string, string>>;
}

const KEY_RESPONSES = {
  handler: keyHandler,
  headers: {
    "If-Match": "Entity tags: the response is 412 if none of them is that of the key.",
    "If-None-Match": "Entity tags: the response is 304 if one of them is that of the key.",
    Accept: "`application/octet-stream` for the bytes of the value.",
  },
  media: { "application/octet-stream": "The bytes of the value." },
  statuses: { 304: "The client has the present value." },
};

const PROBE = { tag: "Cluster", isLocal: true, isPublic: true } as const;

/** The routes of keys, also served without `/v1`. */
const KEYS: readonly Route[] = [
  { method: "get", path: "/v1/kv/{key}", tag: "Keys", schema: get, ...KEY_RESPONSES },
  { method: "put", path: "/v1/kv/{key}", tag: "Keys", schema: put },
  { method: "delete", path: "/v1/kv/{key}", tag: "Keys", schema: remove },
  {
    method: "get",
    path: "/v1/kv",
    tag: "Keys",
    schema: range,
    handler: rangeHandler,
    headers: { Accept: "`application/x-ndjson` for the whole range as lines." },
    media: {
      "application/x-ndjson": "A line for each key, then one with `count`, `more` and `revision`.",
    },
  },
  { method: "delete", path: "/v1/kv", tag: "Keys", schema: deleteRange },
];

/** All routes. */
export const ROUTES: readonly Route[] = [
  ...KEYS,
  // For keys that no path can carry: clients and proxies resolve a segment `.` or `..`.
  { method: "get", path: "/v1/key", tag: "Keys", schema: byQuery(get), ...KEY_RESPONSES },
  { method: "put", path: "/v1/key", tag: "Keys", schema: byQuery(put) },
  { method: "delete", path: "/v1/key", tag: "Keys", schema: byQuery(remove) },
  { method: "get", path: "/v1/folder", tag: "Keys", schema: folder },
  { method: "get", path: "/v1/search", tag: "Keys", schema: search },
  { method: "get", path: "/v1/changes", tag: "Keys", schema: changes },
  { method: "get", path: "/v1/diff", tag: "Keys", schema: diff },
  { method: "post", path: "/v1/txn", tag: "Transactions", schema: txn },
  { method: "post", path: "/v1/increment", tag: "Transactions", schema: increment },
  { method: "post", path: "/v1/leases", tag: "Leases", schema: leaseGrant },
  { method: "get", path: "/v1/leases", tag: "Leases", schema: leases },
  { method: "get", path: "/v1/leases/{lease}", tag: "Leases", schema: leaseTimeToLive },
  { method: "post", path: "/v1/leases/{lease}/keepalive", tag: "Leases", schema: leaseKeepAlive },
  { method: "delete", path: "/v1/leases/{lease}", tag: "Leases", schema: leaseRevoke },
  {
    method: "get",
    path: "/v1/watch",
    tag: "Watches",
    schema: watch,
    handler: watchHandler,
    headers: {
      "Last-Event-ID":
        "The revision of the last message that the client has received. Browsers send it.",
      Accept: "`application/x-ndjson` for lines instead of server-sent events.",
    },
    media: {
      "text/event-stream": "Server-sent events: `events`, `bookmark`, `compacted`.",
      "application/x-ndjson": "The same messages, one in each line.",
    },
    isNeverJson: true,
  },
  { method: "post", path: "/v1/compact", tag: "Store", schema: compact },
  { method: "post", path: "/sessions", tag: "Store", schema: openSession },
  {
    method: "get",
    path: "/v1/snapshot",
    tag: "Store",
    schema: snapshot,
    handler: backupHandler,
    media: { "application/octet-stream": "The backup file." },
    isNeverJson: true,
  },
  { method: "post", path: "/v1/snapshot", tag: "Store", schema: takeSnapshot },
  { method: "get", path: "/v1/node", tag: "Cluster", schema: node },
  { method: "get", path: "/v1/node/samples", tag: "Cluster", schema: samples },
  { method: "get", path: "/cluster/status", tag: "Cluster", schema: status },
  { method: "get", path: "/cluster/leader", tag: "Cluster", schema: leader, isLocal: true },
  { method: "post", path: "/cluster/leader", tag: "Cluster", schema: moveLeader },
  { method: "get", path: "/cluster/members", tag: "Cluster", schema: members },
  { method: "post", path: "/cluster/members", tag: "Cluster", schema: changeMembers },
  {
    method: "get",
    path: "/health",
    tag: "Cluster",
    schema: health,
    handler: healthHandler,
    isPublic: true,
    isLocal: true,
    statuses: { 503: "The node cannot serve; the body says why." },
  },
  { method: "get", path: "/livez", ...PROBE, schema: livez, handler: livezHandler },
  {
    method: "get",
    path: "/readyz",
    ...PROBE,
    schema: readyz,
    handler: readyzHandler,
    statuses: { 503: "The node should get no requests." },
  },
  {
    method: "get",
    path: "/metrics",
    tag: "Cluster",
    schema: metrics,
    handler: metricsHandler,
    media: { "text/plain": "The text format of Prometheus." },
    isNeverJson: true,
  },
  { method: "get", path: "/v1/auth", tag: "Access", schema: access.auth },
  { method: "post", path: "/v1/auth", tag: "Access", schema: access.configureAuth },
  { method: "get", path: "/v1/roles", tag: "Access", schema: access.roles },
  { method: "put", path: "/v1/roles/{name}", tag: "Access", schema: access.putRole },
  { method: "delete", path: "/v1/roles/{name}", tag: "Access", schema: access.deleteRole },
  { method: "get", path: "/v1/tokens", tag: "Access", schema: access.tokens },
  { method: "post", path: "/v1/tokens", tag: "Access", schema: access.createToken },
  { method: "delete", path: "/v1/tokens/{name}", tag: "Access", schema: access.revokeToken },
  {
    method: "get",
    path: "/v1/audit",
    tag: "Access",
    schema: access.auditLog,
    handler: auditHandler,
    media: { "application/x-ndjson": "A line for each change." },
    isNeverJson: true,
  },
  { method: "get", path: "/v1/audit/key", tag: "Access", schema: access.lastChange },
  ...KEYS.map((route): Route => ({
    ...route,
    path: route.path.slice("/v1".length),
    tag: "Short paths",
    // There a body is JSON whatever its type says, as programs have always sent it.
    ...(route.schema === put ? { schema: { ...put, takesBytes: false } } : {}),
  })),
];
