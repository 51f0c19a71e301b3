// The service of a node that replicates the key-value store: its writes, reads and revisions.

import { type CommandResult, type KvStateMachine, memoryJsonOf } from "@raftkv/core/kv";
import { ConsistentReads } from "../service/requests/consistent_reads.ts";
import type { StoreService } from "../service/services.ts";
import { NodeService } from "./node_service.ts";
import type { NodeServiceOptions } from "./replicated_machine.ts";
import { Proposer } from "../service/requests/proposer.ts";
import { type LeaseLifetime, LeaseRenewalBatcher } from "../service/requests/renewals.ts";
import { SessionOrder } from "../service/requests/session_order.ts";
import { RevisionFeed } from "../service/watches/revision_feed.ts";
import { AuditLog } from "../auth/audit_log.ts";
import { Guard } from "../auth/guard.ts";
import { majorityDateMs, ownDateUnlessOutvotedMs } from "../auth/majority_date.ts";
import { tokenRequirementOf } from "../config/open_access.ts";
import { Semaphore, WriteQueue } from "../flow/mod.ts";

export interface StoreServiceOptions extends NodeServiceOptions<CommandResult> {
  /** The state machine that the replica applies entries to. */
  readonly machine: KvStateMachine;
}

/** The service of a store, and those of its parts that the node drives itself. */
interface StoreServiceParts {
  readonly service: NodeService<CommandResult, StoreService> & StoreService;
  readonly sessionOrder: SessionOrder;
  readonly writeQueue: WriteQueue;
  readonly renewals: LeaseRenewalBatcher;
}

/** Creates the service of a node, and adds the writes and the revisions of the store to it. */
export function createStoreService(options: StoreServiceOptions): StoreServiceParts {
  const { host, config, machine, replica, monitor, onInternalError: onError } = options;
  const guard = new Guard(machine, options.credentials, {
    dateMs: () => ownDateUnlessOutvotedMs(replica, host.clock),
  });
  guard.tokenRequirement = tokenRequirementOf(config);
  const directory = config.dataDirectory;
  const auditLog = directory === null ? null : new AuditLog({ host, directory, onError });
  machine.onAudited = (applied) => auditLog?.addCommand(applied);
  const node: NodeService<CommandResult, StoreService> = new NodeService(options, {
    guard,
    auditLog,
    readThen: (consistency, call, callbacks) => reads.readThen(consistency, call, callbacks),
    memory() {
      const { quotaBytes } = node.lacksMemory(replica.id) ? machine : replica;
      return memoryJsonOf(machine.memory, Math.min(quotaBytes, Number.MAX_SAFE_INTEGER));
    },
  });
  const { requests } = node;
  const events = new RevisionFeed(machine, host, {
    largeReads: new Semaphore(LARGE_WATCH_MESSAGE_BUILDS_MAX),
  });
  const askForCommits = promptCommitRequester(node, config.timing);
  events.onWatchWoken = askForCommits;
  const reads = new ConsistentReads({
    reader: machine,
    events,
    isStopping: () => requests.isStopping,
    isStateLost: () => replica.damage.isStateLost,
    hasState: () => replica.hasState,
    awaitState: (limit) => node.awaitState(limit),
    idleSoleLeaderTerm: () =>
      replica.members.length === 1 && replica.role === "leader" && requests.isIdle
        ? replica.term
        : null,
    host,
    readIndex: (mode, limit, callbacks) => requests.readIndex(mode, limit, callbacks),
  });
  const queue = new WriteQueue({
    ...options,
    copies: machine.copies,
    budgetBytes: options.budget.sizeBytes,
  });
  const renewals = new LeaseRenewalBatcher({
    clock: host.clock,
    heartbeatMs: config.timing.heartbeatMs,
    queue,
    termOf: (lease) => leaseTermOf(lease, node, machine),
  });
  const order = new SessionOrder({ clock: host.clock, machine, askForCommits });
  const proposer = new Proposer({
    host,
    machine,
    monitor,
    guard,
    order,
    queue,
    renewals,
    requests,
  });
  const service = Object.assign(node, {
    events,
    proposeThen: proposer.propose.bind(proposer),
    majorityDateMs: () => majorityDateMs(replica, host.clock),
  });
  return { service, sessionOrder: order, writeQueue: queue, renewals };
}

/**
 * Returns a function with which a follower makes its leader send it commits at once. A busy leader
 * defers them, except for a follower that has asked for a read index within a heartbeat.
 */
function promptCommitRequester(
  node: NodeService<CommandResult>,
  { heartbeatMs }: { readonly heartbeatMs: number },
): () => void {
  let nextMs = 0;
  return () => {
    const nowMs = node.host.clock.nowMs();
    if (nowMs < nextMs) return;
    nextMs = nowMs + heartbeatMs / 2;
    if (node.servingLeaderId === null || node.servingLeaderId === node.nodeId) return;
    node.requests.readIndex("lease", { timeoutMs: heartbeatMs }, { resolve() {}, reject() {} });
  };
}

/**
 * Returns the TTL and the remaining time of a lease; null if the lease is unknown, or the node's
 * state may be old.
 */
function leaseTermOf(
  lease: number,
  node: NodeService<CommandResult>,
  machine: KvStateMachine,
): LeaseLifetime | null {
  const term = node.hasState && node.servingLeaderId !== null ? machine.leaseTerm(lease) : null;
  // The store's clock moves only with entries.
  return term && { ttlMs: term.ttlMs, leftMs: term.leftMs - node.monitor.idleMs };
}

/** How many large revisions a node turns into watch messages at a time. */
const LARGE_WATCH_MESSAGE_BUILDS_MAX = 2;
