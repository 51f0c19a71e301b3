/**
 * Raft without I/O: a node of the protocol, its messages and its storage format.
 *
 * @module
 */

export { CommitForgottenError, ContentsOutvotedError, LogSetBackError } from "./errors.ts";
export {
  type Configuration,
  configurationOf,
  isJoint,
  isVoter,
  isVoterOnlyInNewConfiguration,
  type Member,
} from "./membership/configuration.ts";
export {
  type CorruptEntry,
  type Entry,
  type EntryKind,
  entrySizeBytes,
  firstEntriesWithin,
  isCorrupt,
  type ProposalId,
  type StoredEntry,
} from "./entry.ts";
export {
  type BatchId,
  indexAfter,
  indexBefore,
  indexMin,
  isUpToDate,
  type LogIndex,
  type LogPosition,
  type NodeId,
  POSITION_ZERO,
  type ReadRound,
  type Term,
  TERM_ZERO,
  termAfter,
} from "./ids.ts";
export type { Inspection } from "./inspection.ts";
export type { StepDownReason } from "./state.ts";
export type { Instant } from "./instant.ts";
export {
  hasName,
  memberNamed,
  NAME_LENGTH_MAX,
  nameOf,
  successorId,
} from "./membership/member_name.ts";
export {
  type MembershipChange,
  type MembershipRefusal,
  movesToSwapUrls,
  type NewMember,
} from "./membership/membership.ts";
export {
  type AdminRequest,
  type AdminResult,
  type AppendAccepted,
  type AppendRejected,
  type AppendRequest,
  type Envelope,
  type ForwardAdminRequest,
  type ForwardRequest,
  type ForwardResponse,
  type ForwardResult,
  type HeartbeatRequest,
  type HeartbeatResponse,
  isReplicaMessage,
  type Message,
  type NodeStatus,
  type PreVoteRequest,
  type PreVoteResponse,
  type ProposalFailure,
  type RaftMessage,
  type ReadProof,
  type ReplicaMessage,
  type Role,
  type SnapshotRequest,
  type SnapshotResponse,
  type TimeoutNow,
  type TransferRefusal,
  type VoteRequest,
  type VoteResponse,
  type WriteTimes,
} from "./message.ts";
export { RaftNode } from "./node.ts";
export {
  ADAPTIVE_TIMING,
  DEFAULT_FLOW_CONTROL,
  DEFAULT_TIMING,
  DEFERRING_FLOW_CONTROL,
  type FlowControlOptions,
  type RaftTiming,
} from "./options.ts";
export type { RaftTask } from "./outbox.ts";
export {
  type DurableState,
  type EntryRange,
  type HardState,
  isStateLost,
  type LogOutline,
  type PersistBatch,
} from "./persist.ts";
export type { EntriesRequest } from "./repair_message.ts";
export type { ReadState } from "./reads/pending_reads.ts";
export { RESTORED_INDEX_MIN, type Roster } from "../identity/member_list.ts";
export type { SnapshotChunk, SnapshotMeta, SnapshotPoint, TermStart } from "./snapshot/snapshot.ts";
export type { BackupState, ReportRequest } from "./report_message.ts";
export type { ComparisonMessage, ContentHash } from "./comparison_message.ts";
export { quorumValue } from "./quorum.ts";
export {
  recoveredConfigurations,
  recoveredCorruptEntries,
  recoveredLastIndex,
  withoutEntries,
} from "./log/recovered_entries.ts";
export { memoryBytesOfEntries } from "./log/entry_window.ts";
export { TermIndex } from "./log/term_index.ts";
