// The service of a node that replicates the key-value store: its writes, reads and revisions.

import { ApiError, invariant } from "@raftkv/core";
import { lacksMemory, VERSIONS } from "@raftkv/core/internal";
import {
  type Command,
  type CommandResult,
  type KvReader,
  type KvStateMachine,
  memoryJsonOf,
} from "@raftkv/core/kv";
import type { NodeId, SnapshotMeta } from "@raftkv/core/raft";
import { ConsistentReads } from "../service/requests/consistent_reads.ts";
import type {
  Callbacks,
  CallOptions,
  KvService,
  ReadConsistency,
  TimeLimit,
} from "../service/kv_service.ts";
import { NodeService, type NodeServiceOptions } from "./node_service.ts";
import { Proposer } from "../service/requests/proposer.ts";
import { RevisionFeed } from "../service/watches/revision_feed.ts";
import { ClusterVersion } from "../service/requests/cluster_version.ts";
import { AuditLog } from "../auth/audit_log.ts";
import { Guard } from "../auth/guard.ts";
import { majorityDateMs } from "../auth/majority_date.ts";
import type { MemoryJson, TypeOf } from "@raftkv/core/api";
import { Semaphore, WriteQueue } from "../flow/mod.ts";

/** Dependencies of the service of a store. */
export interface KvNodeServiceOptions extends NodeServiceOptions<CommandResult> {
  /** The state machine that the replica applies entries to. */
  readonly machine: KvStateMachine;
}

/** Serves the key-value store through one replica. */
export class KvNodeService extends NodeService<CommandResult> implements KvService {
  readonly events: RevisionFeed;
  readonly guard: Guard;
  readonly auditLog: AuditLog | null;
  readonly version: ClusterVersion;
  readonly writeQueue: WriteQueue;
  readonly #options: KvNodeServiceOptions;
  readonly #reads: ConsistentReads;
  readonly #proposer: Proposer;

  constructor(options: KvNodeServiceOptions) {
    super(options);
    const { host, config, machine, replica, monitor, onInternalError: onError } = options;
    const { requests } = this;
    this.#options = options;
    this.version = new ClusterVersion(options);
    this.events = new RevisionFeed(machine, host, { largeReads: new Semaphore(LARGE_BUILDS_MAX) });
    this.#reads = new ConsistentReads({
      reader: machine,
      events: this.events,
      isStopping: () => requests.isStopping,
      isStateLost: () => replica.damage.isStateLost,
      hasState: () => replica.hasState,
      awaitState: (limit) => this.awaitState(limit),
      host,
      readIndex: (mode, limit, callbacks) => requests.readIndex(mode, limit, callbacks),
    });
    this.writeQueue = new WriteQueue({
      ...options,
      copies: machine.copies,
      budgetBytes: options.budget.sizeBytes,
    });
    this.guard = new Guard(machine, options.credentials, {
      dateMs: () => majorityDateMs(replica, host.clock),
    });
    this.#proposer = new Proposer({
      host,
      machine,
      monitor,
      guard: this.guard,
      version: this.version,
      queue: this.writeQueue,
      requests,
    });
    const directory = config.dataDirectory;
    this.auditLog = directory === null ? null : new AuditLog({ host, directory, onError });
    machine.onAudited = (applied) => this.auditLog?.addCommand(applied);
  }

  get memory(): MemoryJson {
    const { machine, replica } = this.#options;
    const { quotaBytes } = this.lacksMemory(replica.id) ? machine : replica;
    return memoryJsonOf(machine.memory, Math.min(quotaBytes, Number.MAX_SAFE_INTEGER));
  }

  override lacksMemory(member: NodeId): boolean {
    const { machine, replica: { configuration, reports } } = this.#options;
    return lacksMemory(member, { machine, configuration, reports });
  }

  get stateBytes(): number {
    return this.#options.machine.sizeBytes;
  }

  get freedBytes(): number {
    return this.#options.machine.freedBytes;
  }

  trackRecords(): () => number {
    return this.#options.machine.trackRecords();
  }

  get storeId(): string | null {
    return this.#options.machine.storeId;
  }

  proposeThen(command: Command, options: CallOptions, callbacks: Callbacks<CommandResult>): void {
    this.#proposer.propose(command, options, callbacks);
  }

  readThen(
    consistency: ReadConsistency,
    options: CallOptions,
    callbacks: Callbacks<KvReader>,
  ): void {
    this.#reads.readThen(consistency, options, callbacks);
  }

  async compareContents(limit: TimeLimit): Promise<TypeOf<"ContentComparison">> {
    const { state: version } = VERSIONS.contentHashes;
    if (this.clusterVersion < version) {
      throw new ApiError("members_outdated", `A comparison needs cluster version ${version}.`);
    }
    const reply = await this.requests.replyTo(
      limit,
      (requestId, deadlineMs) => ({ kind: "compare_contents", requestId, deadlineMs }),
    );
    invariant(reply.kind === "contents_compared", "a comparison ends in its sides");
    return { index: reply.index, sides: reply.sides.map((members) => ({ members })) };
  }

  /**
   * Writes a snapshot of the present state. If the newest one holds that already, the leader first
   * appends a command without effect: the node keeps two snapshots and the log after the older one, so
   * only a newer snapshot frees the log that the newest covers.
   */
  override async takeSnapshot({ timeoutMs }: TimeLimit): Promise<SnapshotMeta> {
    const { clock } = this.host;
    const endMs = clock.nowMs() + timeoutMs;
    const { snapshotIndex, appliedIndex, leaderId } = this.status();
    if (snapshotIndex === appliedIndex && leaderId !== null) {
      await new Promise<CommandResult>((resolve, reject) =>
        this.proposeThen(NO_EFFECT, { timeoutMs }, { resolve, reject })
      );
      // The leader answers for a follower, which may not have applied the command yet.
      await this.readable({ timeoutMs: endMs - clock.nowMs() });
    }
    return await super.takeSnapshot({ timeoutMs: endMs - clock.nowMs() });
  }
}

/** The number of large revisions whose messages a node builds for its watches at a time. */
const LARGE_BUILDS_MAX = 2;

/** Also accepted on a full disk. */
const NO_EFFECT: Command = { kind: "maintain", compactRevision: 0 };
