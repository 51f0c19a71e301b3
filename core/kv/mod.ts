/**
 * The key-value store: commands, results and the state machine that executes them.
 *
 * @module
 */

export * from "./commands/command.ts";
export { authChangeIn, decodeCommand, encodeCommand } from "./commands/command_codec.ts";
export {
  growthBytesOf,
  isLeaderCommand,
  permissionsOf,
  versionOf,
} from "./commands/command_traits.ts";
export { versionSetBy } from "./commands/version_set_by.ts";
export * from "./commands/validate_txn.ts";
export type { DeleteEvent, KvEvent, PutEvent } from "./mvcc/events.ts";
export * from "./records/key.ts";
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
export * from "./commands/operation.ts";
export * from "./commands/operation_result.ts";
export * from "./commands/result.ts";
export * from "./mvcc/watch_cursor.ts";
export { KvStateMachine } from "./state_machine.ts";
export * from "./deprecated.ts";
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
export * from "./records/deno_value.ts";
export { STORED_KEY_BYTES_MAX } from "./records/record.ts";
export { STATE_VERSIONS } from "./state_version.ts";
export type { MemberQuota } from "./memory/member_quotas.ts";
export { memoryJsonOf } from "./memory/quota.ts";
export type { MemoryUsage } from "./memory/usage.ts";
export * from "./etcd/mod.ts";
