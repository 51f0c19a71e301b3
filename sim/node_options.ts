// Options of a simulated node.

import type { Random } from "@raftkv/core";
import type { Configuration, FlowControlOptions, NodeId, RaftTiming } from "@raftkv/core/raft";
import type { Reply, Reporting, StateMachine } from "@raftkv/core/replica";
import type { SimulatedDisk } from "./storage/disk.ts";
import type { EventQueue } from "./clock/event_queue.ts";
import type { Network } from "./cluster/network.ts";
import type { NodeStorage, StorageEvents } from "./storage/node_storage.ts";
import type { SimulationObservers } from "./observe/observer.ts";

/** The version and the quota that a node reports to the others. */
export type NodeReport = Omit<Reporting, "isUnderstoodBy">;

/** Its parts and its surroundings. */
export interface SimulatedNodeOptions<Result> {
  /** Its name. */
  readonly id: NodeId;
  /** The members of the new cluster. */
  readonly configuration: Configuration;
  /** Heartbeats and timeouts. */
  readonly timing: RaftTiming;
  /** Bounds of unacknowledged messages. */
  readonly windows: FlowControlOptions;
  /** Applied bytes of log after which a snapshot is due. */
  readonly snapshotLogBytesMin: number;
  /** Makes the empty state machine of each start. */
  readonly createMachine: () => StateMachine<Result>;
  /** Whether a peer exchanges reports. Default: none does. */
  readonly hasReports?: (peer: NodeId) => boolean;
  /** Whether a node, this one or a peer, reads the ids of proposals. Default: none does. */
  readonly readsProposalIds?: (id: NodeId) => boolean;
  /** The node's source of chance. */
  readonly random: Random;
  /** Events to come. */
  readonly queue: EventQueue;
  /** Carries its messages. */
  readonly network: Network;
  /** Makes its disk, which keeps `ledger` up to date. */
  readonly createStorage: (ledger: SimulatedDisk, events: StorageEvents) => NodeStorage;
  /** Size of a snapshot's chunks in bytes. */
  readonly snapshotChunkBytes: number;
  /** A request has ended. */
  readonly onReply: (reply: Reply<Result>) => void;
  /** The node has had a turn, and has run for so long by its clock. */
  readonly onTurn: (turn: { readonly nowMs: number; readonly runningMs: number }) => void;
  /** The node can go on no more, for this reason: it must be treated as crashed. */
  readonly onHalted: (id: NodeId, error: unknown) => void;
  /** Watch over the rules. */
  readonly witnesses: SimulationObservers;
}
