/**
 * Health checks that find problems in a cluster's status, and suggest a remedy for each.
 * `raftkv health` and the dashboard list these findings.
 *
 * @module
 */

import { backupFindings } from "./backup_findings.ts";
import { describeAge } from "./backups.ts";
import { CLOCK_SKEW_MS_MAX, type Finding } from "./finding.ts";
import type { ClusterStatusAnswer, HostJson, Onset } from "./json.ts";
import { describeMemory } from "./memory.ts";
import { busyProcessorFindings } from "./processor_findings.ts";
import { ADD_SECRET_STEPS } from "./secret_advice.ts";
import { describeFlagEnvAndOption } from "./setting_names.ts";
import { stallFindings } from "./stall_findings.ts";
import { HIGH_USAGE_FRACTION } from "../kv/memory/quota.ts";

export { backupTargetsOf, describeLag, describeTarget } from "./backups.ts";
export { processorRemedyOf } from "./processor_findings.ts";
export { describeFile } from "./stall_findings.ts";
export type { Finding, Onset };

/** Runs all health checks on a cluster's status, and returns the problems, critical ones first. */
export function findingsOf(status: ClusterStatusAnswer): readonly Finding[] {
  const all = [
    ...contentDifferenceFindings(status),
    ...status.nodes.flatMap(busyProcessorFindings),
    ...stallFindings(status),
    ...[
      unreachableMemberFindings,
      waitingLearnerFindings,
      versionFindings,
      clockSkewFindings,
      undersizedHostFindings,
      quotaFindings,
      forgottenKeyFindings,
      backupFindings,
      missingSecretFindings,
    ]
      .flatMap((check) => check(status)),
    ...[
      certificateExpiryFindings,
      faultyCredentialFileFindings,
      processMemoryFindings,
      diskSpaceFindings,
      unsavedStateFindings,
      slowSyncFindings,
      unprotectedPortFindings,
    ].flatMap((
      check,
    ) => nodeHostStatusesOf(status).flatMap(check)),
    ...expiringTokenFindings(status),
  ];
  return ["critical", "warning"].flatMap((level) => all.filter((each) => each.level === level));
}

/**
 * Formats when a problem began and how long it has lasted, as in `Since 10:03 (5 min)`.
 *
 * @param time The start time, already formatted for the user.
 */
export function describeOnset({ ageMs, isExact }: Onset, time: string): string {
  const age = describeAge(ageMs);
  return isExact ? `Since ${time} (${age})` : `Since ${time} or earlier (at least ${age})`;
}

/** A member and the status of its host: the input of the checks that look at one node at a time. */
interface NodeHostStatus {
  readonly nodeId: string;
  readonly host: HostJson | undefined;
  /** Since when the disk has been full or nearly full. Known only for the responding node. */
  readonly shortOfRoomSince: Onset | undefined;
}

function nodeHostStatusesOf(
  { nodes, nodeId, since }: ClusterStatusAnswer,
): NodeHostStatus[] {
  return nodes.map(({ id, host }) => ({
    nodeId: id,
    host,
    shortOfRoomSince: id === nodeId ? since?.shortOfRoom : undefined,
  }));
}

const DAY_MS = 86_400_000;
const CERTIFICATE_EXPIRY_WARNING_MS = 30 * DAY_MS;
const CERTIFICATE_EXPIRY_CRITICAL_MS = 7 * DAY_MS;

/** Slower syncs cause a warning, since every write waits for one. A healthy disk is far faster. */
const SLOW_SYNC_WARNING_MS = 100;

/**
 * The fraction of its memory limit above which a process gets a warning. Even with a full store, a
 * node stays below 80%, except during a burst of large requests.
 */
const RESIDENT_FRACTION_MAX = 0.9;
/**
 * The fraction of V8's heap limit above which a process gets a warning. V8 runs out of memory before
 * it reaches that limit, because the limit includes the young generation.
 */
const HEAP_FRACTION_MAX = 0.8;

function unreachableMemberFindings(
  { nodes, leaderId, machineVersion }: ClusterStatusAnswer,
): readonly Finding[] {
  const members = nodes.filter(({ waitsFor }) => waitsFor === undefined);
  const silent = members.filter(({ reachable }) => !reachable);
  // `silent.length > 0` excludes a new node that has received no entry, and so lists no members.
  if (leaderId === null && silent.length > 0 && 2 * silent.length >= members.length) {
    const oldestFirst = silent.flatMap(({ silentSince }) => silentSince ?? [])
      .sort((one, other) => other.ageMs - one.ageMs);
    // The majority was lost at the time when half of the members had become unreachable.
    const since = oldestFirst[Math.ceil(members.length / 2) - 1];
    return [{
      kind: "member",
      level: "critical",
      problem: `There is no majority without ${silent.map(({ id }) => id).join(", ")}.`,
      remedy: "Start the members, or check the network to them. Only if their data is lost, " +
        (machineVersion === undefined
          ? "run raftkv recover on a member that still has its data. "
          : "run raftkv snapshot save --stale on a member that still has its data, and restore " +
            "that backup. ") +
        "Choose the member whose last entry has the highest term, and then the highest index: " +
        "raftkv wal verify shows both.",
      ...since && { since },
    }];
  }
  return silent.map(({ id, url, silentSince: since }) => ({
    kind: "member",
    level: "warning",
    problem: `${id} does not respond.`,
    remedy: "Start it, replace it if its disk is lost, or remove it. If it runs, check the " +
      `network to its advertised URL ${url}.`,
    nodeId: id,
    ...since && { since },
  }));
}

function contentDifferenceFindings({ nodes }: ClusterStatusAnswer): readonly Finding[] {
  const reports = nodes.flatMap(({ host }) => host?.difference ?? []);
  const difference = reports.find(({ hasMajority }) => hasMajority) ?? reports[0];
  if (difference === undefined) return [];
  const sides = difference.sides.map(({ members }) => members.join(", "));
  const agreedRevision = Math.max(...reports.map(({ agreedRevision = 0 }) => agreedRevision));
  return [{
    kind: "member",
    level: "critical",
    problem: `The contents of the members differ: ${sides.join(" against ")}.` +
      (agreedRevision === 0 ? "" : ` They last agreed at revision ${agreedRevision}.`),
    remedy: difference.hasMajority
      ? `Keep the data directory of ${sides.slice(1).join(", ")}, which may hold the last good ` +
        "copy. Test the memory of the hosts, find out which side is wrong, and replace that " +
        "side: see docs/troubleshooting.md#a-replica-that-differs."
      : "No side has a majority, so all keep serving. Do not start a missing voter yet: it may copy " +
        "the wrong side and outvote the correct one. Save each side with raftkv snapshot save FILE " +
        "--node URL, and find the wrong one by a diff of raftkv export --stale --node URL. Stop its " +
        "nodes, as with systemctl stop raftkv. Only then start the others, and replace that side. " +
        "If the remaining nodes are not a majority, run raftkv recover on the correct side.",
  }];
}

function waitingLearnerFindings({ nodes, leaderId }: ClusterStatusAnswer): readonly Finding[] {
  return nodes.flatMap(({ id, url, waitsFor, quotaBytes = 0 }): readonly Finding[] => {
    if (waitsFor === "quota") {
      const mebibytes = mebibytesOf(quotaBytes);
      return [{
        kind: "quota",
        level: "warning",
        problem: `${id} stays a learner: its quota of ${mebibytes} MiB is too small for the store.`,
        remedy:
          `Restart it with more memory or a larger ${describeFlagEnvAndOption("--quota-bytes")}, ` +
          "or delete keys.",
      }];
    }
    if (waitsFor !== "connection" || leaderId === null) return [];
    return [{
      kind: "member",
      level: "warning",
      problem: `${id} stays a learner: the leader does not reach it at ${url}.`,
      remedy:
        `Start it there, correct its ${describeFlagEnvAndOption("--advertise")} or the firewall, ` +
        "or remove it.",
    }];
  });
}

function versionFindings({ nodes, clusterVersion = 0 }: ClusterStatusAnswer): readonly Finding[] {
  // A member that has just connected has not reported its version yet.
  const known = nodes.flatMap(({ id, clusterVersionMax: version }) =>
    version === undefined ? [] : [{ id, version }]
  );
  const limit = describeFlagEnvAndOption("--cluster-version-max");
  const newest = Math.max(...known.map(({ version }) => version));
  return known.filter(({ version }) => version < newest).map(({ id, version }) => ({
    kind: "version",
    level: "warning",
    ...version < clusterVersion
      ? {
        problem: `${id} is limited to version ${version}, but the cluster has version ` +
          `${clusterVersion} already, and cannot go back.`,
        remedy: `Restart it without ${limit}. A downgrade needs an earlier backup.`,
      }
      : {
        problem: `${id} holds the cluster at version ${version}; other members support ${newest}.`,
        remedy: `Upgrade it, or restart it without ${limit}.`,
      },
  }));
}

function clockSkewFindings({ nodes, nodeId }: ClusterStatusAnswer): readonly Finding[] {
  return nodes.filter(({ clockSkewMs = 0 }) => Math.abs(clockSkewMs) > CLOCK_SKEW_MS_MAX).map(
    ({ id, clockSkewMs = 0 }) => {
      const [ahead, behind] = clockSkewMs > 0 ? [id, nodeId] : [nodeId, id];
      return {
        kind: "clock",
        level: "warning",
        problem: `The clock of ${ahead} is ${
          describeAge(Math.abs(clockSkewMs))
        } ahead of that of ${behind}.`,
        remedy: "Check NTP on both hosts.",
      };
    },
  );
}

function certificateExpiryFindings({ host, nodeId }: NodeHostStatus): readonly Finding[] {
  if (host?.certificate === undefined) return [];
  const { subject, expiresMs } = host.certificate;
  const leftMs = expiresMs - host.timeMs;
  if (leftMs >= CERTIFICATE_EXPIRY_WARNING_MS) return [];
  const when = leftMs > 0
    ? `expires in ${describeAge(leftMs)}`
    : `expired ${describeAge(-leftMs)} ago`;
  return [{
    kind: "certificate",
    level: leftMs < CERTIFICATE_EXPIRY_CRITICAL_MS ? "critical" : "warning",
    problem: `The certificate "${subject}" in the chain of ${nodeId} ${when}.`,
    remedy: "Renew it with raftkv certs --renew or at your CA. If it is the CA's own " +
      "certificate, change the CA: see docs/security.md. The node needs no restart.",
  }];
}

function faultyCredentialFileFindings({ host, nodeId }: NodeHostStatus): readonly Finding[] {
  const { unusable = [], faults = [] } = host ?? {};
  const finding = { kind: "credentials", level: "warning" } as const;
  return [
    ...unusable.map((what) => ({
      ...finding,
      problem:
        `${nodeId} cannot use its new ${what}, and keeps using the previous version until it stops.`,
      remedy:
        'Correct the files before its next start: for the cause, search its log for "keeps the old".',
    })),
    ...faults.map((fault) => ({
      ...finding,
      problem: `${nodeId} reports: ${fault}.`,
      remedy: "Correct its files; the node needs no restart.",
    })),
  ];
}

/** Warns of tokens that expire soon. This is never critical, because the expiry may be intended. */
function expiringTokenFindings({ expiringTokens }: ClusterStatusAnswer): readonly Finding[] {
  if (expiringTokens === undefined) return [];
  const { count, leftMs, names } = expiringTokens;
  const subject = count === 1 ? "A token expires" : `The first of ${count} tokens expires`;
  const list = names.length === 0 ? "" : `: ${names.join(", ")}`;
  return [{
    kind: "token",
    level: "warning",
    problem: `${subject} in ${describeAge(leftMs)}${list}.`,
    remedy: "Give each program a new token, and revoke its old one: raftkv token list shows them.",
  }];
}

function undersizedHostFindings({ memory, nodes }: ClusterStatusAnswer): readonly Finding[] {
  const liveBytes = memory === undefined ? Infinity : memory.usedBytes - memory.historyBytes;
  return nodes.flatMap(({ id, host }): readonly Finding[] => {
    if (host?.fittingQuotaBytes === undefined) return [];
    const fitting = mebibytesOf(host.fittingQuotaBytes);
    if (liveBytes < host.fittingQuotaBytes * HIGH_USAGE_FRACTION) {
      return [{
        kind: "quota",
        level: "warning",
        problem: `${id} keeps a larger quota than the ${fitting} MiB that fit its memory.`,
        remedy: "Restart it: the store is small enough for that quota.",
      }];
    }
    return [{
      kind: "quota",
      level: "critical",
      problem: `The host of ${id} is too small for the store: its memory allows a quota of ` +
        `${fitting} MiB. The node keeps a larger one, and may run out of memory.`,
      remedy: "Restart it with more memory, or delete keys until the store takes less than " +
        `${mebibytesOf(host.fittingQuotaBytes * HIGH_USAGE_FRACTION)} MiB.`,
    }];
  });
}

function mebibytesOf(bytes: number): number {
  return Number((bytes / 2 ** 20).toFixed(1));
}

function quotaFindings({ memory, nodes, since }: ClusterStatusAnswer): readonly Finding[] {
  if (memory === undefined || memory.level === "ok") return [];
  const leaseMebibytes = mebibytesOf(memory.leaseBytes);
  const leases = leaseMebibytes === 0
    ? ""
    : `revoke leases (they take ${leaseMebibytes} MiB, and raftkv lease list shows them), `;
  return [{
    kind: "quota",
    level: memory.level === "full" ? "critical" : "warning",
    problem: `The ${describeMemory(memory).split(":")[0]}.`,
    remedy: `Delete keys that you can spare (raftkv du shows the largest), ${leases}or raise ` +
      `${describeFlagEnvAndOption("--quota-bytes")}${
        describeMembersLimitingQuota(nodes, memory.quotaBytes)
      }.`,
    ...since?.memory && { since: since.memory },
  }];
}

function forgottenKeyFindings(
  { idempotencyKeyKeptMs: keptMs }: ClusterStatusAnswer,
): readonly Finding[] {
  if (keptMs === undefined) return [];
  return [{
    kind: "quota",
    level: "warning",
    problem: `The store has forgotten an Idempotency-Key after only ${describeAge(keptMs)}, so a ` +
      "later retry would be applied again.",
    remedy: "Let the busiest writers use sessions: see docs/http.md#idempotent-writes. Below a " +
      `quota of 256 MiB, a larger ${describeFlagEnvAndOption("--quota-bytes")} also helps.`,
  }];
}

/**
 * Returns the end of a remedy that says where to raise the quota, such as ` on n2`. It names the
 * members whose own quota equals `bytes`, the cluster's quota. If no member reports that quota, it
 * names the unreachable members, because their quotas still count.
 */
function describeMembersLimitingQuota(nodes: ClusterStatusAnswer["nodes"], bytes: number): string {
  const members = nodes.filter(({ waitsFor }) => waitsFor !== "quota");
  const smallest = members.filter(({ quotaBytes }) => quotaBytes === bytes).map(({ id }) => id);
  if (smallest.length > 0) {
    const isUneven = members.some(({ quotaBytes = 0 }) => quotaBytes > bytes);
    return ` on ${smallest.join(", ")}${isUneven ? ": the smallest quota counts" : ""}`;
  }
  const silent = members.filter(({ reachable }) => !reachable).map(({ id }) => id);
  return silent.length === 0
    ? ""
    : ` on ${silent.join(" or ")}: its quota counts until it returns or is removed`;
}

function processMemoryFindings({ host, nodeId }: NodeHostStatus): readonly Finding[] {
  if (host === undefined) return [];
  const { residentBytes, residentBytesMax, heapBytes, heapBytesMax } = host.process;
  const warning = (used: number, limit: number, what: "memory" | "heap"): Finding => ({
    kind: "memory",
    level: "warning",
    problem: `The process of ${nodeId} uses ${mebibytesOf(used)} of its ${
      mebibytesOf(limit)
    } MiB of ${what}.`,
    remedy:
      `If that lasts, restart it with more ${what}, or reduce connections, watches and large requests.`,
  });
  const isMemoryHigh = residentBytes > residentBytesMax * RESIDENT_FRACTION_MAX;
  const isHeapHigh = heapBytes > heapBytesMax * HEAP_FRACTION_MAX;
  return [
    ...isMemoryHigh ? [warning(residentBytes, residentBytesMax, "memory")] : [],
    ...isHeapHigh ? [warning(heapBytes, heapBytesMax, "heap")] : [],
  ];
}

function diskSpaceFindings(
  { host, nodeId, shortOfRoomSince: since }: NodeHostStatus,
): readonly Finding[] {
  const remedy = "Extend its file system, delete keys, or delete files outside its data directory.";
  if (host?.shortOfRoom) {
    const problem = `The disk of ${nodeId} is full.`;
    return [{ kind: "disk", level: "critical", problem, remedy, nodeId, ...since && { since } }];
  }
  if (host?.disk?.freeBytes === undefined) return [];
  const { freeBytes, usedBytes, boundBytes } = host.disk;
  if (usedBytes + freeBytes >= boundBytes) return [];
  const [free, more] = [freeBytes, boundBytes - usedBytes].map((n) => Math.round(n / 2 ** 20));
  const problem =
    `The disk of ${nodeId} has ${free} MiB free, and its files may grow by ${more} MiB.`;
  return [{ kind: "disk", level: "warning", problem, remedy, nodeId }];
}

function unsavedStateFindings({ host, nodeId }: NodeHostStatus): readonly Finding[] {
  if (host?.unsavedState === undefined) return [];
  const { reason, isLost } = host.unsavedState;
  return [{
    kind: "backup",
    level: isLost ? "critical" : "warning",
    problem: `${nodeId} saves no snapshot or backup, and its log grows: ${reason}.`,
    remedy: isLost
      ? "Stop all members, correct the program, and start them again."
      : "Correct the program, and restart the members one at a time.",
  }];
}

/** The node has already taken the delay of its event loop out of `syncMs`, batch by batch. */
function slowSyncFindings({ host, nodeId }: NodeHostStatus): readonly Finding[] {
  if (host?.syncMs === undefined || host.syncMs <= SLOW_SYNC_WARNING_MS) return [];
  return [{
    kind: "sync",
    level: "warning",
    problem: `The disk of ${nodeId} takes ${Math.round(host.syncMs)} ms for a sync.`,
    remedy: "Move its data to a faster disk, or move other programs off this disk.",
  }];
}

function missingSecretFindings({ nodes }: ClusterStatusAnswer): readonly Finding[] {
  if (!nodes.some(({ host }) => host?.lacksSecret)) return [];
  return [{
    kind: "credentials",
    level: "critical",
    problem: "The cluster requires tokens but has no secret, so any process on its machine can " +
      "connect as a member and read all data.",
    remedy: `${ADD_SECRET_STEPS}.`,
  }];
}

function unprotectedPortFindings({ host, nodeId }: NodeHostStatus): readonly Finding[] {
  return (host?.lacks ?? []).map((lack) => ({
    kind: "open_port",
    level: "warning",
    problem: `Anyone on the network of ${nodeId} can reach it without ${
      lack === "tls" ? "TLS" : "a token"
    }.`,
    remedy: lack === "tls"
      ? `Unless a mesh or a proxy encrypts its traffic, add TLS by ${
        describeFlagEnvAndOption("--tls-mode")
      }: see docs/security.md#add-tls-to-a-running-cluster.`
      : "Run raftkv auth enable.",
  }));
}
