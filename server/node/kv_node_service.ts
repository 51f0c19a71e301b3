/**
 * The service of a node that replicates the key-value store: HTTP and WebSockets on one port.
 *
 * @module
 */

import type { Hono } from "hono";
import { invariant } from "@raftkv/core";
import { lacksMemory, writeCostOf } from "@raftkv/core/internal";
import {
  ANONYMOUS,
  type Command,
  type CommandResult,
  encodeCommand,
  type KvReader,
  type KvStateMachine,
  memoryJsonOf,
  requiredStateVersion,
  withCaller,
} from "@raftkv/core/kv";
import type { NodeId, SnapshotMeta } from "@raftkv/core/raft";
import { createApp } from "../http/app.ts";
import type { HttpRequest } from "../listener/message.ts";
import type { ClientSocket } from "../listener/client_socket.ts";
import { ConsistentReads } from "../service/consistent_reads.ts";
import type {
  Callbacks,
  CallOptions,
  KvService,
  ReadConsistency,
  TimeLimit,
} from "../service/kv_service.ts";
import { NodeService, type NodeServiceOptions, type ReplicaRequest } from "./node_service.ts";
import { writeSpans } from "../service/response_info.ts";
import { MachineFeed } from "../service/revision_feed.ts";
import { WebSocketConnections } from "../websocket/websocket_connections.ts";
import { ClusterVersion } from "./cluster_version.ts";
import { AuditLog } from "../auth/audit_log.ts";
import { AuthTasks } from "./auth_tasks.ts";
import { OwnQuota } from "./own_quota.ts";
import { Guard } from "../auth/guard.ts";
import { majorityDateMs } from "../auth/majority_date.ts";
import { callerOf } from "../http/middleware.ts";
import { logRequests } from "./request_log.ts";
import type { DenoKvOptions } from "../http/deno_kv_routes.ts";
import { AtomicWrites } from "../kv_connect/atomic_writes.ts";
import { Dispatcher } from "../etcd/protocol/dispatcher.ts";
import { loadGrpc } from "../etcd/protocol/load_grpc.ts";
import { createEtcdService } from "../etcd/service.ts";
import type { GrpcHandler, GrpcStream } from "../listener/grpc.ts";
import { MemoryObserver } from "../monitor/memory_level.ts";
import type { MemoryJson } from "@raftkv/core/api";
import { type QueuedWrite, WINDOW_COST, WriteQueue } from "../service/write_queue.ts";
import { LARGE_READS_MAX } from "../steps.ts";
import { Semaphore } from "../listener/semaphore.ts";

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
  readonly #kvConnect: DenoKvOptions;
  readonly #etcd: Dispatcher;
  readonly #sockets: WebSocketConnections;
  readonly #memoryObserver = new MemoryObserver(() =>
    this.host.clock.dateMs() - (this.events.history.timeOf(this.events.revision) ?? 0)
  );
  #grpc: GrpcHandler | null = null;

  constructor(options: KvNodeServiceOptions) {
    super(options);
    const { host, config, machine, onInternalError: onError } = options;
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
      readIndex: (mode, limit, { resolve, reject }) =>
        this.request(limit, {
          inputOf: (requestId, deadlineMs) => ({ kind: "read", requestId, deadlineMs, mode }),
          resolve: (reply) => {
            invariant(reply.kind === "readable", "a read ends in a moment to read at");
            resolve(reply.round);
          },
          reject,
        }),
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
    this.auditLog = directory === null ? null : new AuditLog({ host, directory, onError });
    machine.onAudited = (applied) => this.auditLog?.addCommand(applied);
    this.#authTasks = new AuthTasks(this, options);
    this.monitor.quota = this.#quota = new OwnQuota(this, options);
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
    this.#kvConnect = {
      node: databases,
      writes: new AtomicWrites(databases),
    };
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
      denoKv: this.#kvConnect,
      etcd: this.#etcd,
      sockets: this.#sockets,
    });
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

  get storeId(): string | null {
    return this.#options.machine.storeId;
  }

  proposeThen(command: Command, options: CallOptions, callbacks: Callbacks<CommandResult>): void {
    const version = requiredStateVersion(command);
    if (version > this.clusterVersion && !this.isStopping) {
      return this.#version.await(version, options, {
        resolve: (limit) => this.proposeThen(command, { ...options, ...limit }, callbacks),
        reject: callbacks.reject,
      });
    }
    const isAuth = command.kind === "auth";
    const failure = isAuth || command.kind === "atomic_write"
      ? this.#version.outdatedFailure()
      : null;
    if (failure !== null) return callbacks.reject(failure);
    this.#propose(command, options, callbacks, isAuth || this.guard.auth.isUsed);
  }

  /** Proposes a command, after its caller if all members read that. */
  #propose(
    command: Command,
    options: CallOptions,
    callbacks: Callbacks<CommandResult>,
    namesCaller: boolean,
  ): void {
    const { resolve, reject } = callbacks;
    const encoded = encodeCommand(command);
    const payload = namesCaller
      ? withCaller(encoded, this.guard.vouchFor(options.caller ?? ANONYMOUS))
      : encoded;
    const { clock } = this.host;
    const explains = options.explain === true;
    const startMs = explains ? clock.nowMs() : 0;
    const request: ReplicaRequest<CommandResult> = {
      inputOf: (requestId, deadlineMs) => ({
        kind: "propose",
        requestId,
        payload,
        deadlineMs,
        isTraced: explains,
      }),
      resolve: (reply) => {
        invariant(reply.kind === "applied", "a proposal ends in a result");
        const { result, trace } = reply;
        if (!namesCaller && result.kind === "refused" && result.reason === "unauthenticated") {
          // The cluster has begun to require tokens, and this node had not applied that yet.
          return this.#propose(command, options, callbacks, true);
        }
        if (trace === undefined) return resolve(result);
        resolve(result, { spans: writeSpans(trace, { startMs, endMs: clock.nowMs() }) });
      },
      reject: (thrown) => {
        this.monitor.failedProposals++;
        reject(thrown);
      },
    };
    const { client, timeoutMs } = options;
    const cost = writeCostOf(this.#options.machine, command, { sizeBytes: payload.length });
    if (this.isStopping || this.#writes.passes(cost, client)) return this.request(options, request);
    this.#enqueue(request, { payload, cost, client, deadlineMs: clock.nowMs() + timeoutMs });
  }

  #enqueue(
    { inputOf, resolve, reject }: ReplicaRequest<CommandResult>,
    write: Omit<QueuedWrite, "propose" | "reject">,
  ): void {
    const { clock } = this.host;
    const propose = (onEnd: () => void) => {
      const startMs = clock.nowMs();
      this.request({ timeoutMs: write.deadlineMs - startMs }, {
        inputOf,
        resolve: (reply) => {
          const respond = () => {
            resolve(reply);
            if (write.cost < 2 * WINDOW_COST || this.isStopping) onEnd();
            // The other nodes apply it only now. Without a rest, a cheap write would meet two such entries.
            else clock.setTimer(Math.min(clock.nowMs() - startMs, REST_MS_MAX), onEnd);
          };
          if (write.cost < WINDOW_COST || this.isStopping) respond();
          // The response may be as much work as the entry that this turn has applied.
          else this.host.scheduler.defer(respond, "prompt");
        },
        reject: (thrown) => {
          reject(thrown);
          onEnd();
        },
      });
    };
    this.#writes.add({ ...write, propose, reject });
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

  override onTurn(): void {
    super.onTurn();
    const nowMs = this.host.clock.nowMs();
    const memoryEvent = this.#memoryObserver.observe(this.memory, nowMs);
    if (memoryEvent !== null) this.#options.onEvent(memoryEvent);
    this.#authTasks.onTurn(this.#version.outdatedMembers);
    this.#quota.onTurn();
    this.#version.onTurn();
    this.#etcd.onTurn(this.#options.replica.leaderId);
    this.#writes.advance();
    this.events.onTurn();
    this.#sockets.onTurn();
    this.monitor.sampler.onTime(nowMs, this.events.revision);
  }

  override drain(): boolean {
    return this.#kvConnect.writes.drain();
  }

  override beginStop(stop: { readonly isRemoved: boolean }): void {
    super.beginStop(stop);
    this.#etcd.stop();
    this.#version.stop();
    this.#writes.stop();
    this.events.stop();
  }

  override close(): void {
    this.events.stop();
    this.#writes.stop();
    super.close();
    this.#etcd.stop();
    this.#version.stop();
    this.#sockets.close();
  }
}

/** The number of large revisions whose messages a node builds for its watches at a time. */
const LARGE_BUILDS_MAX = 2;

/** The longest rest after one of the costliest writes. */
const REST_MS_MAX = 50;

/** Also accepted on a full disk. */
const NO_EFFECT: Command = { kind: "maintain", compactRevision: 0 };
