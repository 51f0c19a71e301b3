// Builds the API of a node that replicates the key-value store. Each of its services is complete
// before any other part gets it. The four interfaces and the node's own tasks are their callers.

import { isLeaderCommand, type RequestKey, requestKeyOf } from "@raftkv/core/kv";
import { Dispatcher } from "../etcd/protocol/dispatcher.ts";
import { loadGrpc } from "../etcd/protocol/load_grpc.ts";
import { createEtcdService } from "../etcd/service.ts";
import { Semaphore } from "../flow/mod.ts";
import { createApp } from "../http/app.ts";
import { callerOf } from "../http/middleware.ts";
import { ExpiringTokens } from "../auth/expiring_tokens.ts";
import { createDatabases } from "../kv_connect/databases.ts";
import { denoKvOperations } from "../kv_connect/message_operations.ts";
import type { GrpcHandler } from "../listener/grpc.ts";
import { MemoryObserver } from "../monitor/memory_level.ts";
import type { NodeEvent } from "../monitor/node_events.ts";
import type { MessageOperation } from "../operations/operation.ts";
import { SOCKET_OPERATIONS } from "../operations/routes.ts";
import { NodeReports } from "../service/reports/node_reports.ts";
import type { StoreGauges } from "../service/reports/sources.ts";
import type { Services, StoreService } from "../service/services.ts";
import { CONCURRENT_LARGE_READS_MAX } from "../steps.ts";
import { WebSocketConnections } from "../websocket/websocket_connections.ts";
import { StoreAdmin } from "./admin_service.ts";
import { AuthStartupTasks } from "./auth_tasks.ts";
import { createScheduledBackups } from "./create_backups.ts";
import { DirectCalls } from "./direct_calls.ts";
import { ReplicatedStore, type ReplicatedStoreOptions } from "./store_service.ts";
import type { NodeApi } from "./node_options.ts";
import type { NodePart } from "./node_parts.ts";
import { ReportedQuota } from "./reported_quota.ts";

/** Creates the services of a store, and HTTP, WebSockets, Deno KV and etcd's API in front. */
export function createStoreApi(options: ReplicatedStoreOptions): NodeApi<ReplicatedStore> {
  const { config, machine, monitor, replica, nodeGauges: node, onEvent } = options;
  const service = new ReplicatedStore(options);
  const { renewals, writeQueue, events } = service;
  const authTasks = new AuthStartupTasks(service, options);
  const tokens = new ExpiringTokens(service.guard);
  const quota = new ReportedQuota(service, options);
  const admin = new StoreAdmin(service, options);
  const backups = createScheduledBackups({ service, admin }, options);
  const store = (): StoreGauges => ({
    keys: machine.size,
    revision: machine.revision,
    compactRevision: machine.compactRevision,
    memory: machine.memory,
    quota: service.memory,
    socketWatches: sockets.watchCount,
  });
  const reports = new NodeReports({ service, replica, node, store, quota, tokens, backups });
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
    sendDirect: (request, options) => direct.send(request, options),
    yieldToSockets: () => direct.yieldToSockets(),
    whenProposed: service.whenProposed,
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
      { onCycle: () => writeQueue.advance(), stop: () => writeQueue.stop() },
      { onCycle: () => events.onCycle(), stop: () => events.stop() },
      // A socket closes after the pending requests have failed, so that its client gets those failures.
      { review: () => sockets.review(), close: () => sockets.close() },
      { close: () => direct.close() },
      { review: (nowMs) => monitor.sampler.onTime(nowMs, machine.revision) },
    ],
  };
}

function createProtocolHandlers(
  services: Services<ReplicatedStore>,
  options: ReplicatedStoreOptions,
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
  const sockets = new WebSocketConnections(services, { onInternalError, operations });
  const direct = new DirectCalls(services, { onInternalError, operations });
  const app = createApp(services, { onInternalError, origins, denoKv, etcd, sockets });
  return { app, sockets, direct, atomicWrites: denoKv.writes, etcd };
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
  { machine, replica, onEvent }: ReplicatedStoreOptions,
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
