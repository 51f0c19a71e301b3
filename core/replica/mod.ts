/**
 * The replica: Raft, a state machine and the clients that wait on both, without IO.
 *
 * @module
 */

export * from "./healing.ts";
export * from "./messages.ts";
export type { ReplicaOptions, Reporting } from "./options.ts";
export type { RaftView } from "./raft_view.ts";
export { Replica } from "./replica.ts";
export { StateDivergedError } from "../raft/errors.ts";
export * from "./second_store_guard.ts";
export * from "./state_machine.ts";
export * from "./verified_snapshot.ts";
export * from "./deprecated.ts";
export { SNAPSHOT_RETRY_MS } from "./snapshot_policy.ts";
