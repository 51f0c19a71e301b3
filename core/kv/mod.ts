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
export {
  authChangeIn,
  decodeCommand,
  decodeIfSetQuotas,
  encodeCallerAndCommand,
  encodeCommand,
} from "./commands/command_codec.ts";
export {
  growthBytesOf,
  isLeaderCommand,
  permissionsOf,
  writeCostOf,
} from "./commands/command_traits.ts";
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
export { DEFAULT_RETENTION_POLICY, type RetentionPolicy } from "./apply/compaction.ts";
export {
  isOneKey,
  type KeyRange,
  type LeaseTime,
  type RangePage,
  type RangeRequest,
} from "./mvcc/range.ts";
export type { KvReader } from "./mvcc/reader.ts";
export { KvView, type ViewRangeRequest } from "./mvcc/store_view.ts";
export type { Block, RegisteredView, SpilledBlock } from "./records/block.ts";
export type { PageValues } from "./records/arena_view.ts";
export type { ViewRegistry } from "./records/view_registry.ts";
export type { KeyChange } from "./mvcc/key_change.ts";
export type { RevisionTimesReader } from "./mvcc/revision_times.ts";
export {
  type KeyMetadata,
  type KvRecord,
  STORED_KEY_BYTES_MAX,
  type ValueEncoding,
} from "./records/record.ts";
export {
  type IdempotencyKeyRef,
  isIdempotencyKey,
  type RequestKey,
  type SessionRef,
} from "./commands/request_key.ts";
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
export { type Author, type AuthReader, AuthTable, ROOT_ROLE } from "./auth/auth_table.ts";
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
export { STATE_VERSIONS } from "./state_version.ts";
export type { MemberQuota } from "./memory/member_quotas.ts";
export { memoryJsonOf, quotaForExistingStore } from "./memory/quota.ts";
export { type MemoryUsage, usedBytesOf } from "./memory/usage.ts";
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
export {
  isHistoryOverLimit,
  isMuchHistoryLost,
  PlannedWritesFootprint,
  predictRetentionEffect,
  type RetentionEffect,
  REVISION_LIMIT_SLACK_FACTOR,
  wouldExhaustQuota,
} from "./memory/retention_prediction.ts";
export { EventHistory, type EventQuery } from "./mvcc/event_history.ts";
export {
  type EventFreeRevisionSpan,
  missedEventsIfResumable,
  type RebuiltEvent,
} from "./mvcc/resumption.ts";
export { partitionPoint } from "./records/sorted.ts";
export { estimateLiveKeyMemoryBytes } from "./memory/key_memory.ts";
export { generateStoreId } from "./store_id.ts";
export {
  createEtcdViewReader,
  type EtcdViewReader,
  type PagedRangeResult,
} from "./etcd/paged_range.ts";
export { decodeCallerAndCommand } from "./apply/execute.ts";
export { idAfterRestore, leapOfRestore, REVISION_LEAP } from "./apply/restored_revision.ts";
