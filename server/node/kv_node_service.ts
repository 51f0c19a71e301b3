// The service of a node that replicates the key-value store: HTTP and WebSockets on one port.

import type { Hono } from "hono";
import { lacksMemory } from "@raftkv/core/internal";
import {
  type Command,
  type CommandResult,
  type KvReader,
  type KvStateMachine,
  memoryJsonOf,
} from "@raftkv/core/kv";
import type { NodeId, SnapshotMeta } from "@raftkv/core/raft";
import { createApp } from "../http/app.ts";
import type { HttpRequest } from "../listener/message.ts";
import type { ClientSocket } from "../listener/client_socket.ts";
import { ConsistentReads } from "../service/requests/consistent_reads.ts";
import type {
  Callbacks,
  CallOptions,
  KvService,
  ReadConsistency,
  TimeLimit,
} from "../service/kv_service.ts";
import type { NodePart } from "./node_parts.ts";
import { NodeService, type NodeServiceOptions } from "./node_service.ts";
import { Proposer } from "../service/requests/proposer.ts";
import { MachineFeed } from "../service/watches/revision_feed.ts";
import { WebSocketConnections } from "../websocket/websocket_connections.ts";
import { ClusterVersion } from "../service/requests/cluster_version.ts";
import { AuditLog } from "../auth/audit_log.ts";
import { AuthTasks } from "./auth_tasks.ts";
import { OwnQuota } from "./own_quota.ts";
import { Guard } from "../auth/guard.ts";
import { majorityDateMs } from "../auth/majority_date.ts";
import { callerOf } from "../http/middleware.ts";
import { logRequests } from "./request_log.ts";
import { AtomicWrites } from "../kv_connect/atomic_writes.ts";
import { Dispatcher } from "../etcd/protocol/dispatcher.ts";
import { loadGrpc } from "../etcd/protocol/load_grpc.ts";
import { createEtcdService } from "../etcd/service.ts";
import type { GrpcHandler, GrpcStream } from "../listener/grpc.ts";
import { MemoryObserver } from "../monitor/memory_level.ts";
import type { MemoryJson } from "@raftkv/core/api";
import { Semaphore, WriteQueue } from "../flow/mod.ts";
import { LARGE_READS_MAX } from "../steps.ts";

/** Dependencies of the service of a store. */
export interface KvNodeServiceOptions extends NodeServiceOptions<CommandResult> {
  /** The state machine that the replica applies entries to. */
  readonly machine: KvStateMachine;
}

/** Serves the key-value store through one replica. */
export class KvNodeService extends NodeService<CommandResult> implements KvService {
  readonly events: MachineFeed;
  readonly app: Hono;
  readonly guard: Guard;
  readonly auditLog: AuditLog | null;
  readonly #authTasks: AuthTasks;
  readonly #quota: OwnQuota;
  readonly #options: KvNodeServiceOptions;
  readonly #version: ClusterVersion;
  readonly #reads: ConsistentReads;
  readonly #writes: WriteQueue;
  readonly #proposer: Proposer;
  readonly #atomicWrites: AtomicWrites;
  readonly #etcd: Dispatcher;
  readonly #sockets: WebSocketConnections;
  readonly #memoryObserver = new MemoryObserver(() =>
    this.host.clock.dateMs() - (this.events.history.timeOf(this.events.revision) ?? 0)
  );
  #grpc: GrpcHandler | null = null;

  constructor(options: KvNodeServiceOptions) {
    super(options);
    const { host, config, machine, onInternalError: onError } = options;
    const { requests, monitor } = this;
    this.#options = options;
    this.#version = new ClusterVersion(this, options);
    this.events = new MachineFeed(machine, host, { largeReads: new Semaphore(LARGE_BUILDS_MAX) });
    this.#reads = new ConsistentReads({
      reader: machine,
      events: this.events,
      isStopping: () => this.isStopping,
      isStateLost: () => this.isStateLost,
      hasState: () => this.hasState,
      awaitState: (limit) => this.awaitState(limit),
      host,
      readIndex: (mode, limit, callbacks) => requests.readIndex(mode, limit, callbacks),
    });
    this.#writes = new WriteQueue({
      ...options,
      copies: machine.copies,
      budgetBytes: this.budget.sizeBytes,
    });
    const directory = config.dataDirectory;
    this.guard = new Guard(machine, options.credentials, {
      dateMs: () => majorityDateMs(options.replica, host.clock),
    });
    this.#proposer = new Proposer({
      host,
      machine,
      monitor,
      guard: this.guard,
      version: this.#version,
      queue: this.#writes,
      requests,
    });
    this.auditLog = directory === null ? null : new AuditLog({ host, directory, onError });
    machine.onAudited = (applied) => this.auditLog?.addCommand(applied);
    this.#authTasks = new AuthTasks(this, this.#version, options);
    monitor.quota = this.#quota = new OwnQuota(this, options);
    this.#feedMonitor(machine);
    if (config.logLevel === "debug") logRequests(this, machine, options.onEvent);
    const databases = {
      service: this,
      machine,
      outdatedFailure: this.#version.outdatedFailure,
      isUpgrading: this.#version.isUpgrading,
      largeReads: new Semaphore(LARGE_READS_MAX),
      onInternalError: onError,
    };
    this.#atomicWrites = new AtomicWrites(databases);
    this.#etcd = new Dispatcher({
      service: this,
      methods: createEtcdService(databases, config),
      requestBytesMax: config.etcdRequestBytesMax,
      electionTimeoutMs: config.timing.electionTimeoutMsMin,
      onInternalError: onError,
    });
    this.#sockets = new WebSocketConnections(this, options);
    this.app = createApp(this, {
      onInternalError: onError,
      origins: options.origins,
      denoKv: { node: databases, writes: this.#atomicWrites },
      etcd: this.#etcd,
      sockets: this.#sockets,
    });
  }

  override parts(): readonly NodePart[] {
    const { replica } = this.#options;
    return [
      ...super.parts(),
      { onTurn: (nowMs) => this.#reportMemory(nowMs) },
      { onTurn: () => this.#authTasks.onTurn() },
      { onTurn: () => this.#quota.onTurn() },
      { drain: () => this.#atomicWrites.drain() },
      { onTurn: () => this.#etcd.onTurn(replica.leaderId), stop: () => this.#etcd.stop() },
      { onTurn: () => this.#version.onTurn(), stop: () => this.#version.stop() },
      { onTurn: () => this.#writes.advance(), stop: () => this.#writes.stop() },
      { onTurn: () => this.events.onTurn(), stop: () => this.events.stop() },
      // A socket closes after the pending requests have failed, so that its client gets those failures.
      { onTurn: () => this.#sockets.onTurn(), close: () => this.#sockets.close() },
      { onTurn: (nowMs) => this.monitor.sampler.onTime(nowMs, this.events.revision) },
    ];
  }

  #reportMemory(nowMs: number): void {
    const event = this.#memoryObserver.observe(this.memory, nowMs);
    if (event !== null) this.#options.onEvent(event);
  }

  #feedMonitor(machine: KvStateMachine): void {
    this.monitor.store = () => ({
      keys: machine.size,
      revision: this.events.revision,
      compactRevision: this.events.compactRevision,
      memory: machine.memory,
      quota: this.memory,
      socketWatches: this.#sockets.watchCount,
    });
  }

  acceptClient(socket: ClientSocket, request: HttpRequest): void {
    this.#sockets.accept(socket, callerOf(this, request));
  }

  override serveGrpc(stream: GrpcStream): Promise<void> {
    return this.#grpc?.(stream) ?? this.#serveFirstGrpc(stream);
  }

  async #serveFirstGrpc(stream: GrpcStream): Promise<void> {
    const { grpcHandler } = await loadGrpc();
    await (this.#grpc ??= grpcHandler(this.#etcd))(stream);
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
