// The reports of a node: its health, and the status of its cluster.

import { describeAwaitedFounders } from "../../log/sentences.ts";
import type {
  ClusterStatusAnswer,
  HealthAnswer,
  HostJson,
  MemberJson,
  NodeStatusJson,
} from "@raftkv/core/api";
import type { Configuration, NodeId } from "@raftkv/core/raft";
import type { MemberStatus } from "@raftkv/core/replica";
import type { ReportService, ServingNode, TimeLimit } from "../services.ts";
import { hostStatusOf } from "./host_status.ts";
import { metricsText } from "./metrics.ts";
import { clusterBackupStatus, type ReportSources } from "./sources.ts";

const EXPIRING_TOKEN_NAMES_MAX = 10;

/**
 * Creates a node's health, status and metrics reports. It reads its sources at each call, and keeps
 * no state.
 */
export class NodeReports implements ReportService {
  readonly sources: ReportSources;

  constructor(sources: ReportSources) {
    this.sources = sources;
  }

  get isStateLost(): boolean {
    return this.sources.service.isStateLost;
  }

  health({ needsLeader = true } = {}): HealthAnswer {
    const { service, replica: { isShortOfRoom, awaitedFounders: unreachable } } = this.sources;
    const { nodeId, clusterId, storeId } = service;
    const { role, leaderId } = service.status();
    const fields = {
      nodeId,
      clusterId,
      role,
      leaderId,
      ...(storeId === null ? {} : { storeId }),
      ...(isShortOfRoom ? { shortOfRoom: true } : {}),
      ...(unreachable.length > 0 &&
        { problem: `The node ${describeAwaitedFounders({ unreachable })}` }),
      ...(service.memory?.level === "full" ? { quotaFull: true } : {}),
    };
    const reason = whyUnavailable(service) ?? (needsLeader ? whyNoWrites(service) : null);
    return reason === null
      ? { status: "ok", ...fields, health: "true" }
      : { status: "unavailable", ...fields, reason, health: "false" };
  }

  metrics(): Promise<string> {
    return metricsText(this.sources);
  }

  async clusterStatus(
    limit: TimeLimit,
    { mayListTokens }: { readonly mayListTokens: boolean },
  ): Promise<ClusterStatusAnswer> {
    const { service, replica } = this.sources;
    const members = await service.memberStatuses(limit);
    const { leaderId, term } = service.status();
    const { machineVersion, memory } = service;
    const backups = clusterBackupStatus(this.sources);
    const since = service.monitor.onsets.own;
    return {
      clusterId: service.clusterId,
      ...(service.storeId === null ? {} : { storeId: service.storeId }),
      nodeId: service.nodeId,
      leaderId,
      term,
      nodes: members.map((each) => this.#nodeStatus(each)),
      clusterVersion: service.clusterVersion,
      ...(machineVersion === undefined ? {} : { machineVersion }),
      ...(memory === undefined ? {} : { memory }),
      ...(replica.isShortOfRoom ? { shortOfRoom: true } : {}),
      ...(backups === null ? {} : { backups }),
      ...(Object.keys(since).length === 0 ? {} : { since }),
      ...this.#expiringTokens(mayListTokens),
      ...this.#earlyKeyEviction(),
    };
  }

  hostStatus(id: NodeId): HostJson | null {
    const { service, replica } = this.sources;
    if (id === service.nodeId) return hostStatusOf(this.sources);
    return JSON.parse(replica.reports.get(id)?.host ?? "null");
  }

  learnerWait(id: NodeId, { candidates, members }: Configuration): MemberJson["waitsFor"] {
    const { service, replica } = this.sources;
    if (service.lacksMemory(id)) return "quota";
    if (!candidates.some((candidate) => candidate.id === id)) return undefined;
    // The leader records the incarnation of a node when it has reached it.
    const leaderHasReached = members.find((member) => member.id === id)?.incarnation !== undefined;
    return leaderHasReached && replica.reports.has(id) ? "log" : "connection";
  }

  #expiringTokens(mayListTokens: boolean): Pick<ClusterStatusAnswer, "expiringTokens"> {
    const tokens = this.sources.tokens?.list() ?? [];
    if (tokens.length === 0) return {};
    const names = mayListTokens
      ? tokens.slice(0, EXPIRING_TOKEN_NAMES_MAX).map(({ name }) => name)
      : [];
    return { expiringTokens: { count: tokens.length, leftMs: tokens[0]!.leftMs, names } };
  }

  #earlyKeyEviction(): Pick<ClusterStatusAnswer, "idempotencyKeyKeptMs"> {
    const { service, idempotencyKeys } = this.sources;
    const last = idempotencyKeys?.lastEarlyKeyEviction ?? null;
    if (last === null) return {};
    const isRecent = service.host.clock.dateMs() - last.dateMs < EARLY_KEY_EVICTION_REPORT_MS;
    return isRecent ? { idempotencyKeyKeptMs: Math.round(last.keptMs) } : {};
  }

  #nodeStatus({ member: { id, url }, status }: MemberStatus): NodeStatusJson {
    const { service, replica } = this.sources;
    const wait = this.learnerWait(id, service.membership().configuration);
    // A learner may be connected to this node, and not to the leader.
    const waitsFor = wait === "log" && !status?.leaderId ? "connection" : wait;
    const waiting = waitsFor === undefined ? {} : { waitsFor };
    if (status === null) {
      const silentSince = id === service.nodeId ? null : service.monitor.onsets.ofLink(id);
      return { id, url, reachable: false, ...silentSince && { silentSince }, ...waiting };
    }
    const report = replica.reports.get(id);
    const host = this.hostStatus(id);
    return {
      id,
      url,
      reachable: true,
      role: status.role,
      term: status.term,
      leaderId: status.leaderId,
      lastIndex: status.lastIndex,
      commitIndex: status.commitIndex,
      appliedIndex: status.appliedIndex,
      snapshotIndex: status.snapshotIndex,
      revision: status.revision,
      ...(report === undefined
        ? {}
        : { clusterVersionMax: report.stateVersion, clockSkewMs: report.skewMs }),
      ...(report?.machineVersionMax ? { machineVersionMax: report.machineVersionMax } : {}),
      ...(report?.quotaBytes && service.memory ? { quotaBytes: report.quotaBytes } : {}),
      ...waiting,
      ...(host === null ? {} : { host }),
    };
  }
}

/**
 * Returns why the node itself cannot serve requests, regardless of the cluster, or else null. It
 * does not check whether the node has caught up since its start.
 */
function whyUnavailable({ isRemoved, isStopping, isStateLost }: ServingNode): string | null {
  if (isRemoved) return "removed";
  if (isStopping) return "stopping";
  return isStateLost ? "state_lost" : null;
}

/**
 * Returns why no new writes reach this node (no leader, a stalled disk, or no commits); null if
 * they do.
 */
function whyNoWrites(service: ServingNode): string | null {
  if (service.status().leaderId === null) return "no_leader";
  if (service.servingLeaderId === null) return "disk_stalled";
  return service.monitor.stalls.commit.isStalled ? "no_commits" : null;
}

/** How long the status shows that an idempotency key was evicted early. */
const EARLY_KEY_EVICTION_REPORT_MS = 600_000;
