/**
 * The key-value store: commands, results and the state machine that executes them.
 *
 * @module
 */

export {
  type AtomicWriteCommand,
  type AuthCommand,
  type Command,
  type CompactCommand,
  type Idempotent,
  type LeaderCommand,
  type LeaseCommand,
  type LeaseGrantCommand,
  type LeaseKeepAliveCommand,
  type LeaseRevokeCommand,
  type MaintainCommand,
  type OpenSessionCommand,
  requestKeyOf,
  type SetQuotasCommand,
  type SetStoreIdCommand,
  type SetTimeCommand,
  type SetVersionCommand,
  type TxnCommand,
} from "./commands/command.ts";
export { authChangeIn, decodeCommand, encodeCommand } from "./commands/command_codec.ts";
export { growthBytesOf, isLeaderCommand, permissionsOf } from "./commands/command_traits.ts";
export { versionSetBy } from "./commands/version_set_by.ts";
export {
  duplicateKey,
  type TxnFault,
  validateEtcdTxn,
  validateTxn,
} from "./commands/validate_txn.ts";
export type { DeleteEvent, KvEvent, PutEvent } from "./mvcc/events.ts";
export {
  type Key,
  KEY_FIRST,
  keyAfter,
  keyFromBytes,
  keyFromText,
  keyToBytes,
  parseKey,
  prefixEnd,
} from "./records/key.ts";
export type { RetentionPolicy } from "./apply/compaction.ts";
export { DEFAULT_RETENTION_POLICY } from "./apply/compaction.ts";
export { isOneKey } from "./mvcc/range.ts";
export type {
  KeyRange,
  KvReader,
  KvView,
  LeaseTime,
  RangePage,
  RangeRequest,
} from "./mvcc/range.ts";
export type { KeyChange } from "./mvcc/key_change.ts";
export type { RevisionTimesReader } from "./mvcc/revision_times.ts";
export type { KeyMetadata, KvRecord, ValueEncoding } from "./records/record.ts";
export type { IdempotencyKeyRef, RequestKey, SessionRef } from "./commands/request_key.ts";
export { isIdempotencyKey } from "./commands/request_key.ts";
export {
  type Compare,
  type CompareTarget,
  type DeleteOperation,
  type DeleteRangeOperation,
  type GetOperation,
  type IncrementOperation,
  INT64_MAX,
  INT64_MIN,
  type NestedTxn,
  type Operation,
  type PutOperation,
  type RangeOperation,
  type Relation,
  type TxnRequest,
} from "./commands/operation.ts";
export {
  type DeleteResult,
  type GetResult,
  type IncrementResult,
  type NestedResult,
  type OperationResult,
  type PutResult,
  type RangeResult,
  readResults,
  resultsSizeBytes,
  writeResults,
  type Written,
} from "./commands/operation_result.ts";
export {
  type CacheableResult,
  type CommandResult,
  type Compacted,
  decodeResult,
  encodeResult,
  isCacheable,
  type LeaseAnswer,
  type LeaseGranted,
  type LeaseRevoked,
  type Maintained,
  readResult,
  type RefusalReason,
  type Refused,
  type Replayable,
  type SessionOpened,
  type TxnResponse,
  writeResult,
} from "./commands/result.ts";
export {
  type EventsNotice,
  type ProgressNotice,
  WatchCursor,
  type WatchNotice,
  type WatchScope,
  type WatchSource,
} from "./mvcc/watch_cursor.ts";
export { KvStateMachine } from "./state_machine.ts";
export type { AppliedCommand, ChangedKeys } from "./auth/audit.ts";
export type { AuthChange, AuthRole, AuthToken } from "./auth/auth_change.ts";
export { type Author, type AuthReader, ROOT_ROLE } from "./auth/auth_table.ts";
export { type AccessMode, authorize, type AuthSource, type Permission } from "./auth/authorize.ts";
export { certificateCredential, commonNameOf } from "./auth/certificate.ts";
export { ANONYMOUS, type Caller, splitCaller, VOUCHED, withCaller } from "./auth/caller.ts";
export type { MutationFault } from "./apply/arithmetic.ts";
export {
  type ArithmeticMutation,
  atomicWriteBytes,
  type AtomicWriteRequest,
  type KeyMutation,
  type RevisionCheck,
  type SetMutation,
} from "./commands/atomic_write.ts";
export {
  BIGINT_BYTES_MAX,
  decodeNumeric,
  type EncodedValue,
  encodeNumeric,
  type Numeric,
  readV8BigInt,
  readV8Double,
  readV8Number,
  u64In,
  unwrapOpaque,
  V8_HEADER,
  wrapOpaque,
  writeV8BigInt,
  writeV8Double,
} from "./records/deno_value.ts";
export { STORED_KEY_BYTES_MAX } from "./records/record.ts";
export { STATE_VERSIONS } from "./state_version.ts";
export type { MemberQuota } from "./memory/member_quotas.ts";
export { memoryJsonOf } from "./memory/quota.ts";
export type { MemoryUsage } from "./memory/usage.ts";
export {
  ETCD_LIMITS,
  type EtcdCommand,
  type EtcdCompactCommand,
  type EtcdCompare,
  type EtcdLeaseGrantCommand,
  etcdLeaseIdOf,
  type EtcdOperation,
  type EtcdPut,
  type EtcdRange,
  type EtcdReader,
  type EtcdTxn,
  type EtcdTxnCommand,
  hasRange,
  type Int64,
  isReadOnly,
  leaseAliasOf,
  leaseIdOf,
  type NestedEtcdTxn,
  RAISED_REVISION_MAX,
  type RaiseRevisionCommand,
  readEtcdBranches,
  readEtcdRange,
  type RevisionFilter,
  type Steps,
  unreadableReason,
} from "./etcd/mod.ts";

// Earlier names. Programs that use them keep working.
export {
  /** @deprecated Renamed to {@linkcode DEFAULT_RETENTION_POLICY}. */
  DEFAULT_RETENTION_POLICY as DEFAULT_HISTORY_POLICY,
  /** @deprecated Renamed to {@linkcode RetentionPolicy}. */
  type RetentionPolicy as HistoryPolicy,
} from "./apply/compaction.ts";
export {
  /** @deprecated Renamed to {@linkcode Idempotent}. */
  type Idempotent as Nameable,
  /** @deprecated Renamed to {@linkcode requestKeyOf}. */
  requestKeyOf as onceOf,
  /** @deprecated Renamed to {@linkcode TxnCommand}. */
  type TxnCommand as CommitCommand,
} from "./commands/command.ts";
export {
  /** @deprecated Renamed to {@linkcode NestedTxn}. */
  type NestedTxn as NestedCommit,
  /** @deprecated Renamed to {@linkcode TxnRequest}. */
  type TxnRequest as Branches,
} from "./commands/operation.ts";
export {
  /** @deprecated Renamed to {@linkcode IdempotencyKeyRef}. */
  type IdempotencyKeyRef as KeyRef,
  /** @deprecated Renamed to {@linkcode RequestKey}. */
  type RequestKey as OnceRef,
} from "./commands/request_key.ts";
export {
  /** @deprecated Renamed to {@linkcode CacheableResult}. */
  type CacheableResult as Lasting,
  /** @deprecated Renamed to {@linkcode isCacheable}. */
  isCacheable as isLasting,
  /** @deprecated Renamed to {@linkcode LeaseGranted}. */
  type LeaseGranted as LeaseLives,
  /** @deprecated Renamed to {@linkcode TxnResponse}. */
  type TxnResponse as Committed,
} from "./commands/result.ts";
export {
  /** @deprecated Renamed to {@linkcode TxnFault}. */
  type TxnFault as CommitFault,
  /** @deprecated Renamed to {@linkcode validateTxn}. */
  validateTxn as commitFault,
} from "./commands/validate_txn.ts";
export {
  /** @deprecated Renamed to {@linkcode ProgressNotice}. */
  type ProgressNotice as PlaceNotice,
} from "./mvcc/watch_cursor.ts";
export {
  /** @deprecated Renamed to {@linkcode KeyMetadata}. */
  type KeyMetadata as KvHistory,
} from "./records/record.ts";
