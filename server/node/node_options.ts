// The parts from which a node is built.

import type { Storage, Transport } from "@raftkv/core";
import type { Hono } from "hono";
import type { Configuration, Member, NodeId, StoredEntry } from "@raftkv/core/raft";
import type { Replica, StateMachine } from "@raftkv/core/replica";
import type { NodeBackups } from "../backups/node_backups.ts";
import type { Origins } from "../config/origins.ts";
import type { DiskOperations } from "../flow/disk_operations.ts";
import type { ClientSocket } from "../listener/client_socket.ts";
import type { GrpcHandler } from "../listener/grpc.ts";
import type { HttpRequest } from "../listener/message.ts";
import type { NodeListener } from "../listener/options.ts";
import type { NodeReports } from "../service/reports/node_reports.ts";
import type { Services } from "../service/services.ts";
import type { DirectSessions } from "../session/direct_sessions.ts";
import type { NodePart } from "./node_parts.ts";
import type { NodeService } from "./node_service.ts";
import type { NodeResources, ReplicatedMachine } from "./replicated_machine.ts";

/** The services of a node, and the interfaces through which clients reach them. */
export interface NodeApi<Result> extends Services<NodeService<Result>> {
  readonly reports: NodeReports;
  /** The backup schedule, which the node must start; null if it writes no backups. */
  readonly backups: NodeBackups | null;
  /** The HTTP API. */
  readonly app: Hono;
  /** Opens a session for the calls of the embedding program. Only a key-value node has it. */
  readonly openSession?: DirectSessions["open"];
  /** Serves a client's WebSocket. */
  readonly acceptClient: (socket: ClientSocket, request: HttpRequest) => void;
  readonly serveGrpc: GrpcHandler;
  /**
   * The lifecycle hooks of the service and the interfaces, in the order in which the node calls
   * them.
   */
  readonly parts: readonly NodePart[];
  /**
   * Saves further state, such as a snapshot, after the replica has stopped cleanly.
   *
   * @throws {LostLogError} if the data directory is gone
   */
  readonly saveAtStop?: () => Promise<void>;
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
export interface NodeOptions<Result, Api extends NodeApi<Result> = NodeApi<Result>>
  extends NodeResources {
  readonly replicated: ReplicatedMachine<Result, Api>;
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
  /** Tracks what the store does on the disk. */
  readonly diskOperations: DiskOperations;
  /** The recovered entries after the snapshot that are corrupt, or that `isNeededAtStart` selects. */
  readonly startEntries: readonly StoredEntry[];
  /** The memory for the newest log entries, in bytes. */
  readonly logMemoryBytes: number;
}
