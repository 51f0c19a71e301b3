// Transactions, ranges and leases by the rules of etcd's API.

export { readEtcdBranches } from "./branches.ts";
export {
  type EtcdCommand,
  type EtcdCompactCommand,
  type EtcdLeaseGrantCommand,
  type EtcdTxnCommand,
  RAISED_REVISION_MAX,
  type RaiseRevisionCommand,
} from "./commands.ts";
export { etcdLeaseIdOf, type Int64, leaseAliasOf, leaseIdOf } from "./lease_id.ts";
export { ETCD_LIMITS } from "./limits.ts";
export type { EtcdReader, Steps } from "./pages.ts";
export { readEtcdRange, unreadableReason } from "./range.ts";
export {
  type EtcdCompare,
  type EtcdOperation,
  type EtcdPut,
  type EtcdRange,
  type EtcdTxn,
  hasRange,
  isReadOnly,
  type NestedEtcdTxn,
  type RevisionFilter,
} from "./txn.ts";
