// The services: the node as HTTP, WebSockets, Deno KV and etcd's API see it. There are three, for the
// store, for administration and for reports, and a handler takes the one that it uses. ../node/ builds
// them, and the folders here have the parts:
//
//   calls/      checks the permissions of a call, runs it, and turns its result into a response
//   requests/   hands writes and reads to the replica, and waits for its replies
//   watches/    delivers the changes of the store
//   reports/    describes the node: health, metrics, its host and backups
//
// A PUT takes this way, and its result returns through the callbacks of the same parts:
//
// 1. ../listener/ reads the request, and ../http/ routes it and identifies the caller.
// 2. ../operations/ validates its fields, and makes a call with a command.
// 3. calls/service_call.ts checks the caller's permissions.
// 4. requests/proposer.ts encodes the command. A costly one waits for admission (../flow/mod.ts).
// 5. ../node/replica_loop.ts gives it to the replica, which appends it to the log or forwards it to
//    the leader (core/replica/requests/forwarding_queue.ts).
// 6. Once a quorum has the entry on disk, the state machine applies it (core/kv/). The replica's
//    reply ends the request in requests/replica_requests.ts.

import type {
  Configuration,
  Member,
  MembershipChange,
  NodeId,
  NodeStatus,
  SnapshotMeta,
  Term,
} from "@raftkv/core/raft";
import type { MemberStatus, StateSnapshot } from "@raftkv/core/replica";
import type { Caller, Command, CommandResult, KvReader } from "@raftkv/core/kv";
import type { Consistency, ResponseInfo } from "./response_info.ts";
import type { AuditLog } from "../auth/audit_log.ts";
import type { Guard } from "../auth/guard.ts";
import type { Monitor } from "../monitor/monitor.ts";
import type {
  ClusterStatusAnswer,
  HealthAnswer,
  HostJson,
  MemberJson,
  MemoryJson,
  TypeOf,
} from "@raftkv/core/api";
import type { ByteBudget, PipelinedConnection } from "../flow/mod.ts";
import type { RevisionFeed } from "./watches/revision_feed.ts";
import type { Host } from "../host/host.ts";

/** The consistency that a read asks for. */
export interface ReadConsistency {
  readonly consistency: Consistency;
  /** The largest age of the state that a stale read may see, in milliseconds. */
  readonly maxStalenessMs?: number;
  /** The read waits until the node has applied this revision. */
  readonly minRevision?: number;
  /**
   * Whether the read needs only the member list. A node serves a stale read of that even before it
   * has caught up.
   */
  readonly isOfMembers?: boolean;
}

/**
 * The default timeout of a request, in milliseconds. Deno KV, etcd's store methods and the status
 * request have their own.
 */
export const TIMEOUT_MS_DEFAULT = 5_000;

/** The time limit of a call. */
export interface TimeLimit {
  /** Milliseconds from the call to its end. */
  readonly timeoutMs: number;
}

/** Options of a call. */
export interface CallOptions extends TimeLimit {
  /** Whether the result includes timings. */
  readonly explain?: boolean;
  /** The sender of a command; the node itself if not given. */
  readonly caller?: Caller;
  /**
   * The pipelined connection of a client that sends many calls at a time, such as a WebSocket. Its
   * writes keep their order in the write queue, except that lease renewals may overtake others. Its
   * reads keep their order while they are paced. A read does not wait for an earlier write.
   */
  readonly client?: PipelinedConnection | undefined;
  /**
   * Identifies the connection if `client` is not set. The write queue treats the writes of one
   * connection as one flow.
   */
  readonly connection?: object | undefined;
  /** Called once a write has its place among those of its connection. */
  readonly onQueued?: (() => void) | undefined;
}

/** Callbacks for the end of a call, of which one is called once. They cost less than a promise. */
export interface Callbacks<Result> {
  /** Takes the result, and details of how the node served the call. */
  readonly resolve: (result: Result, served?: ResponseInfo) => void;
  /** Takes the error: an `ApiError`, or an unexpected exception. */
  readonly reject: (thrown: unknown) => void;
}

/** The whole store at one revision. */
export interface StoreView extends StateSnapshot {
  readonly revision: number;
  /** The id of the store; null if it has none yet. */
  readonly storeId: string | null;
}

/** Options for capturing the state for a backup. */
export interface BackupCaptureOptions extends TimeLimit {
  /** The consistency of the read that captures the state; linearizable by default. */
  readonly consistency?: "linearizable" | "stale";
}

/** A change of the members. */
export interface MembershipChangeRequest {
  /** Takes effect as a whole or not at all. */
  readonly change: MembershipChange;
  /** The log index of the configuration that the change is based on; null for any. */
  readonly expectedIndex: number | null;
}

/** The leader after a transfer. */
export interface NewLeader {
  readonly leaderId: NodeId;
  readonly term: Term;
}

/** The members of the cluster. */
export interface Membership {
  /** The log index of the configuration. */
  readonly index: number;
  /** Whether the node knows that this configuration is committed. */
  readonly isCommitted: boolean;
  /** The present members and their roles. */
  readonly configuration: Configuration;
}

/**
 * The result of probing a URL. `run` is the id of the process there if it asks to join or to heal,
 * and null for any other process. `reason` says why nothing responded.
 */
export type ProcessProbeResult = { readonly run: string | null } | { readonly reason: string };

/** The services of a node. */
export interface Services<Service = StoreService> {
  /** The service of the state machine: the store, unless a program has its own. */
  readonly service: Service;
  readonly admin: AdminService;
  readonly reports: ReportService;
  /** Whether the request comes from the node's own process, which takes objects in place of JSON. */
  readonly isDirect?: boolean;
}

/**
 * A node with any state machine, as request handling and reports use it: permission checks,
 * memory limits, and the facts for response headers, status and metrics.
 */
export interface ServingNode {
  /** The node's access to time, randomness and files. */
  readonly host: Host;
  readonly nodeId: string;
  readonly clusterId: string;
  /** The id of the store; null until a leader has committed one. */
  readonly storeId: string | null;
  /** Whether the node has begun to shut down. */
  readonly isStopping: boolean;
  /**
   * The leader whose writes reach this node. It is null if the node knows no leader, follows one while
   * its own disk hangs, or cannot read the entries that it must apply. The node may then miss
   * revisions, so watches and waiting calls should move to another node.
   */
  readonly servingLeaderId: NodeId | null;
  /** Checks the permissions of callers. */
  readonly guard: Guard;
  /** The memory for large requests and responses. */
  readonly budget: ByteBudget;
  /** The audit log; null without a data directory, and with a custom state machine. */
  readonly auditLog: AuditLog | null;
  /** Measures the node and its requests. */
  readonly monitor: Monitor;
  /** Whether the node is stopping because it is no longer a member of the cluster. */
  readonly isRemoved: boolean;
  /** Whether the node lost its state to corruption and has not received a snapshot yet. */
  readonly isStateLost: boolean;
  /** The memory use and quota of the key-value store; absent for any other state machine. */
  readonly memory?: MemoryJson | undefined;
  /** The approximate size of a snapshot of its state. */
  readonly stateBytes: number;
  /** The cluster version that the node has applied. */
  readonly clusterVersion: number;
  /** The version of a program's own state machine; absent for the key-value store. */
  readonly machineVersion?: number | undefined;
  /** Why the node cannot save a snapshot of a program's own state machine; absent if it can. */
  readonly unsavedState?: HostJson["unsavedState"];

  /** Calls back when a read with this consistency may see the node's state. */
  readThen(consistency: ReadConsistency, options: CallOptions, callbacks: Callbacks<unknown>): void;

  /** Returns the node's own status, such as its role, term, leader and log indexes. */
  status(): NodeStatus;

  /** Returns all members in order of their ids. */
  members(): readonly Member[];

  /** Returns the members in the node's log. */
  membership(): Membership;

  /** Whether a member is a learner whose quota is too small for the state. */
  lacksMemory(member: NodeId): boolean;

  /** Asks every member for its status. Rejects if the node stops or is overloaded. */
  memberStatuses(limit: TimeLimit): Promise<readonly MemberStatus[]>;
}

/** Writes, reads and watches the key-value store. */
export interface StoreService extends ServingNode {
  /** The memory use and quota of the store. */
  readonly memory: MemoryJson;

  /**
   * Proposes a command to the leader and calls back with its result, or with a failure such as a
   * timeout. A follower may get the result before it has applied the command itself.
   * The `outcome` of the error says whether the command may have been applied.
   */
  proposeThen(command: Command, options: CallOptions, callbacks: Callbacks<CommandResult>): void;

  /**
   * Calls back when a read with this consistency may see the node's state. The callback must read at once,
   * since the reader always shows the latest state.
   */
  readThen(
    consistency: ReadConsistency,
    options: CallOptions,
    callbacks: Callbacks<KvReader>,
  ): void;

  /** The revisions that the node applies, for watches. */
  readonly events: RevisionFeed;

  /** Returns the date that the clocks of a majority have reached, if that many have reported it. */
  majorityDateMs(): number | undefined;
}

/** Serves administrative requests. */
export interface AdminService {
  /**
   * Makes a read, and returns an immutable view of the whole state, as a backup needs it. The caller
   * must dispose of `slices.view`.
   *
   * @throws {ApiError} if the read fails
   */
  capture(options: BackupCaptureOptions): Promise<StoreView>;

  /**
   * Writes a snapshot of the present state to the node's disk and removes log entries that an earlier one
   * covers.
   *
   * @throws {ApiError} if the disk has no space for it, or it takes too long
   */
  takeSnapshot(limit: TimeLimit): Promise<SnapshotMeta>;

  /**
   * Has all members compare their contents now.
   *
   * @throws {ApiError} if the cluster cannot compare, or it takes too long
   */
  compareContents(limit: TimeLimit): Promise<TypeOf<"ContentComparison">>;

  /** Probes a URL to find out which process responds there, to verify a request to heal. */
  runAt(url: string, limit: TimeLimit): Promise<ProcessProbeResult>;

  /**
   * Asks the leader to change the members and waits until the change is committed.
   *
   * @throws {ApiError} if the leader refuses it, or it takes too long
   */
  changeMembership(request: MembershipChangeRequest, limit: TimeLimit): Promise<Membership>;

  /**
   * Asks the leader to transfer the leadership to `target`, or to the nearest up-to-date voter if null, and
   * waits for the new leader. Another node may win the election.
   *
   * @throws {ApiError} if the leader refuses it, or it takes too long
   */
  transferLeadership(target: NodeId | null, limit: TimeLimit): Promise<NewLeader>;
}

/** Describes the node and its cluster. */
export interface ReportService {
  /** Whether the node lost its state to corruption and has not received a snapshot yet. */
  readonly isStateLost: boolean;

  /** Returns the node's health. With `needsLeader: false`, it is enough that it can serve stale reads. */
  health(options?: { readonly needsLeader: boolean }): HealthAnswer;

  /** Returns all metrics, in the text format of Prometheus. */
  metrics(): Promise<string>;

  /**
   * Asks every member for its status. A member that does not respond is listed as unreachable.
   *
   * @throws {ApiError} if the node stops, or too many of these calls are pending
   */
  clusterStatus(
    limit: TimeLimit,
    caller: { readonly mayListTokens: boolean },
  ): Promise<ClusterStatusAnswer>;

  /** Returns the last status of a member's machine; null if it has reported none. */
  hostStatus(member: NodeId): HostJson | null;

  /**
   * Returns what a learner is waiting for: a `connection`, the `log` or a larger `quota`. It is
   * undefined for a voter, and for a learner that is meant to stay one and has enough memory.
   */
  learnerWait(member: NodeId, configuration: Configuration): MemberJson["waitsFor"];
}
