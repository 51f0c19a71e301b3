// The node as its API sees it, whatever state machine it replicates: calls become inputs of the replica,
// and its replies end them.

import { ApiError, type HostJson } from "@raftkv/core/api";
import { appliedVersionOf, invariant, VERSIONS } from "@raftkv/core";
import { isLearnerQuotaTooSmall, type MemberStatus } from "@raftkv/core/replica";
import type { Member, NodeId, NodeStatus } from "@raftkv/core/raft";
import type { ByteBudget } from "../flow/mod.ts";
import type { Host } from "../host/host.ts";
import type { Monitor } from "../monitor/monitor.ts";
import { catchingUpFailure, stateLostFailure } from "../service/requests/refusals.ts";
import { ReplicaRequests } from "../service/requests/replica_requests.ts";
import type {
  BackupCaptureOptions,
  Membership,
  ServingNode,
  TimeLimit,
} from "../service/services.ts";
import type { NodePart } from "./node_parts.ts";
import type { NodeServiceOptions } from "./replicated_machine.ts";

/**
 * The operations that every node serves, whatever its state machine. `Served` is the node as the API
 * of its machine sees it.
 */
export class NodeService<Result, Served extends ServingNode = ServingNode> implements ServingNode {
  readonly host: Host;
  readonly budget: ByteBudget;
  readonly monitor: Monitor;
  readonly guard: Served["guard"];
  readonly auditLog: Served["auditLog"];
  readonly readThen: Served["readThen"];
  /** The requests that wait for a reply of the replica. */
  readonly requests: ReplicaRequests<Result>;
  /** Set to true when the node learns that it is no longer a member of its cluster. */
  isRemoved = false;
  readonly #options: NodeServiceOptions<Result>;
  readonly #memory: () => Served["memory"];
  #reportedVersion = VERSIONS.first.state;

  /** @param own The parts that the API of the machine builds on the running replica. */
  constructor(
    options: NodeServiceOptions<Result>,
    own: Pick<Served, "guard" | "auditLog" | "readThen"> & { memory: () => Served["memory"] },
  ) {
    this.guard = own.guard;
    this.auditLog = own.auditLog;
    this.readThen = own.readThen;
    this.#memory = own.memory;
    this.#options = options;
    this.host = options.host;
    this.budget = options.budget;
    this.monitor = options.monitor;
    this.requests = new ReplicaRequests(options.push, options.host.clock);
  }

  get clusterVersion(): number {
    return appliedVersionOf(this.#options.replicated.machine);
  }

  get machineVersion(): number | undefined {
    return this.#options.replicated.versions?.version;
  }

  get storeId(): string | null {
    return this.#options.replicated.machine.storeId;
  }

  get stateBytes(): number {
    return this.#options.replicated.stateBytes();
  }

  get unsavedState(): HostJson["unsavedState"] {
    return this.#options.replicated.unsavedState?.();
  }

  get memory(): Served["memory"] {
    return this.#memory();
  }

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
    const { role, leaderId, isHeldUpByDisk } = this.#options.replica;
    if (isHeldUpByDisk) return null;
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

  lacksMemory(member: NodeId): boolean {
    const { replicated: { machine }, replica: { configuration, reports } } = this.#options;
    return isLearnerQuotaTooSmall(member, { machine, configuration, reports });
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
