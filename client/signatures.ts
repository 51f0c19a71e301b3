// The number of parameters of each method of a client and a namespace.

import { asyncMethods, type Signatures, syncMethods } from "@raftkv/core/api";
import type { ConnectedClient, Namespace } from "./client.ts";

export const NAMESPACE_SIGNATURES: Signatures<Namespace> = {
  ...syncMethods(0, "txn"),
  ...syncMethods(1, "list", "watch"),
  ...syncMethods(2, "observe"),
  ...syncMethods(3, "collection"),
  ...asyncMethods(1, "listPage", "count", "lease"),
  ...asyncMethods(2, "get", "delete", "increment", "deleteRange", "deletePrefix", "mirror"),
  ...asyncMethods(2, "adoptLease", "leaseTime", "lock", "tryLock", "elect", "elected"),
  ...asyncMethods(3, "put", "update", "register", "withLock"),
};

export const CLIENT_SIGNATURES: Signatures<ConnectedClient> = {
  ...NAMESPACE_SIGNATURES,
  ...syncMethods(1, "namespace", "leases"),
  ...asyncMethods(1, "folder", "sizes", "search", "changes", "diff", "listKeys", "history"),
  ...asyncMethods(1, "revisionAt", "planRollback", "backup", "auditLog", "takeSnapshot"),
  ...asyncMethods(1, "status", "leader", "members", "health"),
  ...asyncMethods(1, "describeNode", "samples", "metrics", "clients"),
  ...asyncMethods(2, "applyRollback", "compact", "raiseRevision", "changeMembers", "moveLeader"),
};
