// Operations about the cluster and its nodes: status, leader, health, snapshots.

import {
  ApiError,
  type ClusterStatusAnswer,
  type LeaderAnswer,
  type NodeStatusJson,
  type TakenSnapshotAnswer,
} from "@raftkv/core/api";
import type { MemberStatus } from "@raftkv/core/replica";
import { hostStatusOfMember } from "../service/reports/host_status.ts";
import { clusterBackups } from "../service/reports/cluster_backups.ts";
import { type ClusterService, TIMEOUT_MS_DEFAULT } from "../service/kv_service.ts";
import { waitOf } from "../service/reports/learner_waits.ts";
import { choice, timeout } from "./fields.ts";
import { clusterOperation, requestSchema } from "./operation.ts";

/** Shorter than for a write: a person waits for the response, also if a member is down. */
const STATUS_TIMEOUT_MS_DEFAULT = 1_000;

/** Returns the status of every member. */
export const status = clusterOperation("status", {
  fields: { timeout },
  call: ({ timeout: timeoutMs = STATUS_TIMEOUT_MS_DEFAULT }) => ({
    kind: "node",
    needs: { kind: "token" },
    respond: async (service) => {
      const members = await service.clusterStatus({ timeoutMs });
      const { leaderId, term } = service.status();
      const { machineVersion, memory } = service;
      const backups = clusterBackups(service);
      const since = service.monitor.onsets.own;
      const response: ClusterStatusAnswer = {
        clusterId: service.clusterId,
        ...(service.storeId === null ? {} : { storeId: service.storeId }),
        nodeId: service.nodeId,
        leaderId,
        term,
        nodes: members.map((each) => nodeStatus(each, service)),
        clusterVersion: service.clusterVersion,
        ...(machineVersion === undefined ? {} : { machineVersion }),
        ...(memory === undefined ? {} : { memory }),
        ...(service.isShortOfRoom ? { shortOfRoom: true } : {}),
        ...(backups === null ? {} : { backups }),
        ...(Object.keys(since).length === 0 ? {} : { since }),
      };
      return { json: JSON.stringify(response) };
    },
  }),
});

/** Has the members compare their contents. */
export const comparison = clusterOperation("comparison", {
  fields: { timeout },
  failures: ["members_outdated"],
  call: ({ timeout: timeoutMs = TIMEOUT_MS_DEFAULT }) => ({
    kind: "node",
    needs: { kind: "right", right: "snapshots" },
    respond: async (service) => ({
      json: JSON.stringify(await service.compareContents({ timeoutMs })),
    }),
  }),
});

/** Returns the leader. */
export const leader = clusterOperation("leader", {
  fields: {},
  failures: ["no_leader"],
  call: () => ({
    kind: "node",
    needs: { kind: "token" },
    respond: (service) => {
      const { leaderId, term } = service.status();
      const member = service.members().find(({ id }) => id === leaderId);
      if (member === undefined) throw new ApiError("no_leader", "This node knows of no leader.");
      const response: LeaderAnswer = { id: member.id, url: member.url, term };
      return { json: JSON.stringify(response) };
    },
  }),
});

/** Returns whether the node can serve. */
export const health = requestSchema("health", { fields: {} });

/** Returns whether the process responds. */
export const livez = requestSchema("livez", { fields: {} });

/** Returns whether the node should get requests. */
export const readyz = requestSchema("readyz", { fields: {} });

/** Returns the metrics. */
export const metrics = requestSchema("metrics", { fields: {} });

/** Returns the whole state. */
export const snapshot = requestSchema("snapshot", {
  fields: {
    timeout,
    consistency: choice(["linearizable", "stale"]).optional().meta({
      description:
        "With `stale`, the node needs no majority, and marks the backup as possibly stale.",
    }),
  },
});

/** Writes a snapshot to the node's disk. */
export const takeSnapshot = clusterOperation("takeSnapshot", {
  fields: { timeout },
  call: ({ timeout: timeoutMs = TIMEOUT_MS_DEFAULT }) => ({
    kind: "node",
    needs: { kind: "right", right: "snapshots" },
    respond: async (service) => {
      const { last, sizeBytes } = await service.takeSnapshot({ timeoutMs });
      const { nodeId } = service;
      const response: TakenSnapshotAnswer = { nodeId, snapshotIndex: last.index, sizeBytes };
      return { json: JSON.stringify(response) };
    },
  }),
});

function nodeStatus(
  { member: { id, url }, status }: MemberStatus,
  service: ClusterService,
): NodeStatusJson {
  const wait = waitOf(service, { id, configuration: service.membership().configuration });
  // A learner may be connected to this node, and not to the leader.
  const waitsFor = wait === "log" && !status?.leaderId ? "connection" : wait;
  const waiting = waitsFor === undefined ? {} : { waitsFor };
  if (status === null) {
    const silentSince = id === service.nodeId ? null : service.monitor.onsets.ofLink(id);
    return { id, url, reachable: false, ...silentSince && { silentSince }, ...waiting };
  }
  const report = service.reports.get(id);
  const host = hostStatusOfMember(service, id);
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
