// Health findings about a cluster's scheduled backups.

import {
  backupTargetsOf,
  describeAge,
  describeLag,
  describeTarget,
  idsOf,
  isBackupOverdue,
  type TargetReport,
  type TargetStatus,
} from "./backups.ts";
import type { Finding } from "./finding.ts";
import type { ClusterStatusAnswer, OtherBackupsJson } from "./json.ts";
import { processorRemedyOf } from "./processor_findings.ts";
import { describeFlagEnvAndOption } from "./setting_names.ts";

/** Returns the findings about backups in the status of a cluster. */
export function backupFindings(status: ClusterStatusAnswer): readonly Finding[] {
  const targets = backupTargetsOf(status);
  return [
    ...otherStoreFindings(targets),
    ...missingBackupFindings(status),
    ...targets.flatMap((target) => [
      ...lateTargetFindings(target, status),
      ...corruptBackupFindings(target),
      ...backupSpaceFindings(target),
    ]),
  ];
}

const BACKUP_WARNING_FIELDS = { kind: "backup", level: "warning" } as const;
const BEHIND_MS_CRITICAL = 3_600_000;

function missingBackupFindings(
  { backups, nodes, leaderId }: ClusterStatusAnswer,
): readonly Finding[] {
  if (backups === undefined) {
    // If no other machine can reach the cluster, it is probably a local test that needs no backups.
    if (!nodes.some(({ host }) => host?.isReachable)) return [];
    const settings = (["--backup-url", "--backup-dir"] as const).map((flag) =>
      describeFlagEnvAndOption(flag)
    );
    const remedy = `Start the nodes with ${settings.join(", or ")}.`;
    return [{ ...BACKUP_WARNING_FIELDS, problem: "No member writes scheduled backups.", remedy }];
  }
  if (!isBackupOverdue(backups)) return [];
  const problem = `The newest backup is ${describeAge(backups.last!.ageMs)} old.`;
  const save = `raftkv snapshot save FILE${leaderId === null ? " --stale" : ""}`;
  const remedy = `Save one with ${save}, and read the logs of the nodes.`;
  return [{ ...BACKUP_WARNING_FIELDS, level: "critical", problem, remedy }];
}

/** A failure is the reason for a lag, so both make one finding. */
function lateTargetFindings(
  target: TargetStatus,
  { backups, nodes }: ClusterStatusAnswer,
): readonly Finding[] {
  const { trouble, isLate, behindMs = 0, lacksKey, isBucket } = target;
  if (!trouble && !isLate) return [];
  const lag = isLate ? `${describeTarget(target)} is ${describeLag(behindMs)}. ` : "";
  const isCritical = lacksKey || behindMs > BEHIND_MS_CRITICAL || (trouble && !backups?.last);
  const writer = nodes.filter(({ id }) => id === target.nodeId);
  const ofProcessor = trouble ? null : processorRemedyOf(writer, behindMs);
  return [{
    kind: "backup",
    level: isCritical ? "critical" : "warning",
    problem: `${lag}${trouble || "The leader is still writing to it"}.`,
    remedy: lacksKey
      ? "Give all members the same backup keys, one per line. If that key is lost, use a new prefix."
      : ofProcessor !== null
      ? ofProcessor
      : isBucket
      ? "Check the network to the bucket, its provider, and the credentials."
      : `Check the volume, the space and the owner of its ${
        describeFlagEnvAndOption("--backup-dir")
      }.`,
  }];
}

function corruptBackupFindings({ reports }: TargetStatus): readonly Finding[] {
  const skipping = reports.find(({ damaged }) => damaged);
  if (skipping === undefined) return [];
  const { count, file } = skipping.damaged!;
  const what = count === 1 ? "a damaged backup:" : `${count} damaged backups, the latest being`;
  const cause = skipping.isBucket ? "what else changes that bucket" : "that disk";
  return [{
    ...BACKUP_WARNING_FIELDS,
    problem: `${skipping.nodeId} skips ${what} ${file}.`,
    remedy: `Check ${cause}, and delete the damaged files. The log of the node names each.`,
  }];
}

/** A node deletes for space only in a directory. */
function backupSpaceFindings(
  { shortOfRoom, nodeId, count, keep, path }: TargetStatus,
): readonly Finding[] {
  if (!shortOfRoom) return [];
  return [{
    ...BACKUP_WARNING_FIELDS,
    problem: `${nodeId} has deleted backups for lack of space, and has ${count} of ${keep}.`,
    remedy: `Extend the file system of ${path}, or lower ${
      describeFlagEnvAndOption("--backup-keep")
    }.`,
  }];
}

/** The backups of another store, as one member sees them in one target. */
type OtherStoreReport = TargetReport & OtherBackupsJson;

function otherStoreFindings(targets: readonly TargetStatus[]): readonly Finding[] {
  const all = targets.flatMap(({ reports }) => reports).flatMap((report) =>
    // A node lists the stores of kind `lost` last. Their findings should come first.
    (report.others ?? []).toReversed().map((other) => ({ ...report, ...other }))
  );
  return Array.from(Map.groupBy(all, ({ store }) => store).values(), findingForOtherStore);
}

function findingForOtherStore(found: readonly OtherStoreReport[]): Finding {
  const { store, kind, revision, ageMs } = found
    .reduce((latest, each) => each.revision > latest.revision ? each : latest);
  const newest = `up to revision ${revision}, ${describeAge(ageMs)} old`;
  const commands = Array.from(
    Map.groupBy(found, ({ path }) => path),
    ([path, there]) =>
      `raftkv snapshot remove ${path} --store ${store}` +
      (there[0]!.isBucket ? "" : ` on ${idsOf(there)}`),
  );
  const removal = `run ${commands.join(", and ")}.`;
  if (kind === "lost") {
    return {
      kind: "backup",
      level: "critical",
      problem: `The store was set back to an older state: the backups ${store} (${newest}) hold ` +
        "writes that it no longer has.",
      remedy: "First save the running store with raftkv snapshot save FILE. " +
        `If those writes are needed, restart all members with RAFTKV_RESTORE=${store}. ` +
        `If not, ${removal}`,
    };
  }
  const holders = new Set(found.map(({ isBucket, path, nodeId }) => isBucket ? path : nodeId));
  return {
    ...BACKUP_WARNING_FIELDS,
    problem: `Backups of another store, ${store}, remain on ${
      [...holders].join(", ")
    } (${newest}).`,
    remedy: `No node deletes them. Once you do not need them, ${removal}`,
  };
}
