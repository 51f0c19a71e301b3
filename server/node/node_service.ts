/**
 * The node as its API sees it, whatever state machine it replicates: calls become inputs of the replica,
 * and its replies end them.
 *
 * @module
 */

import type { Hono } from "hono";
import { ApiError, FAILURES, invariant, PendingMap, type Storage, unreachable } from "@raftkv/core";
import { appliedVersionOf, oldestPeerProtocolFor, VERSIONS } from "@raftkv/core/internal";
import type { Member, NodeId, NodeStatus, SnapshotMeta } from "@raftkv/core/raft";
import type {
  Input,
  MemberStatus,
  ReceivedReport,
  Replica,
  Reply,
  RequestFailure,
  RequestId,
  StateMachine,
} from "@raftkv/core/replica";
import { GrpcError, type GrpcStream, refuseCall, STATUS } from "../listener/grpc.ts";
import type { HttpRequest } from "../listener/message.ts";
import type { ClientSocket } from "../listener/client_socket.ts";
import type {
  Callbacks,
  CallOptions,
  CaptureOptions,
  ChangeRequest,
  ClusterService,
  Membership,
  NewLeader,
  ReadConsistency,
  RunAtUrl,
  StoreView,
  TimeLimit,
} from "../service/kv_service.ts";
import {
  catchingUpFailure,
  checkMembersFit,
  membershipFailureOf,
  stateLostFailure,
  transferFailureOf,
} from "../service/refusals.ts";
import type { AuditLog } from "../auth/audit_log.ts";
import type { Guard } from "../auth/guard.ts";
import type { ScheduledBackups } from "../backups/schedule.ts";
import { hostStatusOf } from "../service/host_status.ts";
import { startBackups } from "./start_backups.ts";
import type { Credentials } from "../auth/credentials.ts";
import type { NodeConfig } from "../config/config.ts";
import type { Origins } from "../config/origins.ts";
import { runAt } from "../membership/members_client.ts";
import type { Monitor } from "../monitor/monitor.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { ByteBudget } from "../service/byte_budget.ts";
import type { Host } from "../host/host.ts";

/** Dependencies of the service of a node. */
export interface NodeServiceOptions<Result> {
  readonly host: Host;
  /** The id of the cluster. */
  readonly clusterId: string;
  /** The state machine that the replica applies entries to. */
  readonly machine: StateMachine<Result>;
  /** The replica of the node. */
  readonly replica: Replica<Result>;
  /** Its log and snapshots. What it has recovered is valid only until the node runs. */
  readonly store: Storage;
  /** Hands an input to the replica. */
  readonly push: (input: Input) => void;
  /** Reports an exception that no code expected. */
  readonly onInternalError: (thrown: unknown) => void;
  readonly config: NodeConfig;
  readonly credentials: Credentials;
  readonly origins: Origins;
  /** The budget that the service shares with the listener. */
  readonly budget: ByteBudget;
  readonly monitor: Monitor;
  /** Returns the protocol version of the link to a peer; 0 if it is not open. */
  readonly versionOf: (peer: NodeId) => number;
  readonly onEvent: (event: NodeEvent) => void;
}

/** Any reply but a failure. */
export type Success<Result> = Exclude<Reply<Result>, { kind: "failed" }>;

/** A request for the replica, and the callbacks for its end. */
export interface ReplicaRequest<Result> extends Callbacks<Success<Result>> {
  readonly inputOf: (requestId: RequestId, deadlineMs: number) => Input;
}

/** The calls that every node answers. What it replicates decides what it serves over the network. */
export abstract class NodeService<Result> implements ClusterService {
  readonly host: Host;
  readonly budget: ByteBudget;
  readonly monitor: Monitor;
  readonly #options: NodeServiceOptions<Result>;
  readonly #backups: ScheduledBackups | null;
  readonly #pending = new PendingMap<RequestId, Callbacks<Success<Result>>>();
  readonly #closed = new AbortController();
  #requests = 0;
  #reportedVersion = VERSIONS.first.state;
  #isStopping = false;
  #isRemoved = false;

  constructor(options: NodeServiceOptions<Result>) {
    this.#options = options;
    this.host = options.host;
    this.budget = options.budget;
    this.monitor = options.monitor;
    this.monitor.hostReport = () => JSON.stringify(hostStatusOf(this));
    this.#backups = startBackups(this, options);
  }

  /** The HTTP API. */
  abstract readonly app: Hono;
  abstract readonly guard: Guard;
  abstract readonly auditLog: AuditLog | null;
  abstract readonly storeId: string | null;
  abstract readonly stateBytes: number;

  abstract readThen(
    consistency: ReadConsistency,
    options: CallOptions,
    callbacks: Callbacks<unknown>,
  ): void;

  /** Serves a client's WebSocket. */
  abstract acceptClient(socket: ClientSocket, request: HttpRequest): void;

  /** Serves a call of gRPC. */
  serveGrpc(stream: GrpcStream): Promise<void> {
    return refuseCall(stream, new GrpcError(STATUS.unimplemented, "This node has no gRPC API"));
  }

  /** The oldest version of the peer protocol whose nodes can read the state. */
  get peerVersionMin(): number {
    return oldestPeerProtocolFor(this.clusterVersion);
  }

  get clusterVersion(): number {
    return appliedVersionOf(this.#options.machine);
  }

  /** Waits for the files that the service writes itself. */
  async flush(): Promise<void> {
    await this.#backups?.stop();
    await this.auditLog?.flush();
  }

  /** Saves what the next start needs beside the log. The replica has stopped cleanly. */
  async saveAtStop(): Promise<void> {}

  /** Follows the state machine: the replica has taken its inputs and may have applied entries. */
  onTurn(): void {
    if (this.clusterVersion <= this.#reportedVersion) return;
    this.#reportedVersion = this.clusterVersion;
    this.#options.onEvent({ kind: "cluster_version", version: this.clusterVersion });
  }

  get nodeId(): string {
    return this.#options.replica.id;
  }

  get clusterId(): string {
    return this.#options.clusterId;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  get isStateLost(): boolean {
    return this.#options.replica.damage.isStateLost;
  }

  /** Whether the node has caught up since its start, so that it may answer from its own state. */
  get hasState(): boolean {
    return this.#options.replica.hasState;
  }

  /**
   * Resolves when the node may answer from its own state.
   *
   * @throws {ApiError} `no_leader` if that takes too long, or the node lost its state to damage
   */
  async awaitState(limit: TimeLimit): Promise<void> {
    if (this.hasState) return;
    if (this.isStateLost) throw stateLostFailure();
    try {
      await this.replyTo(
        limit,
        (requestId, deadlineMs) => ({ kind: "await_state", requestId, deadlineMs }),
      );
    } catch (thrown) {
      throw thrown instanceof ApiError && thrown.code === "no_leader"
        ? catchingUpFailure()
        : thrown;
    }
  }

  get isShortOfRoom(): boolean {
    return this.#options.replica.isShortOfRoom;
  }

  get reports(): ReadonlyMap<NodeId, ReceivedReport> {
    return this.#options.replica.reports;
  }

  status(): NodeStatus {
    return this.#options.replica.status();
  }

  members(): readonly Member[] {
    return this.#options.replica.members;
  }

  membership(): Membership {
    const { configurationIndex, isConfigurationCommitted, configuration } = this.#options.replica;
    return { index: configurationIndex, isCommitted: isConfigurationCommitted, configuration };
  }

  lacksMemory(_member: NodeId): boolean {
    return false;
  }

  async runAt(url: string, { timeoutMs }: TimeLimit): Promise<RunAtUrl> {
    const { host, credentials } = this.#options;
    return await runAt(url, { host, credentials, timeoutMs, signal: this.#closed.signal });
  }

  async changeMembership(
    { change, expectedIndex }: ChangeRequest,
    limit: TimeLimit,
  ): Promise<Membership> {
    checkMembersFit(this.members(), [...change.add, ...change.move]);
    const [first, ...others] = this.members();
    // After a restart, a node without a directory has forgotten its vote and could vote twice. A node
    // with a directory has an incarnation in its first entry.
    if (change.add.length > 0 && others.length === 0 && first?.incarnation === undefined) {
      const message = "The only member keeps its data in memory and cannot add others.";
      throw new ApiError("change_in_progress", message);
    }
    const reply = await this.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "change_membership",
      ...{ requestId, change, expectedIndex, deadlineMs },
    }));
    if (reply.kind === "membership_refused") throw membershipFailureOf(reply.reason);
    invariant(reply.kind === "membership_changed", "a change ends in a configuration");
    const { index, configuration } = reply;
    return { index, isCommitted: true, configuration };
  }

  async transferLeadership(target: NodeId | null, limit: TimeLimit): Promise<NewLeader> {
    const reply = await this.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "transfer_leadership",
      target,
      answer: { requestId, deadlineMs },
    }));
    if (reply.kind === "transfer_refused") throw transferFailureOf(reply.reason);
    invariant(reply.kind === "leadership_transferred", "a transfer ends in a leader");
    return reply;
  }

  /** Resolves when a read may see the node's state; a linearizable one if no other is given. */
  readable({ consistency = "linearizable", timeoutMs }: CaptureOptions): Promise<unknown> {
    return new Promise((resolve, reject) =>
      this.readThen({ consistency }, { timeoutMs }, { resolve, reject })
    );
  }

  async capture(options: CaptureOptions): Promise<StoreView> {
    await this.readable(options);
    const { replica, machine } = this.#options;
    const captured = replica.capture(() => this.backupSlices());
    if (captured !== null) {
      return { ...captured, revision: machine.revision, storeId: this.storeId };
    }
    throw new ApiError("no_leader", "The node is installing a snapshot: try another node.");
  }

  /** Returns the present state as a backup holds it. */
  protected backupSlices(): Iterable<Uint8Array> {
    return this.#options.machine.snapshot();
  }

  async takeSnapshot(limit: TimeLimit): Promise<SnapshotMeta> {
    const reply = await this.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "take_snapshot",
      ...{ requestId, deadlineMs },
    }));
    invariant(reply.kind === "snapshot_taken", "a request for a snapshot ends in one");
    return reply.meta;
  }

  async clusterStatus(limit: TimeLimit): Promise<readonly MemberStatus[]> {
    const reply = await this.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "cluster_status",
      ...{ requestId, deadlineMs },
    }));
    invariant(
      reply.kind === "cluster_status",
      "a status request ends in the status of all members",
    );
    return reply.nodes;
  }

  /** Ends the request that a reply of the replica belongs to. */
  onReply(reply: Reply<Result>): void {
    const request = this.#pending.take(reply.requestId);
    if (reply.kind === "failed") request?.reject(failureOf(reply.reason));
    else request?.resolve(reply);
  }

  /** Refuses further requests that take several calls of the replica. Returns whether none is left. */
  drain(): boolean {
    return true;
  }

  /** Refuses new requests: the node begins to stop. */
  beginStop({ isRemoved }: { readonly isRemoved: boolean }): void {
    this.#isStopping = true;
    this.#isRemoved = isRemoved;
  }

  /** Fails all pending requests: the replica has stopped and sends no more replies. */
  close(): void {
    this.#isStopping = true;
    this.#closed.abort(new ApiError("stopping"));
    for (const [requestId, { reject }] of this.#pending.entries()) {
      this.#pending.take(requestId);
      reject(new ApiError("leadership_lost"));
    }
  }

  /** Sends a request to the replica and calls back when it ends. */
  protected request(limit: TimeLimit, request: ReplicaRequest<Result>): void {
    if (this.#isStopping) return request.reject(new ApiError("stopping"));
    const requestId = ++this.#requests;
    this.#pending.set(requestId, request);
    this.#options.push(request.inputOf(requestId, this.host.clock.nowMs() + limit.timeoutMs));
  }

  /** Sends a request to the replica and resolves to the reply. */
  protected replyTo(
    limit: TimeLimit,
    inputOf: ReplicaRequest<Result>["inputOf"],
  ): Promise<Success<Result>> {
    return new Promise((resolve, reject) => this.request(limit, { inputOf, resolve, reject }));
  }
}

/** Returns the API error for a request that the replica failed. */
function failureOf(reason: RequestFailure): ApiError {
  switch (reason) {
    case "no_leader":
    case "overloaded":
    case "storage_full":
    case "quota_exceeded":
    case "stopping":
    case "timeout":
      return new ApiError(reason);
    case "snapshot_unloadable":
      return new ApiError("internal", "The snapshot would not load. The node keeps its log.");
    case "unknown":
      return new ApiError("leadership_lost");
    case "lost":
      // Another entry was committed at its index, so the command was certainly not applied.
      return new ApiError("leadership_lost", FAILURES.leadership_lost.meaning, "not_applied");
    default:
      return unreachable(reason);
  }
}
