// A node that commits at once: the real state machine without a log around it.

import { ApiError, type TypeOf } from "@raftkv/core/api";
import {
  type Command,
  type CommandResult,
  encodeCommand,
  type KvReader,
  KvStateMachine,
  STATE_VERSIONS,
} from "@raftkv/core/kv";
import {
  type Configuration,
  configurationOf,
  type LogIndex,
  type Member,
  type NodeId,
  type NodeStatus,
  type SnapshotMeta,
  type Term,
} from "@raftkv/core/raft";
import type { MemberStatus } from "@raftkv/core/replica";
import { RevisionFeed } from "../../server/service/watches/revision_feed.ts";
import type {
  AdminService,
  Callbacks,
  CallOptions,
  Membership,
  MembershipChangeRequest,
  ReadConsistency,
  Services,
  StoreService,
  StoreView,
  TimeLimit,
} from "../../server/service/services.ts";
import type { ResponseInfo } from "../../server/service/response_info.ts";
import { Credentials } from "../../server/auth/credentials.ts";
import { Guard } from "../../server/auth/guard.ts";
import { Monitor } from "../../server/monitor/monitor.ts";
import { ByteBudget } from "../../server/flow/mod.ts";
import { NodeReports } from "../../server/service/reports/node_reports.ts";
import { systemHost } from "../../server/host/system_host.ts";
import { BUDGET_BYTES_MAX } from "../../server/config/memory_limits.ts";

/** Stands in for the store and its administration. The reports about it are the real ones. */
export class FakeService implements Services, StoreService, AdminService {
  readonly majorityDateMs = (): undefined => undefined;
  readonly service: FakeService = this;
  readonly admin: AdminService = this;
  host = systemHost;
  readonly nodeId = "n1";
  readonly clusterId = "test-cluster";
  isStopping = false;
  isRemoved = false;
  isStateLost = false;
  readonly clusterVersion = 1;
  readonly stateBytes = 0;
  readonly memory = {
    usedBytes: 0,
    historyBytes: 0,
    leaseBytes: 0,
    quotaBytes: 2 ** 30,
    level: "ok",
  } as const;
  readonly replica = {
    isShortOfRoom: false,
    awaitedFounders: [],
    contents: { isCompared: false, agreement: null, difference: null },
    reports: new Map(),
  };
  readonly reports: NodeReports = new NodeReports({
    service: this,
    replica: this.replica,
    backups: null,
  });
  /** The members in force. */
  configuration: Configuration = configurationOf(
    ["n1", "n2", "n3"].map((id) => ({ id: id as NodeId, url: `http://${id}.test:8001` })),
  );
  /** The operators' orders that came through. */
  readonly orders: unknown[] = [];
  /** The leader after a leadership transfer. */
  newLeader = "n3";
  leaderId: string | null = "n2";
  term = 7;
  /** Thrown by the next calls instead of an answer. */
  failure: unknown = null;
  /** Given to the next proposals instead of the machine's answer. */
  result: CommandResult | null = null;
  readonly proposals: { readonly command: Command; readonly timeoutMs: number }[] = [];
  readonly reads: (ReadConsistency & { readonly timeoutMs: number })[] = [];
  /** Told of the next reads and writes. */
  served: ResponseInfo = {};
  readonly #machine = new KvStateMachine();
  readonly events = new RevisionFeed(this.#machine, systemHost);
  readonly guard = new Guard(
    this.#machine,
    new Credentials({ secret: null }, { clock: systemHost.clock }),
    { dateMs: Date.now },
  );
  budget = new ByteBudget(BUDGET_BYTES_MAX, systemHost.clock);
  readonly auditLog = null;
  readonly monitor = new Monitor(systemHost);
  /** Called after each command. */
  onTurn: () => void = () => {};
  #index = 0;
  #timeMs = 0;

  proposeThen(command: Command, options: CallOptions, settle: Callbacks<CommandResult>): void {
    this.#propose(command, options).then(
      (result) => settle.resolve(result, this.served),
      settle.reject,
    );
    options.onQueued?.();
  }

  readThen(freshness: ReadConsistency, options: CallOptions, settle: Callbacks<KvReader>): void {
    this.#read(freshness, options).then(
      (reader) => settle.resolve(reader, this.served),
      settle.reject,
    );
  }

  async #propose(command: Command, { timeoutMs }: TimeLimit): Promise<CommandResult> {
    await Promise.resolve();
    if (this.failure !== null) throw this.failure;
    this.proposals.push({ command, timeoutMs });
    if (this.result !== null) return this.result;
    if (command.kind === "raise_revision") {
      this.#apply({ kind: "set_version", version: STATE_VERSIONS.etcd });
    }
    const result = this.#apply(command);
    this.events.onCycle();
    this.onTurn();
    return result;
  }

  #apply(command: Command): CommandResult {
    return this.#machine.apply({
      index: ++this.#index as LogIndex,
      term: 7 as Term,
      kind: "command",
      timeMs: this.#timeMs,
      payload: encodeCommand(command),
    });
  }

  /** Lets time pass in the log, and everything happen that is due by then. */
  advance(ms: number): void {
    this.#timeMs += ms;
    const now = { term: 7, timeMs: this.#timeMs };
    let payload: Uint8Array | null = encodeCommand({ kind: "maintain", compactRevision: 0 });
    for (; payload !== null; payload = this.#machine.maintenance(now)) {
      const index = ++this.#index as LogIndex;
      this.#machine.apply({ index, term: 7 as Term, kind: "command", timeMs: now.timeMs, payload });
    }
    this.events.onCycle();
    this.onTurn();
  }

  async #read(freshness: ReadConsistency, { timeoutMs }: TimeLimit): Promise<KvReader> {
    await Promise.resolve();
    if (this.failure !== null) throw this.failure;
    this.reads.push({ ...freshness, timeoutMs });
    return this.#machine;
  }

  get storeId(): string | null {
    return this.#machine.storeId;
  }

  async capture(limit: TimeLimit): Promise<StoreView> {
    const { revision } = await this.#read({ consistency: "linearizable" }, limit);
    const last = { index: this.#index as LogIndex, term: 7 as Term };
    const point = { last, configuration: configurationOf(this.members()) };
    return { point, revision, storeId: this.storeId, slices: this.#machine.snapshot() };
  }

  compareContents(): Promise<TypeOf<"ContentComparison">> {
    return Promise.resolve({ index: 1, sides: [{ members: [this.nodeId] }] });
  }

  async takeSnapshot(limit: TimeLimit): Promise<SnapshotMeta> {
    const { point } = await this.capture(limit);
    return { ...point, sizeBytes: 100, digest: "0".repeat(64) };
  }

  get servingLeaderId(): NodeId | null {
    return this.status().leaderId;
  }

  status(): NodeStatus {
    const index = this.#index as LogIndex;
    return {
      id: this.nodeId as NodeId,
      role: "follower",
      term: this.term as Term,
      leaderId: this.leaderId as NodeId | null,
      lastIndex: index,
      commitIndex: index,
      appliedIndex: index,
      snapshotIndex: 0 as LogIndex,
      revision: this.#machine.revision,
    };
  }

  members(): readonly Member[] {
    return this.configuration.members;
  }

  membership(): Membership {
    return { index: 12, isCommitted: true, configuration: this.configuration };
  }

  lacksMemory(): boolean {
    return false;
  }

  runAt(): Promise<{ reason: string }> {
    return Promise.resolve({ reason: "No node listens" });
  }

  async changeMembership(
    request: MembershipChangeRequest,
    { timeoutMs }: TimeLimit,
  ): Promise<Membership> {
    await Promise.resolve();
    if (this.failure !== null) throw this.failure;
    this.orders.push({ ...request, timeoutMs });
    return { ...this.membership(), index: 13 };
  }

  async transferLeadership(target: NodeId | null, { timeoutMs }: TimeLimit) {
    await Promise.resolve();
    if (this.failure !== null) throw this.failure;
    this.orders.push({ target, timeoutMs });
    return { leaderId: this.newLeader as NodeId, term: 8 as Term };
  }

  async memberStatuses({ timeoutMs }: TimeLimit): Promise<readonly MemberStatus[]> {
    await Promise.resolve();
    if (timeoutMs > 1_000) throw new ApiError("timeout");
    return this.members().map((member) => ({
      member,
      status: member.id === this.nodeId ? this.status() : null,
    }));
  }
}
