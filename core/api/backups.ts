// Reads what the members report about the scheduled backups of their cluster.

import type { BackupDirectoryJson, BackupsJson, ClusterStatusAnswer } from "./json.ts";

/** What one member reports of a directory or a bucket. */
export interface TargetReport extends Partial<BackupDirectoryJson> {
  /** The id of the member. */
  readonly nodeId: string;
  /** Whether the target is a bucket. */
  readonly isBucket: boolean;
}

/** A directory of one member, or a bucket with all the members that use it. */
export interface TargetStatus extends TargetReport {
  /** The reports of those members. The other fields are those of the worst one. */
  readonly reports: readonly TargetReport[];
  /** Names the members that fail to write there, and the reason; empty if none does. */
  readonly trouble: string;
  /** Whether the target has lacked a write for longer than a slow upload explains. */
  readonly isLate: boolean;
}

const BEHIND_MS_MAX = 30_000;

/** Returns the targets of a cluster's backups. */
export function backupTargetsOf({ nodes, backups }: ClusterStatusAnswer): readonly TargetStatus[] {
  const all = nodes.flatMap(({ id: nodeId, host }): TargetReport[] => {
    // The cluster knows one failure of each member, even if the member's own status has none.
    const failure = backups?.failures.find((each) => each.nodeId === nodeId)?.reason;
    const directory = failure && !host?.bucket ? { failure, ...host?.backups } : host?.backups;
    return [directory, host?.bucket].flatMap((each, at) =>
      each ? { ...each, nodeId, isBucket: at > 0 } : []
    );
  });
  const groups = Map.groupBy(all, (each) => each.isBucket ? each.path : each);
  return Array.from(groups.values(), (reports) => {
    const lacking = reports.filter(({ lacksKey }) => lacksKey);
    const failing = lacking.length > 0 ? lacking : reports.filter(({ failure }) => failure);
    const worst = failing[0] ?? reports[0]!;
    const { behindMs } = reports.find((each) => each.behindMs !== undefined) ?? {};
    return {
      ...worst,
      ...behindMs !== undefined && { behindMs },
      reports,
      trouble: worst.failure ? `${idsOf(failing)} cannot save backups: ${worst.failure}` : "",
      isLate: (behindMs ?? 0) > BEHIND_MS_MAX,
    };
  });
}

/** Lists the members of some reports, as in `n1, n3`. */
export function idsOf(reports: readonly TargetReport[]): string {
  return reports.map(({ nodeId }) => nodeId).join(", ");
}

/** Says how far a target is behind, as in `4 s behind` or `up to date`. */
export function describeLag(behindMs: number): string {
  return behindMs === 0 ? "up to date" : `${describeAge(Math.max(behindMs, 1_000))} behind`;
}

/** Names a target, as in `s3://bucket/prefix` or `/var/backups on n1`. */
export function describeTarget({ path, nodeId, isBucket }: TargetReport): string {
  return isBucket ? path! : `${path} on ${nodeId}`;
}

/** Whether the newest backup is more than two backup intervals old, so at least one was missed. */
export function isBackupOverdue({ last, intervalMs }: BackupsJson): boolean {
  return last !== null && last.ageMs > 2 * intervalMs;
}

/**
 * Formats a duration, rounded down, as in `45 s`, `17 min`, `3 h` or `9 d`. It uses the largest unit
 * in which the number is at least 2, or else seconds.
 */
export function describeAge(ageMs: number): string {
  const [unit, unitMs] = AGE_UNIT_LABELS_AND_MS.find(([, unitMs]) => ageMs >= 2 * unitMs) ??
    ["s", 1_000];
  return `${Math.floor(ageMs / unitMs)} ${unit}`;
}

const AGE_UNIT_LABELS_AND_MS = [["d", 86_400_000], ["h", 3_600_000], ["min", 60_000]] as const;
