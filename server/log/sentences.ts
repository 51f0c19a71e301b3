// The sentences of a node's log.

import { describeMemory } from "@raftkv/core/api";
import { describeFile } from "@raftkv/core/api/findings";
import { explainStepDown } from "@raftkv/core/api/step-down";
import type { NodeReport } from "./reports.ts";
import { FLAG_NAMES, type SettingNames } from "../config/setting_names.ts";

const MEMORY_FULLNESS_BY_EVENT = {
  memory_ok: "ok",
  memory_high: "high",
  memory_full: "full",
} as const;

const ERROR_LEADS = { internal_error: "continues after an internal error", failed: "failed" };

const MISSING_PROTECTION_WARNINGS = {
  tokens:
    "anyone who can reach this port has full access; to enable authentication, run: raftkv auth enable",
  tls: "data and tokens may cross the network unencrypted; to require TLS, see " +
    "docs/security.md#add-tls-to-a-running-cluster",
} as const;

/** The id of the node that logs, and the names of its settings. */
interface LoggingNode {
  readonly node: string | null;
  readonly names?: SettingNames | undefined;
}

/** Returns the sentence that the log shows for a report. */
export function describeReport(
  report: NodeReport,
  { node, names = FLAG_NAMES }: LoggingNode,
): string {
  switch (report.event) {
    case "started":
      return describeStart(report);
    case "reading":
      return describeDataLoadProgress(report);
    case "damaged":
    case "read_failed":
    case "repaired":
    case "short_of_room":
    case "has_room":
      return describeDiskReport(report);
    case "memory_ok":
    case "memory_high":
    case "memory_full":
      return describeMemoryReport(report, names);
    case "joining":
    case "join_stalled":
    case "joined":
    case "catching_up":
    case "awaits_promotion":
    case "list_ignored":
    case "votes":
      return describeJoining(report, names);
    case "leader_elected":
    case "leader_lost":
    case "peer_up":
    case "peer_down":
    case "peer_unreachable":
    case "clock_skew":
    case "clocks_agree":
    case "contents_differ":
    case "contents_agree":
    case "cluster_version":
    case "snapshot_installed":
    case "no_majority":
    case "has_majority":
    case "awaits_founders":
      return describeClusterEvent(report, node);
    case "stalled":
    case "stall_ended":
      return describeStalledWait(report);
    case "unprotected":
    case "reloaded":
    case "not_reloaded":
    case "faulty_credentials":
    case "auth_enabled":
      return describeSettingsReport(report);
    case "request":
    case "applied":
      return formatReportAsKeyValues(report);
    case "backup_saved":
    case "backup_failed":
    case "restore_waits":
    case "restored":
      return describeBackupReport(report);
    case "refusing":
      return `cannot accept all connections: ${report.reason}`;
    case "slow_read_ended":
      return `ended a slow read to stay within its memory: ${report.reason}`;
    case "internal_error":
    case "failed":
      return `${ERROR_LEADS[report.event]}: ${report.message}`;
    case "stopped":
      return "stopped";
  }
}

function describeMemoryReport(
  report: Extract<NodeReport, { event: keyof typeof MEMORY_FULLNESS_BY_EVENT }>,
  names: SettingNames,
): string {
  const level = MEMORY_FULLNESS_BY_EVENT[report.event];
  return `the ${describeMemory({ ...report, level }, names.of("quota-bytes"))}`;
}

function describeBackupReport(
  report: Extract<NodeReport, { event: `backup_${string}` | `restore${string}` }>,
): string {
  switch (report.event) {
    case "backup_saved":
      return `saved a backup of revision ${report.revision} to ${report.file}`;
    case "backup_failed":
      return `cannot save a backup: ${report.reason}`;
    case "restore_waits":
      return `waits to restore: ${report.problem}`;
    case "restored":
      return [
        `restored revision ${report.revision}, as of ${new Date(report.timeMs).toISOString()}`,
        ...report.keptAs === null ? [] : [`the old files now end in ${report.keptAs}`],
        ...report.warnings,
      ].join("; ");
  }
}

function describeDiskReport(
  report: Extract<
    NodeReport,
    { event: "damaged" | "read_failed" | "repaired" | "short_of_room" | "has_room" }
  >,
): string {
  switch (report.event) {
    case "damaged":
      return describeCorruption(report);
    case "read_failed":
      return `cannot read its ${describeFile(report.file)}: ${report.reason}` +
        (report.isDamage ? "; the data is damaged, so check the disk" : "");
    case "repaired":
      return "the damaged data is repaired";
    case "short_of_room":
      return "disk full: this node accepts only writes that free space";
    case "has_room":
      return "the disk has space again";
  }
}

function describeStart({ url, pid, recovered }: Extract<NodeReport, { event: "started" }>): string {
  const entries = formatCountWithNoun(recovered, "log entry", "log entries");
  return `started on ${url} as process ${pid}, with ${entries}`;
}

function describeSettingsReport(
  report: Extract<
    NodeReport,
    {
      event:
        | "unprotected"
        | "reloaded"
        | "not_reloaded"
        | "faulty_credentials"
        | "auth_enabled";
    }
  >,
): string {
  switch (report.event) {
    case "unprotected":
      return MISSING_PROTECTION_WARNINGS[report.lacks];
    case "reloaded":
      return `uses the new ${report.what}`;
    case "not_reloaded":
      return `keeps the old ${report.what}: ${report.reason}`;
    case "faulty_credentials":
      return report.reason;
    case "auth_enabled":
      return "enabled authentication, since it has a root token: all clients of the cluster now need tokens";
  }
}

/** Names the voters that a node without a majority cannot reach, and what to do. */
export function describeUnreachableVoters(
  { unreachable }: Pick<Extract<NodeReport, { event: "no_majority" }>, "unreachable">,
): string {
  const voters = unreachable.map(({ id, url }) => `${id} at ${url}`).join(", ");
  return `no connection to ${voters}; start the missing members, or check their logs and the network`;
}

/** Says why a node of a new cluster does not serve, and whom it waits for. */
export function describeAwaitedFounders(
  founders: Parameters<typeof describeUnreachableVoters>[0],
): string {
  return "waits for all initial members, since one may have the cluster's data: " +
    describeUnreachableVoters(founders);
}

function describeStalledWait(
  { event, what, operation = "a sync", file = "log", peer, waitedMs }: Extract<
    NodeReport,
    { event: "stalled" | "stall_ended" }
  >,
): string {
  const awaited = {
    sync: `its disk to finish ${operation}`,
    read: `its disk to finish a read of the ${describeFile(file)}`,
    commit: "a majority to commit an entry",
    follower: `${peer} to store an entry`,
  }[what];
  const seconds = Math.round(waitedMs / 1_000);
  return event === "stalled"
    ? `has waited ${seconds} s for ${awaited}`
    : `no longer waits for ${awaited}, after ${seconds} s`;
}

/** Returns the warning that a peer's clock is ahead of or behind that of `observer`. */
export function describeClockSkew(
  { peer, skewMs }: { readonly peer: string; readonly skewMs: number },
  observer = "this node",
): string {
  const seconds = (Math.abs(skewMs) / 1_000).toLocaleString("en-US", { maximumFractionDigits: 1 });
  const side = skewMs > 0 ? "ahead of" : "behind";
  return `the clock of ${peer} is ${seconds} s ${side} that of ${observer}: check NTP on both hosts`;
}

type ClusterEventName =
  | `${
    | "leader"
    | "peer"
    | "clock"
    | "clocks"
    | "contents"
    | "cluster"
    | "snapshot"}_${string}`
  | `${string}_${"majority" | "founders"}`;

function describeClusterEvent(
  report: Extract<NodeReport, { event: ClusterEventName }>,
  node: string | null,
): string {
  switch (report.event) {
    case "leader_elected":
      return `${report.leader} leads in term ${report.term}`;
    case "leader_lost":
      if (report.leader === node) {
        return explainStepDown(`stepped down, and is in term ${report.term}`, report.reason);
      }
      return `lost its leader ${report.leader} in term ${report.term}`;
    case "peer_up":
      return `connected to ${report.peer}`;
    case "peer_down":
    case "peer_unreachable":
      return `no connection to ${report.peer}: ${report.reason}`;
    case "no_majority":
      return `cannot reach a majority, so requests fail: ${describeUnreachableVoters(report)}`;
    case "awaits_founders":
      return describeAwaitedFounders(report);
    case "has_majority":
      return "reaches a majority again";
    case "clock_skew":
      return describeClockSkew(report);
    case "clocks_agree":
      return `the clock of ${report.peer} agrees with that of this node again`;
    case "contents_differ":
      return "the contents differ between members: " +
        report.sides.map((ids) => ids.join(", ")).join(" against ");
    case "contents_agree":
      return "the contents of the members agree again";
    case "cluster_version":
      return `the cluster version is ${report.version}`;
    case "snapshot_installed":
      return `installed a snapshot of the leader: ${
        formatCountWithNoun(report.sizeBytes, "byte")
      }, ` +
        `up to entry ${report.index.toLocaleString("en-US")}`;
  }
}

function describeJoining(
  report: Extract<NodeReport, { event: JoiningEventName }>,
  names: SettingNames,
): string {
  switch (report.event) {
    case "joining":
    case "join_stalled":
      return `waiting to join the cluster: ${report.url}: ${report.problem}`;
    case "joined":
      return `joined cluster ${report.cluster} as ${report.node}, a learner`;
    case "catching_up":
      return describeCatchUpProgress(report);
    case "awaits_promotion":
      return `stays a learner: ${report.problem}`;
    case "list_ignored":
      return `ignores ${names.of("cluster")}: ${report.problem}`;
    case "votes":
      return "caught up and became a voter";
  }
}

type JoiningEventName =
  | "joining"
  | "join_stalled"
  | "joined"
  | "catching_up"
  | "awaits_promotion"
  | "list_ignored"
  | "votes";

function describeCorruption(
  { isStateLost, lostEntries }: Extract<NodeReport, { event: "damaged" }>,
): string {
  return isStateLost
    ? "damaged snapshot: this node can still vote, and is waiting for the leader's snapshot"
    : `${formatCountWithNoun(lostEntries, "damaged log entry", "damaged log entries")}: ` +
      "this node can still vote, but cannot lead until other nodes have sent intact copies";
}

function formatReportAsKeyValues({ event, ...fields }: NodeReport): string {
  const pairs = Object.entries(fields).filter(([, value]) => value).map((pair) => pair.join("="));
  return [event, ...pairs].join(" ");
}

function describeDataLoadProgress(
  { bytesRead, bytesTotal }: { readonly bytesRead: number; readonly bytesTotal: number },
): string {
  const percent = Math.floor(100 * bytesRead / Math.max(1, bytesTotal));
  return `reading its data: ${percent}% of ${Math.ceil(bytesTotal / 1e6)} MB`;
}

function describeCatchUpProgress(
  { appliedIndex, commitIndex }: Extract<NodeReport, { event: "catching_up" }>,
): string {
  const percent = commitIndex === 0 ? 0 : Math.floor(100 * appliedIndex / commitIndex);
  const [have, all] = [appliedIndex, commitIndex].map((index) => index.toLocaleString("en-US"));
  return `catching up: ${percent}% (entry ${have} of ${all})`;
}

function formatCountWithNoun(count: number, singular: string, plural = `${singular}s`): string {
  return `${count} ${count === 1 ? singular : plural}`;
}
