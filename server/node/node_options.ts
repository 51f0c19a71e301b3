// The parts from which a node is built.

import type { Storage, Transport } from "@raftkv/core";
import type { Hono } from "hono";
import type { Configuration, Entry, Member, NodeId, StoredEntry } from "@raftkv/core/raft";
import type { Replica, StateMachine } from "@raftkv/core/replica";
import type { ScheduledBackups } from "../backups/schedule.ts";
import type { Origins } from "../config/origins.ts";
import type { ClientSocket } from "../listener/client_socket.ts";
import type { GrpcHandler } from "../listener/grpc.ts";
import type { HttpRequest } from "../listener/message.ts";
import type { NodeListener } from "../listener/options.ts";
import type { NodeReports } from "../service/reports/node_reports.ts";
import type { Services } from "../service/services.ts";
import type { AddSessionProposalWaiter } from "../service/requests/proposal_listeners.ts";
import type { DirectCalls } from "./direct_calls.ts";
import type { NodePart } from "./node_parts.ts";
import type { NodeResources, NodeService, NodeServiceOptions } from "./node_service.ts";

/** The checks that a state machine applies to the recovered log when its node starts. */
export interface RecoveredLogChecks {
  /** Whether a command in the log was certainly written by a different kind of state machine. */
  readonly isForeign?: (command: Entry) => boolean;
  /**
   * Checks the entries after the restored snapshot before the node serves, and throws to refuse
   * them.
   */
  readonly checkLog?: (entries: Iterable<StoredEntry>) => void;
}

/** The services of a node, and the interfaces through which clients reach them. */
export interface NodeApi<Service> extends Services<Service> {
  readonly reports: NodeReports;
  /** The backup schedule, which the node must start; null if it writes no backups. */
  readonly backups: ScheduledBackups | null;
  /** The HTTP API. */
  readonly app: Hono;
  /** Serves a call of the embedding program without HTTP. Only a key-value node has it. */
  readonly sendDirect?: DirectCalls["send"];
  /**
   * Lets the embedding program yield to the event loop after the Hono app has built a long
   * response, so that it continues outside the scheduler's slice.
   */
  readonly yieldToSockets?: DirectCalls["yieldToSockets"];
  /**
   * Tells the embedding program when the replica has taken a write, so that it can keep its writes
   * in order.
   */
  readonly whenProposed?: AddSessionProposalWaiter;
  /** Serves a client's WebSocket. */
  readonly acceptClient: (socket: ClientSocket, request: HttpRequest) => void;
  readonly serveGrpc: GrpcHandler;
  /**
   * The lifecycle hooks of the service and the interfaces, in the order in which the node calls
   * them.
   */
  readonly parts: readonly NodePart[];
}

/** The state machine that a node replicates, and its API. */
export interface ReplicatedMachine<Result, Service extends NodeService<Result>>
  extends RecoveredLogChecks {
  /** The state machine in its initial state; the node restores a snapshot into it. */
  readonly machine: StateMachine<Result>;
  /**
   * Whether the node may free a snapshot's buffers after writing them. It must not for a custom
   * state machine, whose buffers belong to the program.
   */
  readonly freesSnapshots?: boolean;
  /** Creates the API in front of the replica. */
  readonly createApi: (options: NodeServiceOptions<Result>) => NodeApi<Service>;
}

/** The parts that the event loop of a node drives. */
export interface ReplicaLoopParts {
  readonly replica: Replica<unknown>;
  readonly machine: StateMachine<unknown>;
  readonly store: Storage;
  readonly transport: Transport;
  /** Identifies the data directory; undefined without one. */
  readonly incarnation: string | undefined;
}

/** Everything that a node consists of. */
export interface NodeOptions<Result, Service extends NodeService<Result>>
  extends NodeResources, ReplicatedMachine<Result, Service> {
  readonly origins: Origins;
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** Identifies the data directory; undefined without one. */
  readonly incarnation: string | undefined;
  /** The URL under which others reach the node. */
  readonly url: string;
  /** The members before the first entry of the log. */
  readonly initialConfiguration: Configuration;
  /** The members according to another node, for a node whose own log has no configuration yet. */
  readonly knownMembers: readonly Member[];
  /** URLs of nodes that may know the members. */
  readonly urls: readonly string[];
  /** The node's port; null if only its own program can reach it. */
  readonly listener: NodeListener | null;
  readonly store: Storage;
}
