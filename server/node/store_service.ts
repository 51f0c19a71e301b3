// The service of a node that replicates the key-value store: its writes, reads and revisions.

import { isLearnerQuotaTooSmall } from "@raftkv/core/internal";
import {
  type Command,
  type CommandResult,
  type KvReader,
  type KvStateMachine,
  memoryJsonOf,
} from "@raftkv/core/kv";
import type { NodeId } from "@raftkv/core/raft";
import { ConsistentReads } from "../service/requests/consistent_reads.ts";
import type { Callbacks, CallOptions, ReadConsistency, StoreService } from "../service/services.ts";
import { NodeService, type NodeServiceOptions } from "./node_service.ts";
import type { AddSessionProposalWaiter } from "../service/requests/proposal_listeners.ts";
import { Proposer } from "../service/requests/proposer.ts";
import { type LeaseLifetime, LeaseRenewalBatcher } from "../service/requests/renewals.ts";
import { RevisionFeed } from "../service/watches/revision_feed.ts";
import { AuditLog } from "../auth/audit_log.ts";
import { Guard } from "../auth/guard.ts";
import { ownDateUnlessOutvotedMs } from "../auth/majority_date.ts";
import type { MemoryJson } from "@raftkv/core/api";
import { describeStoreViewPin, type PinnedMemory, Semaphore, WriteQueue } from "../flow/mod.ts";

export interface ReplicatedStoreOptions extends NodeServiceOptions<CommandResult> {
  /** The state machine that the replica applies entries to. */
  readonly machine: KvStateMachine;
}

/** Serves the key-value store through one replica. */
export class ReplicatedStore extends NodeService<CommandResult> implements StoreService {
  readonly events: RevisionFeed;
  readonly guard: Guard;
  readonly auditLog: AuditLog | null;
  readonly writeQueue: WriteQueue;
  readonly renewals: LeaseRenewalBatcher;
  readonly #options: ReplicatedStoreOptions;
  readonly #reads: ConsistentReads;
  readonly #proposer: Proposer;

  constructor(options: ReplicatedStoreOptions) {
    super(options);
    const { host, config, machine, replica, monitor, onInternalError: onError } = options;
    const { requests } = this;
    this.#options = options;
    this.events = new RevisionFeed(machine, host, {
      largeReads: new Semaphore(LARGE_WATCH_MESSAGE_BUILDS_MAX),
    });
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
    this.renewals = new LeaseRenewalBatcher({
      clock: host.clock,
      heartbeatMs: config.timing.heartbeatMs,
      queue: this.writeQueue,
      termOf: (lease) => this.#termOf(lease),
    });
    this.guard = new Guard(machine, options.credentials, {
      dateMs: () => ownDateUnlessOutvotedMs(replica, host.clock),
    });
    this.#proposer = new Proposer({
      host,
      machine,
      monitor,
      guard: this.guard,
      queue: this.writeQueue,
      renewals: this.renewals,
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
    return isLearnerQuotaTooSmall(member, { machine, configuration, reports });
  }

  get stateBytes(): number {
    return this.#options.machine.sizeBytes;
  }

  override pinView(): PinnedMemory {
    const { machine } = this.#options;
    const { sizeBytes: stateBytes, freedBytes } = machine;
    return describeStoreViewPin({
      stateBytes,
      freedBytes,
      trackRecords: () => machine.trackRecords(),
    });
  }

  get storeId(): string | null {
    return this.#options.machine.storeId;
  }

  proposeThen(command: Command, options: CallOptions, callbacks: Callbacks<CommandResult>): void {
    this.#proposer.propose(command, options, callbacks);
  }

  /**
   * Tells the embedding program when the replica has taken a write, so that it can keep its writes
   * in order.
   */
  get whenProposed(): AddSessionProposalWaiter {
    return this.#proposer.listeners.add;
  }

  readThen(
    consistency: ReadConsistency,
    options: CallOptions,
    callbacks: Callbacks<KvReader>,
  ): void {
    this.#reads.readThen(consistency, options, callbacks);
  }

  /**
   * Returns the TTL and the remaining time of a lease; null if the lease is unknown, or the node's
   * state may be old.
   */
  #termOf(lease: number): LeaseLifetime | null {
    const { machine, monitor } = this.#options;
    const term = this.hasState && this.servingLeaderId !== null ? machine.leaseTerm(lease) : null;
    // The store's clock moves only with entries.
    return term && { ttlMs: term.ttlMs, leftMs: term.leftMs - monitor.idleMs };
  }
}

/** How many large revisions a node turns into watch messages at a time. */
const LARGE_WATCH_MESSAGE_BUILDS_MAX = 2;
