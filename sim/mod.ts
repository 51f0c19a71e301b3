/**
 * A deterministic simulator for tests of RaftKV and of your own state machine. It runs the
 * production replica in virtual time, on a network and disks that fail on demand.
 *
 * Use {@linkcode Cluster} to script one scenario. Use {@linkcode runSeed} to run the random faults
 * and client requests that a seed chooses, and to check the outcome.
 *
 * @module
 */

export { NodeClock } from "./clock/clock.ts";
export { BaseCluster } from "./cluster/base_cluster.ts";
export type { BaseClusterOptions, ClusterParts } from "./cluster/options.ts";
export { Cluster, type ClusterOptions } from "./cluster/cluster.ts";
export { SimulatedDisk } from "./storage/disk.ts";
export { EventQueue } from "./clock/event_queue.ts";
export { ModelStorage, type ModelStorageOptions } from "./storage/model_storage.ts";
export {
  CALM_NETWORK,
  type Deliver,
  Network,
  type NetworkOptions,
  type Packet,
  type Path,
} from "./cluster/network.ts";
export { SimulatedNode } from "./cluster/node.ts";
export type { SimulatedNodeOptions } from "./node_options.ts";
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
export { CoverageMarks, WORLD_MARKS, type WorldMark } from "./run/coverage_marks.ts";
export { FileStorage, type FileStorageOptions } from "./storage/file_storage.ts";
export { type BitFlip, StoredFiles } from "./storage/stored_files.ts";
export { type RunOptions, runSeed, type SeedReport } from "./run/run.ts";
export { describePlan, type Plan, type PlanLimits, planOf } from "./run/plan.ts";
export { type FaultClass, FaultPhase, type FaultState, type World } from "./faults/fault.ts";
export { FAULT_CLASSES } from "./faults/faults.ts";
export { shrinkRun, type Shrunk } from "./run/shrink.ts";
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
export type { NodeReport } from "./node_options.ts";
export { KV } from "./workload/kv_workload.ts";

// Deprecated aliases, kept so that programs that import them still compile.
export {
  /** @deprecated Renamed to {@linkcode Path}. */
  type Path as Way,
} from "./cluster/network.ts";
export {
  /** @deprecated Renamed to {@linkcode FaultPhase}. */
  FaultPhase as Storm,
  /** @deprecated Renamed to {@linkcode FaultState}. */
  type FaultState as StormState,
} from "./faults/fault.ts";
export {
  /** @deprecated Renamed to {@linkcode InvariantChecker}. */
  InvariantChecker as Observer,
} from "./invariants/invariant_checker.ts";
export {
  /** @deprecated Renamed to {@linkcode ObservableDisk}. */
  type ObservableDisk as ObservedDisk,
  /** @deprecated Renamed to {@linkcode ObservableNode}. */
  type ObservableNode as Observed,
} from "./observe/observable_node.ts";
export {
  /** @deprecated Renamed to {@linkcode EnvironmentObserver}. */
  type EnvironmentObserver as SurroundingsWitness,
  /** @deprecated Renamed to {@linkcode NodeInput}. */
  type NodeInput as Told,
  /** @deprecated Renamed to {@linkcode NodeObserver}. */
  type NodeObserver as NodeWitness,
  /** @deprecated Renamed to {@linkcode SimulationObserver}. */
  type SimulationObserver as Witness,
  /** @deprecated Renamed to {@linkcode SimulationObservers}. */
  SimulationObservers as Witnesses,
} from "./observe/observer.ts";
export {
  /** @deprecated Renamed to {@linkcode WorkloadOptions}. */
  type WorkloadOptions as WorkloadParts,
} from "./run/workload.ts";
export {
  /** @deprecated Renamed to {@linkcode FileStorageOptions}. */
  type FileStorageOptions as FileStorageParts,
} from "./storage/file_storage.ts";
export {
  /** @deprecated Renamed to {@linkcode CoverageMarks}. */
  CoverageMarks as MarkWatch,
} from "./run/coverage_marks.ts";
export {
  /** @deprecated Renamed to {@linkcode ModelStorage}. */
  ModelStorage as LedgerStorage,
  /** @deprecated Renamed to {@linkcode ModelStorageOptions}. */
  type ModelStorageOptions as LedgerStorageParts,
} from "./storage/model_storage.ts";
export {
  /** @deprecated Renamed to {@linkcode BitFlip}. */
  type BitFlip as BitPlace,
} from "./storage/stored_files.ts";
