/**
 * The replica: Raft, a state machine and the clients that wait on both, without IO.
 *
 * `replica.ts` takes the inputs, and `components.ts` creates the parts that handle them:
 *
 * - `requests/`: writes, reads and administrative requests, and their way to the leader
 * - `members/`: the members' reports of versions, clocks and quotas, and their replacement
 * - `snapshots/`: taking snapshots, and repairing corrupt data from peers
 * - `startup/`: what keeps a starting node from serving an old state or a second store
 * - `checks/`: comparisons of the replicas' hashes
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
export { healingChange } from "./members/healing.ts";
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
} from "./inputs_and_outputs.ts";
export type { ReplicaOptions, Reporting } from "./options.ts";
export type { RaftView } from "./raft_view.ts";
export { Replica } from "./replica.ts";
export { StateDivergedError } from "../raft/errors.ts";
export { SecondStoreGuard, type SecondStoreGuardOptions } from "./startup/second_store_guard.ts";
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
export { verifiedSlices } from "./snapshots/verified_slices.ts";
export { SNAPSHOT_RETRY_MS } from "./snapshots/snapshot_policy.ts";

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
} from "./inputs_and_outputs.ts";
