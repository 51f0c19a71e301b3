// The parts from which a node is built.

import type { Instant, Storage, Transport } from "@raftkv/core";
import type { HostJson } from "@raftkv/core/api";
import type { Hono } from "hono";
import type { Configuration, Entry, Member, NodeId, StoredEntry } from "@raftkv/core/raft";
import type { Replica, StateMachine, StateRestorer } from "@raftkv/core/replica";
import type { ScheduledBackups } from "../backups/schedule.ts";
import type { Origins } from "../config/origins.ts";
import type { PinnedMemory } from "../flow/mod.ts";
import type { Clock } from "../host/host.ts";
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

/**
 * A state machine, and everything in which a node depends on its kind. There are two kinds: the
 * key-value store (store_api.ts) and the machine of a program (program_api.ts).
 */
export interface ReplicatedMachine<Result, Api extends NodeApi<Result> = NodeApi<Result>> {
  /** The state machine in its initial state; the node restores a snapshot into it. */
  readonly machine: StateMachine<Result> & { readonly storeId: string | null };
  /** Creates the services and the API in front of the replica. */
  readonly createApi: (options: NodeServiceOptions<Result>) => Api;

  /**
   * Whether the first command in the recovered log shows that another kind of machine wrote it. If
   * there is a snapshot, the machine has restored it.
   */
  readonly isForeign: (command: Entry, log: { readonly hasSnapshot: boolean }) => boolean;
  /** Checks the entries after the restored snapshot, and throws to refuse them. */
  readonly checkLog?: (entries: Iterable<StoredEntry>) => void;
  /** Returns the cluster version that an entry sets; 0 if it sets none. */
  readonly versionSetBy: (entry: Entry) => number;
  /** Reads the time for the replica, which includes the timestamp of new entries. */
  readonly now: (clock: Clock) => Instant;

  /**
   * Whether the next release may apply the logged commands differently. A snapshot then never gives
   * way to the log: followers get it instead of older entries, and a stop waits for it.
   */
  readonly mayChange: boolean;
  /** Whether the node may free the buffers of a snapshot after writing them. */
  readonly freesSnapshots: boolean;
  /** Encodes the current state for a backup, in slices. */
  readonly backupSlices: () => Iterable<Uint8Array>;
  /** Returns a checker for the state in a backup. */
  readonly backupVerifier: () => StateRestorer;
  /** Hashes the contents in steps. Without it, members compare only commands and results. */
  readonly hashContents?: () => Iterator<unknown, string>;

  /** Whether the log level `debug` reports each request. */
  readonly logsRequests: boolean;
  /** Returns the approximate size of a snapshot. */
  readonly stateBytes: () => number;
  /** Describes the memory that a view of the current state keeps alive. */
  readonly pinView: () => PinnedMemory;
  /** Returns why the state cannot be saved, if it cannot. */
  readonly unsavedState?: () => HostJson["unsavedState"];
  /** The version in effect and the newest declared one, if the machine has versions of its own. */
  readonly versions?: { readonly version: number; readonly versionMax: number };
}

/** The services of a node, and the interfaces through which clients reach them. */
export interface NodeApi<Result> extends Services<NodeService<Result>> {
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
}
