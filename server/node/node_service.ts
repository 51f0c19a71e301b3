// The node as its API sees it, whatever state machine it replicates: calls become inputs of the replica,
// and its replies end them.

import { ApiError, invariant, type Storage } from "@raftkv/core";
import { appliedVersionOf, VERSIONS } from "@raftkv/core/internal";
import type { Member, NodeId, NodeStatus } from "@raftkv/core/raft";
import type {
  Input,
  MemberStatus,
  Replica,
  StateMachine,
  StateRestorer,
} from "@raftkv/core/replica";
import type { AuditLog } from "../auth/audit_log.ts";
import type { Credentials } from "../auth/credentials.ts";
import type { Guard } from "../auth/guard.ts";
import type { NodeConfig } from "../config/config.ts";
import type { Origins } from "../config/origins.ts";
import { type ByteBudget, describeStoreViewPin, type PinnedMemory } from "../flow/mod.ts";
import type { Host } from "../host/host.ts";
import type { Monitor } from "../monitor/monitor.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { NodeGauges, ServingNodeWithReportFacts } from "../service/reports/sources.ts";
import { catchingUpFailure, stateLostFailure } from "../service/requests/refusals.ts";
import { ReplicaRequests } from "../service/requests/replica_requests.ts";
import type {
  BackupCaptureOptions,
  Callbacks,
  CallOptions,
  Membership,
  ReadConsistency,
  TimeLimit,
} from "../service/services.ts";
import type { NodePart } from "./node_parts.ts";

/** The dependencies that exist from the first step of a node's start, before its data is opened. */
export interface NodeResources {
  readonly host: Host;
  readonly config: NodeConfig;
  /** The memory for large requests and responses. */
  readonly budget: ByteBudget;
  readonly credentials: Credentials;
  readonly onEvent: (event: NodeEvent) => void;
}

/** Dependencies of the service of a node. */
export interface NodeServiceOptions<Result> extends NodeResources {
  readonly clusterId: string;
  /** The state machine that the replica applies entries to. */
  readonly machine: StateMachine<Result>;
  readonly replica: Replica<Result>;
  /** The node's log and snapshots. `store.recovered` is valid only until the node runs. */
  readonly store: Storage;
  /** Hands an input to the replica. */
  readonly push: (input: Input) => void;
  /** Reports an exception that no code expected. */
  readonly onInternalError: (thrown: unknown) => void;
  readonly origins: Origins;
  readonly monitor: Monitor;
  readonly nodeGauges: () => NodeGauges;
}

/** The operations that every node serves, whatever its state machine. Subclasses add the rest. */
export abstract class NodeService<Result> implements ServingNodeWithReportFacts {
  readonly host: Host;
  readonly budget: ByteBudget;
  readonly monitor: Monitor;
  /** The requests that wait for a reply of the replica. */
  readonly requests: ReplicaRequests<Result>;
  /** Set to true when the node learns that it is no longer a member of its cluster. */
  isRemoved = false;
  readonly #options: NodeServiceOptions<Result>;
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

  get clusterVersion(): number {
    return appliedVersionOf(this.#options.machine);
  }

  /**
   * A hook for saving further state, such as a snapshot, after the replica has stopped cleanly.
   *
   * @throws {LostLogError} if the data directory is gone
   */
  async saveAtStop(): Promise<void> {}

  /** Returns the service's lifecycle hooks, which the node adds to its own. */
  parts(): readonly NodePart[] {
    return [
      // First to stop, so that the work which later parts end cannot send a new request.
      { stop: () => this.requests.stop(), close: () => this.requests.close() },
      { review: () => this.#reportVersion() },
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

  get servingLeaderId(): NodeId | null {
    const { role, leaderId } = this.#options.replica;
    return role !== "leader" && this.monitor.stalls.sync.isStalled ? null : leaderId;
  }

  get isStateLost(): boolean {
    return this.#options.replica.damage.isStateLost;
  }

  /**
   * Whether the node has caught up since its start, so that it may serve reads from its own state.
   */
  get hasState(): boolean {
    return this.#options.replica.hasState;
  }

  /**
   * Resolves when the node may serve reads from its own state.
   *
   * @throws {ApiError} `no_leader` if that takes too long, or the node lost its state to corruption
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

  pinView(): PinnedMemory {
    return describeStoreViewPin(this);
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

  /**
   * Resolves when the node's state may be read with the given consistency; `linearizable` by
   * default.
   */
  readable({ consistency = "linearizable", timeoutMs }: BackupCaptureOptions): Promise<unknown> {
    return new Promise((resolve, reject) =>
      this.readThen({ consistency }, { timeoutMs }, { resolve, reject })
    );
  }

  /** Encodes the current state for a backup, in slices. */
  backupSlices(): Iterable<Uint8Array> {
    return this.#options.machine.snapshot();
  }

  /** Returns a checker for the state in a backup; undefined if the state machine has none. */
  backupVerifier(): StateRestorer | undefined {
    return this.#options.machine.verifier?.();
  }

  async memberStatuses(limit: TimeLimit): Promise<readonly MemberStatus[]> {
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
