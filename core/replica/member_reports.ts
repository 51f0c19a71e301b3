// Collects the version, the clock and the quota of every member. The leader turns them into commands, so
// that no entry's result depends on the machine that applies it.

import type { Configuration } from "../raft/configuration.ts";
import type { NodeId } from "../raft/ids.ts";
import { type Instant, systemMsOf } from "../raft/instant.ts";
import { quorumValue } from "../raft/quorum.ts";
import type {
  BackupReport,
  HostReport,
  MachineReport,
  MemberReport,
  ReportMessage,
} from "../raft/report_message.ts";
import { drawId } from "../random.ts";
import { lacksMemory } from "./learner_quota.ts";
import type { ReceivedReport } from "./messages.ts";
import type { ReplicaOptions, Reporting } from "./options.ts";
import type { ReplicaOutput } from "./output.ts";
import type { QuorumTime, ReportedQuota, StateMachine } from "./state_machine.ts";

/** The time between two requests to a member, unless a deadline is near. */
const INTERVAL_MS = 1_000;

/** The age at which the reading of a clock stops to count. */
const AGE_MS_MAX = 3 * INTERVAL_MS;

type Machine = Pick<
  StateMachine<unknown>,
  "revision" | "nextDeadlineMs" | "quotaBytes" | "isFullAt"
>;

/** The progress of a leader's state machine. */
interface Applied {
  /** Whether it has all entries of earlier terms. Until then the leader does not know its size. */
  readonly isCurrent: boolean;
}

interface SentRequest {
  readonly requestId: number;
  readonly sentMs: number;
  readonly revision: number;
}

/** The reports that one replica sends and has received. */
export class MemberReports {
  readonly #id: NodeId;
  readonly #machine: Machine;
  readonly #reporting: Reporting;
  readonly #heartbeatMs: number;
  readonly #output: ReplicaOutput<unknown>;
  /** The connected peers that answer requests, each with its unanswered one. */
  readonly #peers = new Map<NodeId, SentRequest | null>();
  readonly #latest = new Map<NodeId, ReceivedReport>();
  #lastRequestId: number;
  #askedMs = -Infinity;
  #dueMs = -Infinity;

  /** Starts without reports. */
  constructor(
    options: Pick<ReplicaOptions<unknown>, "id" | "timing" | "random"> & {
      readonly machine: Machine;
      readonly reporting: Reporting;
    },
    output: ReplicaOutput<unknown>,
  ) {
    this.#id = options.id;
    this.#machine = options.machine;
    this.#reporting = options.reporting;
    this.#heartbeatMs = options.timing.heartbeatMs;
    this.#output = output;
    // A response to an earlier process of this node must match no request.
    this.#lastRequestId = drawId(options.random) % 2 ** 48;
  }

  /** The latest report of this node and of each connected peer that has sent one. */
  get latest(): ReadonlyMap<NodeId, ReceivedReport> {
    return this.#latest;
  }

  /** Asks a peer that has connected, if its release knows the request. */
  onPeerUp(peer: NodeId): void {
    this.onPeerDown(peer);
    if (!this.#reporting.isUnderstoodBy(peer)) return;
    this.#peers.set(peer, null);
    this.#askedMs = this.#dueMs = -Infinity;
  }

  /** Drops the report of a peer, which may return with another release or clock. */
  onPeerDown(peer: NodeId): void {
    this.#peers.delete(peer);
    this.#latest.delete(peer);
  }

  /** Answers a request, or keeps the report of a response. */
  onMessage(
    from: NodeId,
    message: ReportMessage,
    now: Instant,
  ): void {
    const known = this.#latest.get(from);
    if (message.type !== "report_request" && message.type !== "report_response") {
      if (known !== undefined) this.#latest.set(from, { ...known, ...fieldOf(message) });
      return;
    }
    const { requestId } = message;
    if (message.type === "report_request") {
      this.#output.send(from, { type: "report_response", requestId, ...this.#own(now) });
      const { machine } = this.#reporting;
      if (machine?.isUnderstoodBy(from)) {
        this.#output.send(from, { type: "machine_report", versionMax: machine.versionMax });
      }
      const backups = known && this.#reporting.backupsFor?.(known.stateVersion);
      if (backups) this.#output.send(from, { type: "backup_report", ...backups });
      const host = known && this.#reporting.hostFor?.(known.stateVersion);
      if (host) this.#output.send(from, { type: "host_report", host });
      return;
    }
    const sent = this.#peers.get(from);
    if (sent?.requestId !== requestId) return;
    this.#peers.set(from, null);
    this.#latest.set(from, { ...known, ...received(message, sent, now) });
  }

  /** Asks all members once a second. A leader asks with every heartbeat while a deadline is near. */
  flush(
    node: { readonly role: string; readonly configuration: Configuration },
    now: Instant,
  ): void {
    const { monotonicMs } = now;
    if (monotonicMs < this.#dueMs) return;
    this.#dueMs = monotonicMs + this.#heartbeatMs / 2;
    const isUrgent = node.role === "leader" && this.#isDeadlineNear(node.configuration, now);
    if (!isUrgent && monotonicMs < this.#askedMs + INTERVAL_MS) return;
    this.#askedMs = monotonicMs;
    const { revision } = this.#machine;
    const next = { requestId: ++this.#lastRequestId, sentMs: monotonicMs, revision };
    const own = received(this.#own(now), next, now);
    const { machine } = this.#reporting;
    this.#latest.set(this.#id, machine ? { ...own, machineVersionMax: machine.versionMax } : own);
    for (const [peer, unanswered] of this.#peers) {
      // A repeated request keeps its id, so that a slow response to the first one counts.
      const sent = unanswered ?? next;
      this.#peers.set(peer, sent);
      this.#output.send(peer, { type: "report_request", requestId: sent.requestId });
    }
  }

  /** Returns the newest version of the state that all members agree to; 0 while a report is missing. */
  stateVersion({ members }: Configuration): number {
    const versions = members.map(({ id }) => this.#latest.get(id)?.stateVersion ?? 0);
    return Math.min(this.#reporting.stateVersion, ...versions);
  }

  /** Returns the newest version of a program's machine that all members declare; 0 while one is silent. */
  machineVersion({ members }: Configuration): number {
    const versions = members.map(({ id }) => this.#latest.get(id)?.machineVersionMax ?? 0);
    return Math.min(this.#reporting.machine?.versionMax ?? 0, ...versions);
  }

  /**
   * Returns the quota of each member. That of a learner counts only if the state fits it.
   *
   * @returns Undefined until the state is current: the leader takes the quota of a silent member from
   *   its state, and would replace a later one in the log.
   */
  quotas(
    configuration: Configuration,
    { isCurrent }: Applied,
  ): readonly ReportedQuota[] | undefined {
    if (!isCurrent) return undefined;
    return configuration.members.map(({ id }) => {
      if (this.#lacksMemory(id, configuration)) return { id, bytes: 0 };
      return { id, bytes: this.#latest.get(id)?.quotaBytes ?? null };
    });
  }

  /** Whether a learner is known to have memory for the state, or its release has no quota. */
  hasMemory(learner: NodeId, configuration: Configuration, { isCurrent }: Applied): boolean {
    if (this.#machine.isFullAt === undefined) return true;
    if (!this.#latest.has(learner)) return !this.#peers.has(learner);
    return isCurrent && !this.#lacksMemory(learner, configuration);
  }

  /** Returns the latest time that the clocks of a quorum have shown; null without their reports. */
  quorumTime(configuration: Configuration, { monotonicMs }: Instant): QuorumTime | null {
    const timeOf = (id: NodeId) => {
      const report = this.#latest.get(id);
      const isFresh = report !== undefined && monotonicMs - report.receivedMs <= AGE_MS_MAX;
      return isFresh ? report.timeMs : -Infinity;
    };
    const timeMs = quorumValue(configuration, timeOf);
    if (timeMs === -Infinity) return null;
    const revisionOf = (id: NodeId) => timeOf(id) >= timeMs ? this.#latest.get(id)!.revision : 0;
    return { timeMs, revision: quorumValue(configuration, revisionOf) };
  }

  #lacksMemory(id: NodeId, configuration: Configuration): boolean {
    return lacksMemory(id, { machine: this.#machine, configuration, reports: this.#latest });
  }

  #isDeadlineNear(configuration: Configuration, now: Instant): boolean {
    const { nextDeadlineMs = Infinity } = this.#machine;
    if (nextDeadlineMs === Infinity) return false;
    const time = this.quorumTime(configuration, now);
    return time === null || nextDeadlineMs <= time.timeMs + INTERVAL_MS + this.#heartbeatMs;
  }

  #own(now: Instant): MemberReport {
    const { stateVersion, quotaBytes = 0 } = this.#reporting;
    return { stateVersion, quotaBytes, timeMs: Math.max(0, Math.floor(systemMsOf(now))) };
  }
}

function fieldOf(report: BackupReport | HostReport | MachineReport): Partial<ReceivedReport> {
  switch (report.type) {
    case "backup_report":
      return { backups: report };
    case "host_report":
      return { host: report.host };
    case "machine_report":
      return { machineVersionMax: report.versionMax };
  }
}

function received(
  { stateVersion, timeMs, quotaBytes }: MemberReport,
  { sentMs, revision }: SentRequest,
  now: Instant,
): ReceivedReport {
  // The member read its clock at some moment of the round trip. Only the rest is skew.
  const aheadMs = timeMs - systemMsOf(now);
  const skewMs = aheadMs > 0 ? aheadMs : Math.min(0, Math.ceil(aheadMs + now.monotonicMs - sentMs));
  return { stateVersion, timeMs, quotaBytes, revision, receivedMs: now.monotonicMs, skewMs };
}
