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
} from "./configuration.ts";
export * from "./entry.ts";
export * from "./ids.ts";
export type { Inspection } from "./inspection.ts";
export * from "./instant.ts";
export type { ProposeResult, ReadOptions } from "./leader.ts";
export * from "./member_name.ts";
export type { MembershipChange, MembershipRefusal, NewMember } from "./membership.ts";
export * from "./message.ts";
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
export type { SnapshotDemand } from "./snapshot_demand.ts";
export * from "./persist.ts";
export type { LogRepair } from "./repair.ts";
export * from "./repair_message.ts";
export type { ChangeResult } from "./membership_change.ts";
export type { ReadState } from "./pending_reads.ts";
export { namesOtherDirectories, provesLoss, RESTORED_INDEX_MIN, type Roster } from "./roster.ts";
export * from "./snapshot.ts";
export * from "./deprecated.ts";
export type * from "./report_message.ts";
export { quorumValue } from "./quorum.ts";
