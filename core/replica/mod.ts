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

export { type EmptyNode, nextHealingStep, type Survey } from "../identity/stop_decision.ts";
export type { RosterAnswer } from "../identity/member_list.ts";
export { healingChange, memberReplacementChange } from "./members/healing.ts";
export type {
  ContentStatus,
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
export type { Reporting } from "./options.ts";
export { Replica } from "./replica.ts";
export { StateDivergedError } from "../raft/errors.ts";
export { SecondStoreGuard } from "./startup/second_store_guard.ts";
export type {
  Admission,
  CommandCopies,
  LeaderTime,
  MemoryLimit,
  StateMachine,
  StateRestorer,
} from "./state_machine.ts";
export { verifiedSlices } from "./snapshots/verified_slices.ts";
export { SNAPSHOT_RETRY_MS } from "./snapshots/snapshot_policy.ts";
export { isLearnerQuotaTooSmall } from "./members/learner_quota.ts";
export { FORWARDING_QUEUE_REQUESTS_MAX } from "./requests/forwarding_queue.ts";
// Clients load `identity/mod.ts`, which must therefore not lead to Raft.
export {
  decideWhetherNodeMustStop,
  type IdentityDecision,
  type IdentityObservation,
  type NodeWithClusterSetting,
  type OwnMembership,
  type QuorumConfirmedMemberList,
  type StopDecision,
} from "../identity/stop_decision.ts";
export { loadedSlices, type StateView, type WithView } from "./state_view.ts";
