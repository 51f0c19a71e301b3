// Options of a simulated cluster.

import type { Configuration, FlowControlOptions, NodeId, RaftTiming } from "@raftkv/core/raft";
import type { StateMachine } from "@raftkv/core/replica";
import type { NodeReport } from "../node_options.ts";
import type { NodeObserver } from "../observe/observer.ts";
import type { ModelStorageOptions } from "../storage/model_storage.ts";
import type { NodeStorage } from "../storage/node_storage.ts";
import type { NetworkOptions } from "./network.ts";

/** Options of a simulated cluster. */
export interface BaseClusterOptions<Result> {
  /** Decides everything that happens. */
  readonly seed: number;
  /** Makes the empty state machine of a node that starts. */
  readonly createMachine: () => StateMachine<Result>;
  /** Returns what a node reports, by its place among all from 0 on. Default: nothing. */
  readonly reportOf?: (place: number) => NodeReport | null;
  /** A calm one if not given. */
  readonly network?: NetworkOptions;
  /** The defaults of production if not given. */
  readonly timing?: RaftTiming;
  /** The defaults of production if not given. */
  readonly windows?: FlowControlOptions;
  /** Applied bytes of log after which a snapshot is due; 1 MiB if not given. */
  readonly snapshotLogBytesMin?: number;
  /** Longest time a sync takes at first, in milliseconds; 1 if not given. */
  readonly syncMsMax?: number;
  /** Size of a snapshot's chunks in bytes; that of production if not given. */
  readonly snapshotChunkBytes?: number;
  /**
   * Whether states of machines may differ, because some are wrong on purpose: I13 is then not
   * checked.
   */
  readonly statesMayDiffer?: boolean;
}

/** The parts in which kinds of clusters differ. */
export interface ClusterParts {
  /** The first members. */
  readonly configuration: Configuration;
  /** Makes the disk of a node. */
  readonly createStorage: (id: NodeId, options: ModelStorageOptions) => NodeStorage;
  /** Whether an error of a disk means that its node can never start again; none if not given. */
  readonly isCorruption?: (error: unknown) => boolean;
  /** Returns the observer that calls the invariant checker; the checker itself if not given. */
  readonly wrapChecker?: (checker: NodeObserver) => NodeObserver;
}
