/**
 * The parts of the core that only other RaftKV packages need. These names may change in any release.
 *
 * @module
 */

export { movesToSwapUrls } from "./raft/membership/membership.ts";
export { ContentsOutvotedError } from "./raft/errors.ts";
export {
  decideWhetherNodeMustStop,
  type IdentityDecision,
  type IdentityObservation,
  type NodeWithClusterSetting,
  type OwnMembership,
  type QuorumConfirmedMemberList,
  type StopDecision,
} from "./identity/stop_decision.ts";
export { isVoterOnlyInNewConfiguration } from "./raft/membership/configuration.ts";
export {
  APPLIED_VERSION,
  appliedVersionOf,
  LATEST_VERSION,
  OLDEST_RUNNING_VERSION,
  oldestPeerProtocolFor,
  VERSIONS,
} from "./versions.ts";
export { writeCostOf } from "./kv/commands/command_traits.ts";
export { memberNamed } from "./raft/membership/member_name.ts";
export { memberReplacementChange } from "./replica/members/healing.ts";
export { isLearnerQuotaTooSmall } from "./replica/members/learner_quota.ts";
export { freeIfTransient } from "./codec/free_bytes.ts";
export { allocateTransientBytes, copyIfTransient } from "./codec/transient_bytes.ts";
export { decodeIfSetQuotas, encodeCallerAndCommand } from "./kv/commands/command_codec.ts";
export { quotaForExistingStore } from "./kv/memory/quota.ts";
export {
  isHistoryOverLimit,
  isMuchHistoryLost,
  PlannedWritesFootprint,
  predictRetentionEffect,
  type RetentionEffect,
  REVISION_LIMIT_SLACK_FACTOR,
  wouldExhaustQuota,
} from "./kv/memory/retention_prediction.ts";
export { EventHistory, type EventQuery } from "./kv/mvcc/event_history.ts";
export {
  type EventFreeRevisionSpan,
  missedEventsIfResumable,
  type RebuiltEvent,
} from "./kv/mvcc/resumption.ts";
export { partitionPoint } from "./kv/records/sorted.ts";
export { estimateLiveKeyMemoryBytes } from "./kv/memory/key_memory.ts";
export { usedBytesOf } from "./kv/memory/usage.ts";
export { generateStoreId } from "./kv/store_id.ts";
export {
  clusterVersionSetBy,
  decodeMachineEntry,
  encodeMachineEntry,
  isCustomMachineEntry,
  type MachineEntry,
  type SetVersionEntry,
} from "./machine/entry.ts";
export { MachineVersionError, validateDeclaredVersions } from "./machine/machine_versions.ts";
export {
  createMachineSnapshotRestorer,
  encodeMachineSnapshot,
  formatStateHash,
  INITIAL_MACHINE_HEAD,
  isMachineSnapshot,
  MACHINE_MAGIC_LENGTH_BYTES,
  type MachineSnapshot,
  type MachineSnapshotHeader,
} from "./machine/snapshot.ts";
export { readState, UnsavableValueError, writeState } from "./machine/tagged_json.ts";
export { READ_RANGE_OUTPUT_CODEC } from "./kv_connect/messages.ts";
export { decodeCallerAndCommand } from "./kv/apply/execute.ts";
export { AuthTable } from "./kv/auth/auth_table.ts";
export { runRemainingSteps, type Steps, WORK_UNITS_PER_STEP, workUnitsForBytes } from "./steps.ts";
export { createPagedRangeReader, type PagedRangeResult } from "./kv/etcd/paged_range.ts";
export { FORWARDING_QUEUE_REQUESTS_MAX } from "./replica/requests/forwarding_queue.ts";
export {
  type EntrySource,
  iterateRecoveredEntries,
  recoveredEntryCount,
  releaseEntries,
  withLazyEntries,
} from "./raft/log/recovered_entries.ts";
