/**
 * A deterministic simulator for tests of RaftKV and of your own state machine. It runs the
 * production replica in virtual time, on a network and disks that fail on demand.
 *
 * Use {@linkcode Cluster} to script one scenario. Use {@linkcode runSeed} to run the random faults
 * and client requests that a seed chooses, and to check the outcome.
 *
 * @module
 */

export { NodeClock, SIMULATION_START_DATE_MS } from "./clock/clock.ts";
export { BaseCluster } from "./cluster/base_cluster.ts";
export type { BaseClusterOptions, ClusterParts } from "./cluster/options.ts";
export { Cluster, type ClusterOptions } from "./cluster/cluster.ts";
export { SimulatedDisk } from "./storage/disk.ts";
export { EventQueue } from "./clock/event_queue.ts";
export type { ModelStorageOptions } from "./storage/model_storage.ts";
export {
  CALM_NETWORK,
  type Deliver,
  Network,
  type NetworkOptions,
  type Packet,
  type Path,
} from "./cluster/network.ts";
export { SimulatedNode } from "./cluster/node.ts";
export type { NodeReport, SimulatedNodeOptions } from "./node_options.ts";
export type { NodeStorage, StorageEvents } from "./storage/node_storage.ts";
export type { ObservableDisk, ObservableNode } from "./observe/observable_node.ts";
export { InvariantChecker, type Sightings } from "./invariants/invariant_checker.ts";
export {
  type OpenRequest,
  type RequestEnd,
  type RequestOptions,
  Requests,
} from "./cluster/requests.ts";
export { Marks } from "./observe/marks.ts";
export { WORLD_MARKS } from "./run/coverage_marks.ts";
export { FileStorage } from "./storage/file_storage.ts";
export { StoredFiles } from "./storage/stored_files.ts";
export { runSeed, type SeedReport } from "./run/run.ts";
export { describePlan, type PlanLimits, planOf } from "./run/plan.ts";
export { FAULT_CLASSES } from "./faults/faults.ts";
export { shrink, type ShrinkableSimulator, shrinkRun, type Shrunk } from "./run/shrink.ts";
export type { Violation, Workload, WorkloadKind, WorkloadOptions } from "./run/workload.ts";
export { SaveQueue } from "./cluster/save_queue.ts";
export { Trace, type TracedMessage } from "./observe/trace.ts";
export {
  type DiskEvent,
  type EnvironmentObserver,
  type NodeInput,
  type NodeObserver,
  type SimulationObserver,
  SimulationObservers,
} from "./observe/observer.ts";
export { KV } from "./workload/kv_workload.ts";
export { randomExponentialMs, randomLogUniform } from "./clock/chance.ts";
export { DurableBeforePromisedRule } from "./invariants/durable_promises.ts";
export { DurableTermRule } from "./invariants/durable_terms.ts";
export { OneVotePerTermRule } from "./invariants/one_vote.ts";
export {
  checkAndRecordLastApplied,
  checkRecoveredAndAdoptSnapshot,
} from "./storage/check_recovered.ts";
export { type DiskWait, vfsWithLatency } from "./storage/virtual_vfs.ts";
export { readWholeLog } from "./storage/whole_log.ts";
