// The key-value store as a node replicates it, with its API. Each of its services is complete before
// any other part gets it. The four interfaces and the node's own tasks are their callers.

import {
  authChangeIn,
  type Command,
  type CommandResult,
  decodeCallerAndCommand,
  decodeIfSetQuotas,
  isLeaderCommand,
  KvStateMachine,
  type RequestKey,
  requestKeyOf,
  versionSetBy,
} from "@raftkv/core/kv";
import { storeMemoryLimitsOf } from "../config/memory_limits.ts";
import { Dispatcher } from "../etcd/protocol/dispatcher.ts";
import { loadGrpc } from "../etcd/protocol/load_grpc.ts";
import { createEtcdService } from "../etcd/service.ts";
import { Semaphore, type StoreMemoryLimits } from "../flow/mod.ts";
import { nowWithMonotonicTimestamp } from "../host/clock.ts";
import { createApp } from "../http/app.ts";
import { callerOf } from "../http/middleware.ts";
import { ExpiringTokens } from "../auth/expiring_tokens.ts";
import { createDatabases } from "../kv_connect/databases.ts";
import { denoKvOperations, keysWatchOpener } from "../kv_connect/message_operations.ts";
import type { GrpcHandler } from "../listener/grpc.ts";
import { MemoryObserver } from "../monitor/memory_level.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { MessageOperation } from "../operations/operation.ts";
import { SOCKET_OPERATIONS } from "../operations/routes.ts";
import { NodeReports } from "../service/reports/node_reports.ts";
import type { StoreGauges } from "../service/reports/sources.ts";
import type { Services, StoreService, TimeLimit } from "../service/services.ts";
import { CONCURRENT_LARGE_READS_MAX } from "../steps.ts";
import { WebSocketConnections } from "../websocket/websocket_connections.ts";
import { NodeAdmin } from "./admin_service.ts";
import { AuthStartupTasks } from "./auth_tasks.ts";
import { createScheduledBackups } from "./create_backups.ts";
import { createViewBudget } from "./create_view_budget.ts";
import { createGarbageLimit } from "./garbage_limit.ts";
import { DirectSessions } from "../session/direct_sessions.ts";
import { createStoreService, type StoreServiceOptions } from "./store_service.ts";
import type { NodeApi } from "./node_options.ts";
import type { ReplicatedMachine } from "./replicated_machine.ts";
import type { NodePart } from "./node_parts.ts";
import type { NodeService } from "./node_service.ts";
import { ReportedQuota } from "./reported_quota.ts";
import { createWriteCounter } from "./write_counter.ts";

/** Describes the key-value store to the node that replicates it. */
export function replicatedStore(
  machine: KvStateMachine,
  memory?: StoreMemoryLimits,
): ReplicatedMachine<CommandResult, NodeApi<CommandResult>> {
  return {
    machine,
    createApi: (options) =>
      createStoreApi({ ...options, machine }, memory ?? storeMemoryLimitsOf(options.config)),
    // The store restores no snapshot of another machine.
    isForeign: ({ payload }, { hasSnapshot }) =>
      !hasSnapshot && decodeCallerAndCommand(payload) === null,
    isNeededAtStart: (payload) =>
      authChangeIn(payload) !== null || decodeIfSetQuotas(payload) !== null,
    auth: () => machine.auth,
    versionSetBy,
    now: nowWithMonotonicTimestamp,
    mayChange: false,
    isQuiet(payload) {
      const command = machine.isRenewal(payload) ? null : decodeCallerAndCommand(payload)?.command;
      return !command || isLeaderCommand(command);
    },
    createScratch: (config) =>
      Object.assign(new KvStateMachine(), { budgetBytes: storeMemoryLimitsOf(config).budgetBytes }),
    backupSlices: () => machine.snapshot(),
    backupVerifier: () => machine.verifier(),
    hashContents: () => machine.hashContents(),
    logsRequests: true,
    stateBytes: () => machine.sizeBytes,
  };
}

/** Creates the services of a store, and HTTP, WebSockets, Deno KV and etcd's API in front. */
function createStoreApi(
  options: StoreServiceOptions,
  memory: StoreMemoryLimits,
): NodeApi<CommandResult> {
  const { config, machine, monitor, replica, nodeGauges: node, onEvent } = options;
  const { service, sessionOrder, writeQueue, renewals } = createStoreService(options);
  const authTasks = new AuthStartupTasks(service, options);
  const tokens = new ExpiringTokens(service.guard);
  const quota = new ReportedQuota(service, options);
  const admin = new NodeAdmin(service, {
    ...options,
    beforeSnapshot: (limit) => advancePastSnapshot(service, limit),
  });
  const backups = createScheduledBackups({ service, admin }, options);
  const store = (): StoreGauges => ({
    keys: machine.size,
    revision: machine.revision,
    compactRevision: machine.compactRevision,
    memory: machine.memory,
    quota: service.memory,
    socketWatches: sockets.watchCount,
  });
  const reports = new NodeReports({
    service,
    replica,
    node,
    store,
    keys: machine,
    quota,
    tokens,
    idempotencyKeys: machine,
    backups,
  });
  const services = { service, admin, reports };
  const { app, sockets, direct, atomicWrites, etcd } = createProtocolHandlers(services, options);
  const drainWrites = () => {
    renewals.stopHolding();
    return writeQueue.drain();
  };
  if (config.logLevel === "debug") reportCommandsAppliedAsLeader(options);

  return {
    ...services,
    backups,
    app,
    openSession: (session) => direct.open(session),
    acceptClient: (socket, request) => sockets.accept(socket, callerOf(service, request)),
    serveGrpc: lazyGrpcHandler(etcd),
    parts: [
      admin,
      ...service.parts(),
      createMemoryLevelReporter(service, onEvent),
      { onCycle: (nowMs) => authTasks.onCycle(nowMs) },
      { review: () => tokens.review() },
      { review: () => quota.review() },
      { drain: () => atomicWrites.drain() },
      { review: () => etcd.review(service.servingLeaderId), stop: () => etcd.stop() },
      { drain: drainWrites, stop: () => renewals.stopHolding() },
      { onCycle: () => sessionOrder.advance(), stop: () => sessionOrder.stop() },
      { onCycle: () => writeQueue.advance(), stop: () => writeQueue.stop() },
      { onCycle: () => service.events.onCycle(), stop: () => service.events.stop() },
      // A socket closes after the pending requests have failed, so that its client gets those failures.
      { review: () => sockets.review(), close: () => sockets.close() },
      { close: () => direct.close() },
      createViewBudget(options, memory),
      createGarbageLimit(options.host.resources, monitor.memoryLimits),
      createWriteCounter(options),
    ],
  };
}

function createProtocolHandlers(
  services: Services,
  options: StoreServiceOptions,
) {
  const { service } = services;
  const { config, machine, origins, onInternalError } = options;
  const node = {
    service,
    machine,
    largeReads: new Semaphore(CONCURRENT_LARGE_READS_MAX),
    onInternalError,
  };
  const denoKv = createDatabases(node);
  const etcd = new Dispatcher({
    service,
    methods: createEtcdService({ ...node, ...services }, config),
    requestBytesMax: config.etcdRequestBytesMax,
    electionTimeoutMs: config.timing.electionTimeoutMsMin,
    onInternalError,
  });
  const operations = new Map<string, MessageOperation>(SOCKET_OPERATIONS);
  for (const each of denoKvOperations(denoKv)) operations.set(each.name, each);
  const sockets = new WebSocketConnections(services, {
    onInternalError,
    operations,
    watchKeys: keysWatchOpener(denoKv),
  });
  const direct = new DirectSessions({ ...services, onInternalError, operations });
  const app = createApp(services, { onInternalError, origins, denoKv, etcd, sockets });
  return { app, sockets, direct, atomicWrites: denoKv.writes, etcd };
}

/**
 * A command that changes nothing, and only adds an entry to the log. It is accepted even on a full
 * disk.
 */
const NO_OP_COMMAND: Command = { kind: "maintain", compactRevision: 0 };

/**
 * Has the leader append a command without effect if the newest snapshot already holds the present
 * state, and returns the time that is left. The node keeps two snapshots and the log after the older
 * one, so only a newer snapshot frees the log that the newest covers.
 */
async function advancePastSnapshot(
  service: NodeService<CommandResult> & StoreService,
  { timeoutMs }: TimeLimit,
): Promise<TimeLimit> {
  const { clock } = service.host;
  const endMs = clock.nowMs() + timeoutMs;
  const { snapshotIndex, appliedIndex, leaderId } = service.status();
  if (snapshotIndex === appliedIndex && leaderId !== null) {
    await new Promise<CommandResult>((resolve, reject) =>
      service.proposeThen(NO_OP_COMMAND, { timeoutMs }, { resolve, reject })
    );
    // The result comes from the leader, so a follower may not have applied the command yet.
    await service.readable({ timeoutMs: endMs - clock.nowMs() });
  }
  return { timeoutMs: endMs - clock.nowMs() };
}

/** Returns a handler that loads the code of gRPC at its first call. */
function lazyGrpcHandler(etcd: Dispatcher): GrpcHandler {
  let handler: GrpcHandler | null = null;
  const loadAndServe: GrpcHandler = async (stream) => {
    const { grpcHandler } = await loadGrpc();
    handler ??= grpcHandler(etcd);
    await handler(stream);
  };
  return (stream) => (handler ?? loadAndServe)(stream);
}

/** Returns a part that reports when the store nears its quota, reaches it, or falls below it. */
function createMemoryLevelReporter(
  service: Pick<StoreService, "events" | "host" | "memory">,
  onEvent: (event: NodeEvent) => void,
): NodePart {
  const { events, host: { clock } } = service;
  const observer = new MemoryObserver(() =>
    clock.dateMs() - (events.history.timeOf(events.revision) ?? 0)
  );
  return {
    readsState: true,
    review(nowMs) {
      const event = observer.observe(service.memory, nowMs);
      if (event !== null) onEvent(event);
    },
  };
}

/**
 * Reports each command of a client that the node applies as the leader, so that an operator can
 * follow a request.
 */
function reportCommandsAppliedAsLeader(
  { machine, replica, onEvent }: StoreServiceOptions,
): void {
  machine.onApplied = ({ index, command, author, result }) => {
    if (isLeaderCommand(command) || replica.status().role !== "leader") return;
    const requestId = author.requestId || formatIdempotencyKey(requestKeyOf(command));
    onEvent({ kind: "applied", requestId, index, revision: result.revision ?? 0 });
  };
}

function formatIdempotencyKey(key: RequestKey | undefined): string {
  if (key === undefined) return "";
  return "idempotencyKey" in key ? key.idempotencyKey : `${key.session}/${key.sequence}`;
}
