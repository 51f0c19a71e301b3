// The options of `BaseCluster`. A test sets `BaseClusterOptions`, usually through `Cluster`. Code
// that builds a kind of cluster, such as `Cluster` or the playground, supplies `ClusterParts`.

import type { Configuration, FlowControlOptions, NodeId, RaftTiming } from "@raftkv/core/raft";
import type { StateMachine } from "@raftkv/core/replica";
import type { NodeReport } from "../node_options.ts";
import type { NodeObserver } from "../observe/observer.ts";
import type { ModelStorageOptions } from "../storage/model_storage.ts";
import type { NodeStorage } from "../storage/node_storage.ts";
import type { NetworkOptions } from "./network.ts";

/** Options of a simulated cluster. */
export interface BaseClusterOptions<Result> {
  /** The seed of the cluster's random generator. The same seed gives the same run. */
  readonly seed: number;
  /** Makes the empty state machine of a node that starts. */
  readonly createMachine: () => StateMachine<Result>;
  /**
   * Returns the version and quota that a node reports to its peers. `place` counts the nodes from 0
   * in the order in which they were added. Default: nodes send no reports.
   */
  readonly reportOf?: (place: number) => NodeReport | null;
  /** The delays and fault rates of the network. Default: {@linkcode CALM_NETWORK}. */
  readonly network?: NetworkOptions;
  /** The heartbeat interval and election timeouts. Default: `DEFAULT_TIMING` of the core. */
  readonly timing?: RaftTiming;
  /** The limits of flow control. Default: `DEFAULT_FLOW_CONTROL` of the core. */
  readonly windows?: FlowControlOptions;
  /**
   * The bytes of applied log after which a snapshot is due. It may begin earlier or later; see
   * `SnapshotPolicy`. Default: 1 MiB.
   */
  readonly snapshotLogBytesMin?: number;
  /** The memory for the newest log entries of a node, in bytes. Default: that of production. */
  readonly logMemoryBytes?: number | undefined;
  /** The initial limit on the time of a disk sync, in milliseconds. Default: 1. */
  readonly syncMsMax?: number;
  /** The size of a snapshot's chunks in bytes. Default: the size in production. */
  readonly snapshotChunkBytes?: number;
  /**
   * Whether the nodes' states may differ, because a test uses a faulty state machine on purpose.
   * Their states (I13) and revisions (I26) are then not compared.
   */
  readonly statesMayDiffer?: boolean;
}

/** The members and the storage of a cluster, which the creator of a `BaseCluster` supplies. */
export interface ClusterParts {
  /** The initial configuration. */
  readonly configuration: Configuration;
  /** Creates the storage of the node `id`. */
  readonly createStorage: (id: NodeId, options: ModelStorageOptions) => NodeStorage;
  /** Whether a storage error means that its node can never start again. Default: no error does. */
  readonly isCorruption?: (error: unknown) => boolean;
  /**
   * Wraps the invariant checker in an observer that calls it. Default: the checker is not wrapped.
   */
  readonly wrapChecker?: (checker: NodeObserver) => NodeObserver;
}
