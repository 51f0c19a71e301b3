// Exchanges reports (version, clock and memory quota) with the other members, and keeps the latest
// of each. The leader turns them into commands, so that the result of an entry never depends on the
// node that applies it. member_versions.ts, member_clocks.ts and member_quotas.ts each evaluate one
// part of the reports.

import type { Configuration } from "../../raft/membership/configuration.ts";
import type { NodeId } from "../../raft/ids.ts";
import { type Instant, systemMsOf } from "../../raft/instant.ts";
import type {
  BackupReport,
  HostReport,
  MachineReport,
  MemberReport,
  ReportMessage,
} from "../../raft/report_message.ts";
import { drawId } from "../../random.ts";
import { quorumTimeOf, REPORT_INTERVAL_MS, skewFromOwnClockMs } from "./member_clocks.ts";
import type { ReceivedReport } from "../inputs_and_outputs.ts";
import type { ReplicaOptions, Reporting } from "../options.ts";
import type { ReplicaOutput } from "../output.ts";
import type { StateMachine } from "../state_machine.ts";

type StateMachineView = Pick<StateMachine<unknown>, "revision" | "nextDeadlineMs">;

interface SentReportRequest {
  readonly requestId: number;
  readonly sentMs: number;
  readonly revision: number;
}

/**
 * Requests the reports of the other members, responds to their requests, and keeps the latest
 * reports.
 */
export class MemberReports {
  readonly #id: NodeId;
  readonly #machine: StateMachineView;
  readonly #reporting: Reporting;
  readonly #heartbeatMs: number;
  readonly #output: ReplicaOutput<unknown>;
  /** The connected peers, each with the request that awaits its response, or null. */
  readonly #peers = new Map<NodeId, SentReportRequest | null>();
  readonly #latest = new Map<NodeId, ReceivedReport>();
  #lastRequestId: number;
  #askedMs = -Infinity;
  #dueMs = -Infinity;

  constructor(
    options: Pick<ReplicaOptions<unknown>, "id" | "timing" | "random"> & {
      readonly machine: StateMachineView;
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

  /** Starts requesting reports from a peer that has connected. */
  onPeerUp(peer: NodeId): void {
    this.onPeerDown(peer);
    this.#peers.set(peer, null);
    this.#askedMs = this.#dueMs = -Infinity;
  }

  /** Drops the report of a peer, which may return with another release or clock. */
  onPeerDown(peer: NodeId): void {
    this.#peers.delete(peer);
    this.#latest.delete(peer);
  }

  /** Responds to a request for a report, or stores a report that a peer has sent. */
  onMessage(from: NodeId, message: ReportMessage, now: Instant): void {
    if (message.type === "report_request") return this.#respond(from, message.requestId, now);
    const known = this.#latest.get(from);
    if (message.type !== "report_response") {
      if (known !== undefined) {
        this.#latest.set(from, { ...known, ...toPartialReceivedReport(message) });
      }
      return;
    }
    const sent = this.#peers.get(from);
    if (sent?.requestId !== message.requestId) return;
    this.#peers.set(from, null);
    this.#latest.set(from, { ...known, ...toReceivedReport(message, sent, now) });
  }

  /**
   * Requests reports from all peers once a second. A leader requests them up to twice per heartbeat
   * while one of the state machine's deadlines is near.
   */
  flush(
    node: { readonly role: string; readonly configuration: Configuration },
    now: Instant,
  ): void {
    const { monotonicMs } = now;
    if (monotonicMs < this.#dueMs) return;
    this.#dueMs = monotonicMs + this.#heartbeatMs / 2;
    const isUrgent = node.role === "leader" && this.#isDeadlineNear(node.configuration, now);
    if (!isUrgent && monotonicMs < this.#askedMs + REPORT_INTERVAL_MS) return;
    this.#askedMs = monotonicMs;
    const { revision } = this.#machine;
    const next = { requestId: ++this.#lastRequestId, sentMs: monotonicMs, revision };
    const own = toReceivedReport(this.#ownReport(now), next, now);
    const { machineVersionMax } = this.#reporting;
    this.#latest.set(this.#id, machineVersionMax ? { ...own, machineVersionMax } : own);
    for (const [peer, unanswered] of this.#peers) {
      // A repeated request keeps its id, so that a slow response to the first one counts.
      const sent = unanswered ?? next;
      this.#peers.set(peer, sent);
      this.#output.send(peer, { type: "report_request", requestId: sent.requestId });
    }
  }

  /** Sends this node's report, followed by those on its state machine, backups and host. */
  #respond(peer: NodeId, requestId: number, now: Instant): void {
    this.#output.send(peer, { type: "report_response", requestId, ...this.#ownReport(now) });
    const { machineVersionMax: versionMax } = this.#reporting;
    if (versionMax) this.#output.send(peer, { type: "machine_report", versionMax });
    const backups = this.#reporting.backups?.();
    if (backups) this.#output.send(peer, { type: "backup_report", ...backups });
    const host = this.#reporting.host?.();
    if (host) this.#output.send(peer, { type: "host_report", host });
  }

  #isDeadlineNear(configuration: Configuration, now: Instant): boolean {
    const { nextDeadlineMs = Infinity } = this.#machine;
    if (nextDeadlineMs === Infinity) return false;
    const time = quorumTimeOf(this.#latest, { configuration, now });
    return time === null || nextDeadlineMs <= time.timeMs + REPORT_INTERVAL_MS + this.#heartbeatMs;
  }

  #ownReport(now: Instant): MemberReport {
    const { stateVersion, quotaBytes = 0 } = this.#reporting;
    return { stateVersion, quotaBytes, timeMs: Math.max(0, Math.floor(systemMsOf(now))) };
  }
}

function toPartialReceivedReport(
  report: BackupReport | HostReport | MachineReport,
): Partial<ReceivedReport> {
  switch (report.type) {
    case "backup_report":
      return { backups: report };
    case "host_report":
      return { host: report.host };
    case "machine_report":
      return { machineVersionMax: report.versionMax };
  }
}

function toReceivedReport(
  { stateVersion, timeMs, quotaBytes }: MemberReport,
  { sentMs, revision }: SentReportRequest,
  now: Instant,
): ReceivedReport {
  const skewMs = skewFromOwnClockMs(timeMs, { sentMs, now });
  return { stateVersion, timeMs, quotaBytes, revision, receivedMs: now.monotonicMs, skewMs };
}
