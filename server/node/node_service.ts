// The node as its API sees it, whatever state machine it replicates: calls become inputs of the replica,
// and its replies end them.

import { ApiError, invariant, type Storage } from "@raftkv/core";
import type { TypeOf } from "@raftkv/core/api";
import { appliedVersionOf, oldestPeerProtocolFor, VERSIONS } from "@raftkv/core/internal";
import type { Member, NodeId, NodeStatus, SnapshotMeta } from "@raftkv/core/raft";
import type {
  ContentStatus,
  Input,
  MemberStatus,
  ReceivedReport,
  Replica,
  StateMachine,
  StateRestorer,
} from "@raftkv/core/replica";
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
} from "../service/requests/refusals.ts";
import type { AuditLog } from "../auth/audit_log.ts";
import type { Guard } from "../auth/guard.ts";
import type { Credentials } from "../auth/credentials.ts";
import type { NodeConfig } from "../config/config.ts";
import type { Origins } from "../config/origins.ts";
import { runAt } from "../membership/members_client.ts";
import type { Monitor } from "../monitor/monitor.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { ByteBudget } from "../flow/mod.ts";
import type { Host } from "../host/host.ts";
import { ReplicaRequests } from "../service/requests/replica_requests.ts";
import type { NodePart } from "./node_parts.ts";

/** Dependencies of the service of a node. */
export interface NodeServiceOptions<Result> {
  readonly host: Host;
  readonly clusterId: string;
  /** The state machine that the replica applies entries to. */
  readonly machine: StateMachine<Result>;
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
  readonly protocolVersionWith: (peer: NodeId) => number;
  readonly onEvent: (event: NodeEvent) => void;
}

/** The calls that every node answers. A subclass adds those of its state machine. */
export abstract class NodeService<Result> implements ClusterService {
  readonly host: Host;
  readonly budget: ByteBudget;
  readonly monitor: Monitor;
  /** The requests that wait for a reply of the replica. */
  readonly requests: ReplicaRequests<Result>;
  /** The node sets it when it learns that it is no member. */
  isRemoved = false;
  readonly #options: NodeServiceOptions<Result>;
  readonly #closed = new AbortController();
  #reportedVersion = VERSIONS.first.state;

  constructor(options: NodeServiceOptions<Result>) {
    this.#options = options;
    this.host = options.host;
    this.budget = options.budget;
    this.monitor = options.monitor;
    this.requests = new ReplicaRequests(options.push, options.host.clock);
  }

  abstract readonly guard: Guard;
  abstract readonly auditLog: AuditLog | null;
  abstract readonly storeId: string | null;
  abstract readonly stateBytes: number;

  abstract readThen(
    consistency: ReadConsistency,
    options: CallOptions,
    callbacks: Callbacks<unknown>,
  ): void;

  abstract compareContents(limit: TimeLimit): Promise<TypeOf<"ContentComparison">>;

  /** The oldest version of the peer protocol whose nodes can read the state. */
  get peerVersionMin(): number {
    return oldestPeerProtocolFor(this.clusterVersion);
  }

  get clusterVersion(): number {
    return appliedVersionOf(this.#options.machine);
  }

  /**
   * Saves what the next start needs beside the log. The replica has stopped cleanly.
   *
   * @throws {LostLogError} if the data directory is gone
   */
  async saveAtStop(): Promise<void> {}

  /** Returns the first parts of the node's list. */
  parts(): readonly NodePart[] {
    return [
      { close: () => this.#closed.abort(new ApiError("stopping")) },
      // First to stop, so that the work which later parts end cannot send a new request.
      { stop: () => this.requests.stop(), close: () => this.requests.close() },
      { onTurn: () => this.#reportVersion() },
    ];
  }

  #reportVersion(): void {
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
    return this.requests.isStopping;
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
      await this.requests.replyTo(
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

  get contents(): ContentStatus {
    return this.#options.replica.contents;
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
    const reply = await this.requests.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "change_membership",
      requestId,
      change,
      expectedIndex,
      deadlineMs,
    }));
    if (reply.kind === "membership_refused") throw membershipFailureOf(reply.reason);
    invariant(reply.kind === "membership_changed", "a change ends in a configuration");
    const { index, configuration } = reply;
    return { index, isCommitted: true, configuration };
  }

  async transferLeadership(target: NodeId | null, limit: TimeLimit): Promise<NewLeader> {
    const reply = await this.requests.replyTo(limit, (requestId, deadlineMs) => ({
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

  /** Begins to check the state in a backup; undefined if the machine cannot. */
  backupVerifier(): StateRestorer | undefined {
    return this.#options.machine.verifier?.();
  }

  async takeSnapshot(limit: TimeLimit): Promise<SnapshotMeta> {
    const reply = await this.requests.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "take_snapshot",
      requestId,
      deadlineMs,
    }));
    invariant(reply.kind === "snapshot_taken", "a request for a snapshot ends in one");
    return reply.meta;
  }

  async clusterStatus(limit: TimeLimit): Promise<readonly MemberStatus[]> {
    const reply = await this.requests.replyTo(limit, (requestId, deadlineMs) => ({
      kind: "cluster_status",
      requestId,
      deadlineMs,
    }));
    invariant(
      reply.kind === "cluster_status",
      "a status request ends in the status of all members",
    );
    return reply.nodes;
  }
}
