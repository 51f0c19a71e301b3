// The options with which `BaseCluster` creates each `SimulatedNode`: the settings of its replica,
// the simulated environment, and the callbacks through which the node reports to the cluster.

import type { Random } from "@raftkv/core";
import type { Configuration, FlowControlOptions, NodeId, RaftTiming } from "@raftkv/core/raft";
import type { Reply, Reporting, StateMachine } from "@raftkv/core/replica";
import type { SimulatedDisk } from "./storage/disk.ts";
import type { EventQueue } from "./clock/event_queue.ts";
import type { Network } from "./cluster/network.ts";
import type { NodeStorage, StorageEvents } from "./storage/node_storage.ts";
import type { SimulationObservers } from "./observe/observer.ts";

/**
 * What a node reports to its peers: the newest state version that it agrees to, and its memory
 * quota.
 */
export type NodeReport = Reporting;

/** The settings, the environment and the callbacks of a simulated node. */
export interface SimulatedNodeOptions<Result> {
  /** The id of the node. */
  readonly id: NodeId;
  /** The configuration with which the cluster was created. */
  readonly configuration: Configuration;
  /** The node's heartbeat interval and election timeouts. */
  readonly timing: RaftTiming;
  /** The limits of flow control, such as the number of unacknowledged messages. */
  readonly windows: FlowControlOptions;
  /**
   * The bytes of applied log after which a snapshot is due. It may begin earlier or later; see
   * `SnapshotPolicy`.
   */
  readonly snapshotLogBytesMin: number;
  /** The memory for the newest log entries, in bytes; undefined for that of production. */
  readonly logMemoryBytes: number | undefined;
  /** Creates an empty state machine. The node calls it at each start. */
  readonly createMachine: () => StateMachine<Result>;
  /** The random generator that the node draws from. */
  readonly random: Random;
  /** The event queue of the simulation, which keeps virtual time. */
  readonly queue: EventQueue;
  /** The network that carries the node's messages. */
  readonly network: Network;
  /**
   * Creates the node's storage. The storage must keep `ledger`, the simulator's record of the
   * node's durable state, up to date.
   */
  readonly createStorage: (ledger: SimulatedDisk, events: StorageEvents) => NodeStorage;
  /** The largest snapshot chunk that the node sends in one message, in bytes. */
  readonly snapshotChunkBytes: number;
  /** Called when the node replies to a client's request. */
  readonly onReply: (reply: Reply<Result>) => void;
  /**
   * Called each time the node has processed its inputs. `nowMs` is the node's monotonic clock, and
   * `runningMs` is that reading minus the time for which the node was paused.
   */
  readonly onTurn: (turn: { readonly nowMs: number; readonly runningMs: number }) => void;
  /** Called when a fatal error halts the node. The callback must crash the node. */
  readonly onHalted: (id: NodeId, error: unknown) => void;
  /** The observers to which the node reports its events, such as the invariant checker. */
  readonly witnesses: SimulationObservers;
}
