/**
 * Raft without I/O: a node of the protocol, its messages and its storage format.
 *
 * @module
 */

export { CommitForgottenError, LogSetBackError } from "./errors.ts";
export {
  type Configuration,
  configurationOf,
  isJoint,
  isVoter,
  type Member,
  type PendingVoter,
} from "./membership/configuration.ts";
export {
  type CorruptEntry,
  type Entry,
  type EntryKind,
  entrySizeBytes,
  isCorrupt,
  type ProposalId,
  type StoredEntry,
} from "./entry.ts";
export {
  type BatchId,
  type brand,
  type Branded,
  INDEX_ZERO,
  indexAfter,
  indexBefore,
  indexMax,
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
export { type Instant, systemMsOf } from "./instant.ts";
export type { ProposeResult } from "./leader.ts";
export type { ReadOptions } from "./reads/read_index.ts";
export {
  hasName,
  isSuccessorId,
  NAME_LENGTH_MAX,
  nameOf,
  successorId,
} from "./membership/member_name.ts";
export type { MembershipChange, MembershipRefusal, NewMember } from "./membership/membership.ts";
export {
  type AdminRequest,
  type AdminResult,
  type AppendAccepted,
  type AppendRejected,
  type AppendRequest,
  type Envelope,
  type ForwardAdminRequest,
  type ForwardAdminResponse,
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
  type ProtocolMessage,
  type RaftMessage,
  type ReadIndex,
  type ReadIndexRequest,
  type ReadIndexResponse,
  type ReadProof,
  type ReplicaMessage,
  type Role,
  type ServiceMessage,
  type SnapshotRequest,
  type SnapshotResponse,
  type StateHash,
  type StatusRequest,
  type StatusResponse,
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
  type RaftOptions,
  type RaftTiming,
} from "./options.ts";
export type { Ready, SnapshotTask } from "./outbox.ts";
export type { SnapshotDemand } from "./snapshot/snapshot_demand.ts";
export { type DurableState, type HardState, isStateLost, type PersistBatch } from "./persist.ts";
export type { LogRepair } from "./log/repair.ts";
export type {
  EntriesRequest,
  EntriesResponse,
  RepairSnapshotChunk,
  SnapshotOffset,
} from "./repair_message.ts";
export type { ChangeResult } from "./membership/membership_change.ts";
export type { ReadState } from "./reads/pending_reads.ts";
export { namesOtherDirectories, RESTORED_INDEX_MIN, type Roster } from "../identity/member_list.ts";
export { provesLoss } from "../identity/stop_decision.ts";
export type {
  LogHistory,
  SnapshotChunk,
  SnapshotMeta,
  SnapshotPoint,
  TermStart,
} from "./snapshot/snapshot.ts";
export type {
  BackupReport,
  BackupState,
  HostReport,
  MachineReport,
  MemberReport,
  ReportMessage,
  ReportRequest,
  ReportResponse,
} from "./report_message.ts";
export type { ComparisonMessage, ComparisonRound, ContentHash } from "./comparison_message.ts";
export { quorumValue } from "./quorum.ts";

// Earlier names. Programs that use them keep working.
export {
  /** @deprecated Renamed to {@linkcode PendingVoter}. */
  type PendingVoter as VoterCandidate,
} from "./membership/configuration.ts";
export {
  /** @deprecated Renamed to {@linkcode CorruptEntry}. */
  type CorruptEntry as LostEntry,
  /** @deprecated Renamed to {@linkcode isCorrupt}. */
  isCorrupt as isLost,
} from "./entry.ts";
export {
  /** @deprecated Renamed to {@linkcode BatchId}. */
  type BatchId as Ticket,
} from "./ids.ts";
export {
  /** @deprecated Renamed to {@linkcode AdminRequest}. */
  type AdminRequest as Order,
  /** @deprecated Renamed to {@linkcode AdminResult}. */
  type AdminResult as OrderEnd,
  /** @deprecated Renamed to {@linkcode ForwardAdminRequest}. */
  type ForwardAdminRequest as OrderRequest,
  /** @deprecated Renamed to {@linkcode ForwardAdminResponse}. */
  type ForwardAdminResponse as OrderResponse,
  /** @deprecated Renamed to {@linkcode ForwardResult}. */
  type ForwardResult as ForwardEnd,
} from "./message.ts";
export {
  /** @deprecated Renamed to {@linkcode DEFAULT_FLOW_CONTROL}. */
  DEFAULT_FLOW_CONTROL as DEFAULT_WINDOWS,
  /** @deprecated Renamed to {@linkcode FlowControlOptions}. */
  type FlowControlOptions as RaftWindows,
} from "./options.ts";
export {
  /** @deprecated Renamed to {@linkcode Ready}. */
  type Ready as RaftOutbox,
} from "./outbox.ts";
export {
  /** @deprecated Renamed to {@linkcode ReadState}. */
  type ReadState as ReadGrant,
} from "./reads/pending_reads.ts";
export {
  /** @deprecated Renamed to {@linkcode RepairSnapshotChunk}. */
  type RepairSnapshotChunk as SnapshotSupply,
  /** @deprecated Renamed to {@linkcode SnapshotOffset}. */
  type SnapshotOffset as SnapshotPart,
} from "./repair_message.ts";
