// What the node and the API reference know of each operation, and no client reads. It is no part of
// the table of operations, which every client bundle contains.

import type { OperationName } from "./operations.ts";
import type { Right } from "./operations/access.ts";

/** A group of related operations. Each group is one section of the API reference. */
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

/** The purpose of an operation, and who may use it. */
export interface OperationDescription {
  /** What the operation does, in short. */
  readonly summary: string;
  /** The section of the API reference that lists the operation. */
  readonly subject: Subject;
  /**
   * The permission needed if authentication is enabled: none, any valid token, an administrative
   * {@linkcode Right}, or access to the keys of the request. With `read or write`, each part of the
   * request needs the access that it uses. `prevKv` and conditions also need read access.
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
  /** Whether the errors common to operations on the cluster, such as `timeout`, do not apply. */
  readonly isLocal?: true;
  /** The name of the protobuf message (of Deno's KV Connect protocol) that is the request body. */
  readonly protobuf?: string;
  /** Other request headers, which are not fields of the request, each with its description. */
  readonly otherHeaders?: Readonly<Record<string, string>>;
}

/** Returns the description of an operation. */
export function descriptionOf(name: OperationName): OperationDescription {
  return DESCRIPTIONS[name];
}

const DESCRIPTIONS: Readonly<Record<OperationName, OperationDescription>> = {
  get: {
    summary: "Reads a key.",
    subject: "Keys",
    permission: "read",
    otherHeaders: {
      "If-Match": "Entity tags: the response is 412 if none of them is that of the key.",
      "If-None-Match": "Entity tags: the response is 304 if one of them is that of the key.",
    },
  },
  put: {
    summary: "Sets the value of a key.",
    subject: "Keys",
    permission: "write",
  },
  delete: {
    summary: "Deletes a key if it exists.",
    subject: "Keys",
    permission: "write",
  },
  range: {
    summary: "Reads a page of a range. All pages are of one revision.",
    subject: "Keys",
    permission: "read",
  },
  deleteRange: {
    summary: "Deletes the keys of a range at one revision.",
    subject: "Keys",
    permission: "write",
  },
  increment: {
    summary: "Adds to a 64-bit integer that is stored as JSON. A missing key counts as 0.",
    subject: "Transactions",
    permission: "read and write",
  },
  txn: {
    summary:
      "Executes `success` if all comparisons in `compare` hold, else `failure`, at one revision.",
    subject: "Transactions",
    permission: "read or write",
  },
  watch: {
    summary: "Streams every revision that changed a watched key, in order, each once and complete.",
    subject: "Watches",
    permission: "read",
    otherHeaders: {
      "Last-Event-ID":
        "The revision of the last message that the client has received. Browsers send it.",
    },
  },
  folder: {
    summary: "Lists the keys and folders directly below a prefix, with the number of keys in each.",
    subject: "Keys",
    permission: "read",
  },
  sizes: {
    summary: "Returns the size of a prefix, and the largest keys and folders directly below it.",
    subject: "Keys",
    permission: "read",
  },
  search: {
    summary: "Lists the keys below a prefix whose rest, or value, contains a string.",
    subject: "Keys",
    permission: "read",
  },
  changes: {
    summary: "Lists the revisions that changed keys below a prefix, newest first.",
    subject: "Keys",
    permission: "read",
  },
  diff: {
    summary: "Lists the keys below a prefix that differ between `from` and `revision`.",
    subject: "Keys",
    permission: "read",
  },
  history: {
    summary: "Lists the writes and deletions of one key that the history has, newest first.",
    subject: "Keys",
    permission: "read",
  },
  revisionAt: {
    summary: "Returns the revision that was current at a time.",
    subject: "Store",
    permission: "token",
  },
  leaseGrant: {
    summary: "Grants a lease.",
    subject: "Leases",
    permission: "write",
  },
  leaseKeepAlive: {
    summary: "Renews a lease for its whole time to live.",
    subject: "Leases",
    permission: "write",
  },
  leaseRevoke: {
    summary: "Revokes a lease and deletes its keys.",
    subject: "Leases",
    permission: "write",
  },
  leaseTimeToLive: {
    summary: "Returns the remaining time of a lease, and its keys.",
    subject: "Leases",
    permission: "read",
  },
  leases: {
    summary: "Lists the ids of leases in ascending order.",
    subject: "Leases",
    permission: "read",
  },
  compact: {
    summary: "Compacts the history: revisions before the given one can no longer be read.",
    subject: "Store",
    permission: "compaction",
  },
  raiseRevision: {
    summary: "Raises the revision to the given one, if it is lower, and then compacts all history.",
    subject: "Store",
    permission: "compaction and write",
  },
  openSession: {
    summary: "Opens a session, within which a write takes effect once however often it is sent.",
    subject: "Store",
    permission: "token",
  },
  snapshot: {
    summary: "Streams the whole state as a backup file.",
    subject: "Store",
    permission: "snapshots",
  },
  takeSnapshot: {
    summary:
      "Writes a snapshot to this node's disk, and deletes the log that the previous one covers.",
    subject: "Store",
    permission: "snapshots",
  },
  node: {
    summary: "Returns the revisions and latest events of this node, and the caller's permissions.",
    subject: "Cluster",
    permission: "token",
  },
  samples: {
    summary: "Returns the rates and latencies of this node in the last five minutes.",
    subject: "Cluster",
    permission: "metrics",
  },
  clients: {
    summary: "Returns the requests a second, connections and watches of each client of this node.",
    subject: "Cluster",
    permission: "tokens",
  },
  status: {
    summary: "Returns the status of every member.",
    subject: "Cluster",
    permission: "token",
  },
  comparison: {
    summary: "Has the members compare their contents now, and returns which of them agree.",
    subject: "Cluster",
    permission: "snapshots",
  },
  leader: {
    summary: "Returns the leader that this node follows; it may be the node itself.",
    subject: "Cluster",
    permission: "token",
    isLocal: true,
  },
  moveLeader: {
    summary: "Transfers the leadership to a voter, and returns the new leader.",
    subject: "Cluster",
    permission: "members",
  },
  members: {
    summary: "Lists the members and their roles, with the log index of this configuration.",
    subject: "Cluster",
    permission: "token",
  },
  changeMembers: {
    summary: "Changes the membership: all given changes in one step, or none of them.",
    subject: "Cluster",
    permission: "members",
  },
  health: {
    summary: "Returns 200 if the node can serve requests, else 503 with a `reason`.",
    subject: "Cluster",
    permission: "none",
    isLocal: true,
  },
  livez: {
    summary: "Returns 200 as long as the node runs, with or without a leader.",
    subject: "Cluster",
    permission: "none",
    isLocal: true,
  },
  readyz: {
    summary: "Returns 200 if a linearizable read succeeds on this node, else 503 with a `reason`.",
    subject: "Cluster",
    permission: "none",
    isLocal: true,
  },
  metrics: {
    summary: "Returns the metrics of this node for Prometheus.",
    subject: "Cluster",
    permission: "metrics",
  },
  auth: {
    summary: "Returns whether authentication and the audit are enabled, and the token in use.",
    subject: "Access",
    permission: "token",
  },
  configureAuth: {
    summary: "Enables or disables authentication, or the audit, for the whole cluster.",
    subject: "Access",
    permission: "tokens",
  },
  roles: {
    summary: "Lists the roles.",
    subject: "Access",
    permission: "tokens",
  },
  putRole: {
    summary: "Creates or replaces a role.",
    subject: "Access",
    permission: "tokens",
  },
  deleteRole: {
    summary: "Deletes a role, and takes it from all tokens.",
    subject: "Access",
    permission: "tokens",
  },
  tokens: {
    summary: "Lists the tokens, without their secrets.",
    subject: "Access",
    permission: "tokens",
  },
  createToken: {
    summary: "Creates a token, and returns its secret this once.",
    subject: "Access",
    permission: "tokens",
  },
  bindCertificate: {
    summary: "Creates a token without a secret, which client certificates with a common name have.",
    subject: "Access",
    permission: "tokens",
  },
  revokeToken: {
    summary: "Revokes a token. Its watches end.",
    subject: "Access",
    permission: "tokens",
  },
  auditLog: {
    summary: "Streams the audit log of this node, the oldest line first.",
    subject: "Access",
    permission: "audit",
  },
  lastChange: {
    summary: "Returns who made the last change of a key, when and from where.",
    subject: "Access",
    permission: "audit",
  },
  webSocket: {
    summary: "Opens a WebSocket. Each of its messages needs the permission of its operation.",
    subject: "WebSocket",
    permission: "none",
    isLocal: true,
    otherHeaders: { "Sec-WebSocket-Protocol": "`raftkv.v1`." },
  },
  kvConnect: {
    summary: "Opens a database: the metadata exchange of KV Connect.",
    subject: "Deno KV",
    permission: "token",
  },
  snapshotRead: {
    summary: "Reads ranges of a database at one revision.",
    subject: "Deno KV",
    permission: "read",
    protobuf: "SnapshotRead",
  },
  atomicWrite: {
    summary: "Applies mutations to a database if all checks hold.",
    subject: "Deno KV",
    permission: "read or write",
    protobuf: "AtomicWrite",
  },
  dryRun: {
    summary: "Fails if the write would be refused now, and changes nothing.",
    subject: "Deno KV",
    permission: "read or write",
    protobuf: "AtomicWrite",
  },
  watchKeys: {
    summary: "Streams the values of keys of a database whenever one of them changes.",
    subject: "Deno KV",
    permission: "read",
    protobuf: "Watch",
  },
};
