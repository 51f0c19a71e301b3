// The metrics of a node. Where etcd has the same one, the name differs only in its first word.
//
// To add a metric, call `formatMetric` in the function of its subject, and run `deno task build
// reference`. A name that ends in `_total` is a counter, one in `_duration_seconds` or
// `_delay_seconds` a histogram, and any other a gauge. Keep a new count or histogram in `Monitor`.

import {
  clusterBackupStatus,
  type NodeGauges,
  type ReportSources,
  type StoreGauges,
} from "./sources.ts";
import { queueMetrics } from "./queue_metrics.ts";
import { diskBytesMaxOf } from "../../config/disk_rule.ts";
import { READ_FILES } from "../../flow/disk_reads.ts";
import type { Monitor } from "../../monitor/monitor.ts";
import { formatMetric, type Series } from "../../monitor/prometheus.ts";
import type { Host } from "../../host/host.ts";

/**
 * How long a scrape waits for the peers and the disk. It is short, since the other metrics matter
 * most when those hang.
 */
const SCRAPE_WAIT_MS_MAX = 500;

/** Returns all metrics. */
export async function metricsText(sources: ReportSources): Promise<string> {
  const { host, monitor } = sources.service;
  const node = sources.node?.();
  const store = sources.store?.();
  const [peers, queues, usedBytes] = await Promise.all([
    peerMetrics(sources),
    queueMetrics(sources),
    monitor.disk.usedBytes(node?.dataDirectory ?? null, SCRAPE_WAIT_MS_MAX),
  ]);
  // Continue in a time slice: one response of the peers resumes all waiting scrapes, and each
  // writes thousands of lines.
  await host.scheduler.pause();
  return [
    ...consensusMetrics(sources),
    ...peers,
    ...requestMetrics(monitor),
    ...backupMetrics(sources),
    ...store === undefined ? machineMetrics(sources) : storeMetrics(sources, store),
    ...queues,
    ...node === undefined ? [] : nodeMetrics(node, {
      boundBytes: diskBytesMaxOf(sources.service.stateBytes, node),
      usedBytes,
    }),
    ...processMetrics(host, monitor),
  ].join("");
}

function consensusMetrics({ service, replica }: ReportSources): readonly string[] {
  const { monitor, nodeId: node, clusterId: cluster } = service;
  const { role, leaderId, term, commitIndex, appliedIndex } = service.status();
  return [
    formatMetric("raftkv_server_info", "The ids of node and cluster.", [[{ node, cluster }, 1]]),
    formatMetric("raftkv_server_has_leader", "Whether the node knows a leader.", leaderId !== null),
    formatMetric("raftkv_server_is_leader", "Whether the node leads.", role === "leader"),
    formatMetric("raftkv_server_is_learner", "Whether the node is a learner.", role === "learner"),
    formatMetric(
      "raftkv_cluster_version",
      "The cluster version: the data format that all members must support.",
      service.clusterVersion,
    ),
    formatMetric("raftkv_server_term", "The node's term.", term),
    formatMetric(
      "raftkv_server_leader_changes_seen_total",
      "Leader changes that the node has seen.",
      monitor.leaderChanges,
    ),
    formatMetric("raftkv_server_proposals_committed_total", "The commit index.", commitIndex),
    formatMetric("raftkv_server_proposals_applied_total", "The applied index.", appliedIndex),
    formatMetric(
      "raftkv_server_proposals_failed_total",
      "Proposals that failed without a result, for example by a timeout.",
      monitor.failedProposals,
    ),
    formatMetric("raftkv_server_apply_duration_seconds", "Time to apply a batch.", monitor.apply),
    formatMetric(
      "raftkv_disk_wal_fsync_duration_seconds",
      "Time to write and sync a batch, including the delay of the event loop.",
      monitor.fsync,
    ),
    formatMetric(
      "raftkv_disk_sync_pending_seconds",
      "The time for which a sync or another change of the data directory has been pending.",
      monitor.stalls.pendingSyncMs / 1_000,
    ),
    formatMetric(
      "raftkv_disk_read_pending_seconds",
      "The time for which a read has been pending.",
      READ_FILES.map((file): Series => [{ file }, monitor.stalls.reads[file].ms / 1_000]),
    ),
    formatMetric(
      "raftkv_disk_damaged_reads_total",
      "Reads that failed a checksum or met an error of the disk.",
      (["log", "scratch"] as const).map((
        file,
      ): Series => [{ file }, monitor.reads[file].damagedCount]),
    ),
    formatMetric(
      "raftkv_server_commit_pending_seconds",
      "The time for which entries have waited at this leader without a commit.",
      monitor.stalls.commit.ms / 1_000,
    ),
    formatMetric(
      "raftkv_server_contents_differ",
      "Whether the contents of members differ.",
      replica.contents.difference !== null,
    ),
    formatMetric("raftkv_disk_full", "Whether the disk is nearly full.", replica.isShortOfRoom),
    formatMetric("raftkv_auth_enabled", "Whether requests need a token.", service.guard.isEnforced),
  ];
}

async function peerMetrics({ service, replica }: ReportSources): Promise<readonly string[]> {
  const { commitIndex } = service.status();
  // A node that is overloaded or stopping cannot ask, and its other metrics matter most then.
  const members = await service.memberStatuses({ timeoutMs: SCRAPE_WAIT_MS_MAX }).catch(() => []);
  const peers = members.filter(({ member }) => member.id !== service.nodeId);
  const up = peers.map((
    { member, status },
  ): Series => [{ peer: member.id }, Number(status !== null)]);
  const lags = peers.flatMap(({ member, status }): Series[] =>
    status === null ? [] : [[{ peer: member.id }, Math.max(0, commitIndex - status.appliedIndex)]]
  );
  const stalls = peers.map((
    { member: { id } },
  ): Series => [{ peer: id }, service.monitor.stalls.followerMs(id) / 1_000]);
  const skews = [...replica.reports].filter(([peer]) => peer !== service.nodeId)
    .map(([peer, { skewMs }]): Series => [{ peer }, skewMs / 1_000]);
  return [
    formatMetric(
      "raftkv_network_peer_clock_skew_seconds",
      "How far the peer's clock is ahead.",
      skews,
    ),
    formatMetric("raftkv_network_active_peers", "Whether the peer responds.", up),
    formatMetric(
      "raftkv_network_peer_lag_entries",
      "Committed entries that the peer has not applied.",
      lags,
    ),
    formatMetric(
      "raftkv_network_peer_stalled_seconds",
      "The time for which this leader has waited for the peer to store an entry.",
      stalls,
    ),
  ];
}

function requestMetrics({ routes }: Monitor): readonly string[] {
  const counts = routes.flatMap(({ labels, counts }) =>
    [...counts].map(([code, count]): Series => [{ ...labels, code }, count])
  );
  const durations = routes.map(({ labels, durations }): Series => [labels, durations]);
  return [
    formatMetric("raftkv_server_requests_total", "Responses, by route and HTTP status.", counts),
    formatMetric(
      "raftkv_server_request_duration_seconds",
      "Time from a request to its response.",
      durations,
    ),
  ];
}

function backupMetrics(sources: ReportSources): readonly string[] {
  const { intervalMs = 0, last = null, failures = [] } = clusterBackupStatus(sources) ?? {};
  const age: readonly Series[] = last === null ? [] : [[{}, last.ageMs / 1_000]];
  const isFailing = failures.some(({ nodeId }) => nodeId === sources.service.nodeId);
  const { backups: directory, bucket } = sources.backups?.targets ?? {};
  const lags = Object.entries({ directory, bucket }).flatMap(([target, summary]): Series[] =>
    summary?.behindMs === undefined ? [] : [[{ target }, summary.behindMs / 1_000]]
  );
  return [
    formatMetric("raftkv_backup_age_seconds", "The age of the cluster's newest backup.", age),
    formatMetric("raftkv_backup_interval_seconds", "The time between backups.", intervalMs / 1_000),
    formatMetric("raftkv_backup_failing", "Whether the node's last backup failed.", isFailing),
    formatMetric(
      "raftkv_backup_behind_seconds",
      "How far this leader's directory or bucket is behind.",
      lags,
    ),
    formatMetric(
      "raftkv_backup_lacks_key",
      "Whether the node has no key for the bucket's newest object.",
      bucket?.lacksKey ?? false,
    ),
  ];
}

function machineMetrics({ service }: ReportSources): readonly string[] {
  const { machineVersion, stateBytes } = service;
  return machineVersion === undefined ? [] : [
    formatMetric("raftkv_machine_version", "The version of the state machine.", machineVersion),
    formatMetric(
      "raftkv_machine_state_bytes",
      "The size of the state when last encoded.",
      stateBytes,
    ),
  ];
}

function storeMetrics(
  { service: { monitor, stateBytes }, tokens }: ReportSources,
  store: StoreGauges,
): readonly string[] {
  const { quota } = store;
  const parts = Object.entries(store.memory).map(([part, bytes]): Series => [{ part }, bytes]);
  return [
    formatMetric("raftkv_memory_used_bytes", "The memory of the store, by part.", parts),
    formatMetric("raftkv_memory_quota_bytes", "The smallest quota of a member.", quota.quotaBytes),
    formatMetric(
      "raftkv_memory_full",
      "Whether the store has reached its quota, and refuses writes that add data.",
      quota.level === "full",
    ),
    formatMetric("raftkv_mvcc_keys", "Keys at the current revision.", store.keys),
    formatMetric(
      "raftkv_mvcc_db_total_size_in_use_in_bytes",
      "The size of keys, values and history.",
      stateBytes,
    ),
    formatMetric(
      "raftkv_mvcc_writes_total",
      "Writes that the node has applied since it caught up after its start.",
      monitor.writes,
    ),
    formatMetric("raftkv_mvcc_current_revision", "The current revision.", store.revision),
    formatMetric(
      "raftkv_mvcc_compact_revision",
      "The first readable revision.",
      store.compactRevision,
    ),
    formatMetric(
      "raftkv_mvcc_watchers",
      "Open watches.",
      store.socketWatches + monitor.streamedWatches,
    ),
    formatMetric(
      "raftkv_auth_tokens_expiring",
      "Tokens about to expire.",
      tokens?.list().length ?? 0,
    ),
  ];
}

function nodeMetrics(
  node: NodeGauges,
  { boundBytes, usedBytes }: { readonly boundBytes: number; readonly usedBytes: number | null },
): readonly string[] {
  const { certificate } = node;
  const expiry: readonly Series[] = certificate === null
    ? []
    : [[{}, certificate.expiresMs / 1_000]];
  return [
    formatMetric(
      "raftkv_server_proposals_pending",
      "Requests that wait for the cluster.",
      node.pendingRequests,
    ),
    formatMetric(
      "raftkv_network_connections",
      "Accepted connections that are open.",
      node.connections,
    ),
    formatMetric(
      "raftkv_network_connections_max",
      "The setting --connections-max.",
      node.connectionsMax,
    ),
    formatMetric("raftkv_disk_used_bytes", "The size of the data directory.", usedBytes ?? []),
    formatMetric(
      "raftkv_disk_bound_bytes",
      "The space that the data directory may need.",
      boundBytes,
    ),
    formatMetric(
      "raftkv_tls_certificate_expiry_timestamp_seconds",
      "The first expiry time in the chain of the certificate.",
      expiry,
    ),
    formatMetric(
      "raftkv_credentials_unusable",
      "Credential files that the node cannot use, or that others will refuse when it presents them.",
      node.unusable.length + node.faults.length,
    ),
  ];
}

function processMetrics(
  { clock, resources }: Host,
  { memoryLimits, eventLoop }: Monitor,
): readonly string[] {
  const { residentBytes, heapUsedBytes } = resources.usage();
  return [
    formatMetric("process_resident_memory_bytes", "Resident memory.", residentBytes),
    formatMetric("process_heap_bytes", "The used part of V8's heap.", heapUsedBytes),
    formatMetric(
      "raftkv_process_memory_limit_bytes",
      "The memory that the process may use.",
      memoryLimits.memoryBytes,
    ),
    formatMetric(
      "raftkv_process_heap_limit_bytes",
      "The limit of V8's heap.",
      memoryLimits.heapBytes,
    ),
    formatMetric("process_cpu_seconds_total", "CPU time.", resources.cpuMs() / 1e3),
    formatMetric(
      "raftkv_process_event_loop_delay_seconds",
      "How late the node's timers ring, because its thread is busy or gets no CPU time.",
      eventLoop.delays,
    ),
    formatMetric(
      "process_start_time_seconds",
      "The start time of the process.",
      clock.originMs / 1e3,
    ),
  ];
}
