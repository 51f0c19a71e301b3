/**
 * The replica: Raft, a state machine and the clients that wait on both, without IO.
 *
 * @module
 */

export {
  type EmptyNode,
  type Fence,
  type HealingStep,
  nextHealingStep,
  type Survey,
} from "../identity/stop_decision.ts";
export type { RosterAnswer } from "../identity/member_list.ts";
export { healingChange } from "./healing.ts";
export type {
  ContentAgreement,
  ContentStatus,
  Corruption,
  Input,
  MemberStatus,
  ReadMode,
  ReadTimings,
  ReceivedReport,
  ReplicaReady,
  Reply,
  RequestFailure,
  RequestId,
  StateSnapshot,
  StorageTask,
  WriteTrace,
} from "./messages.ts";
export type { ReplicaOptions, Reporting } from "./options.ts";
export type { RaftView } from "./raft_view.ts";
export { Replica } from "./replica.ts";
export { StateDivergedError } from "../raft/errors.ts";
export { SecondStoreGuard, type SecondStoreGuardOptions } from "./second_store_guard.ts";
export type {
  Admission,
  CommandCopies,
  LeaderTime,
  MemoryLimit,
  QuorumTime,
  ReportedQuota,
  StateMachine,
  StateRestorer,
} from "./state_machine.ts";
export { verifiedSlices } from "./verified_snapshot.ts";
export { SNAPSHOT_RETRY_MS } from "./snapshot_policy.ts";

// Earlier names. Programs that use them keep working.
export {
  /** @deprecated Renamed to {@linkcode Corruption}. */
  type Corruption as Damage,
  /** @deprecated Renamed to {@linkcode ReadTimings}. */
  type ReadTimings as ReadMoments,
  /** @deprecated Renamed to {@linkcode ReplicaReady}. */
  type ReplicaReady as Outbox,
  /** @deprecated Renamed to {@linkcode StateSnapshot}. */
  type StateSnapshot as StateCapture,
  /** @deprecated Renamed to {@linkcode StorageTask}. */
  type StorageTask as HostTask,
} from "./messages.ts";
