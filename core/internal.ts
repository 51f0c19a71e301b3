/**
 * The parts of the core that only other RaftKV packages need. These names may change in any release.
 *
 * @module
 */

export { exchangeUrls } from "./raft/membership/membership.ts";
export { ContentsOutvotedError } from "./raft/errors.ts";
export {
  checkNodeIdentity,
  type IdentityDecision,
  type IdentityObservation,
  type ListedNode,
  type MemberList,
  type OwnMembership,
  type StopDecision,
} from "./identity/stop_decision.ts";
export { isIncomingVoter } from "./raft/membership/configuration.ts";
export {
  APPLIED_VERSION,
  appliedVersionOf,
  LATEST_VERSION,
  oldestPeerProtocolFor,
  VERSIONS,
} from "./versions.ts";
export { writeCostOf } from "./kv/commands/command_traits.ts";
export { memberNamed } from "./raft/membership/member_name.ts";
export { replacementChange } from "./replica/healing.ts";
export { lacksMemory } from "./replica/learner_quota.ts";
export { freeBytes } from "./codec/free_bytes.ts";
export { copyIfTransient, transientBytes } from "./codec/transient_bytes.ts";
export { encodeRequest, quotasIn } from "./kv/commands/command_codec.ts";
export { quotaForExistingStore } from "./kv/memory/quota.ts";
export {
  fillsStore,
  isHistoryMuchShorter,
  isOverLimit,
  MemoryFootprint,
  predictRetentionEffect,
  type RetentionEffect,
  REVISIONS_SLACK,
} from "./kv/memory/retention_prediction.ts";
export { EventHistory, type EventQuery } from "./kv/mvcc/event_history.ts";
export { eventsToResume, type QuietSpan, type RebuiltEvent } from "./kv/mvcc/resumption.ts";
export { countWhile } from "./kv/records/sorted.ts";
export { memoryBytesOf } from "./kv/memory/key_memory.ts";
export { usedBytesOf } from "./kv/memory/usage.ts";
export { generateStoreId } from "./kv/store_id.ts";
export {
  clusterVersionSetBy,
  decodeMachineEntry,
  encodeMachineEntry,
  isProgramMachineEntry,
  type SetVersion,
} from "./machine/entry.ts";
export { declaredVersionsOf, MachineVersionError } from "./machine/machine_versions.ts";
export {
  encodeMachineSnapshot,
  INITIAL_MACHINE_HEAD,
  isMachineSnapshot,
  MACHINE_MAGIC_BYTES,
  type MachineHead,
  type MachineSnapshot,
  machineSnapshotReader,
  stateHashOf,
} from "./machine/snapshot.ts";
export {
  type ReaderLimits,
  readState,
  UnsavableValueError,
  writeState,
} from "./machine/tagged_json.ts";
export { READ_RANGE_OUTPUT } from "./kv_connect/messages.ts";
export { AuthTable } from "./kv/auth/auth_table.ts";
export { finishSteps, STEP_WORK, type Steps, workOfBytes } from "./steps.ts";
export { type PagedRangeResult, pagingReader } from "./kv/etcd/paged_range.ts";
export { FORWARDED_REQUESTS_MAX } from "./replica/forwarding_queue.ts";
export {
  type EntrySource,
  recoveredCount,
  recoveredEntries,
  releaseEntries,
  withLazyEntries,
} from "./raft/log/recovered_entries.ts";
