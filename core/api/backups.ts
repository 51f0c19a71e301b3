// The JSON in which a node describes the scheduled backups of its cluster.

import type { ClusterStatusAnswer } from "./json.ts";
import type { TypeOf } from "./shape.ts";

/** The state of a cluster's scheduled backups, as `GET /cluster/status` reports it. */
export interface BackupsJson extends TypeOf<"Backups"> {
  /** The time between scheduled backups. If connected members' settings differ, the shortest. */
  readonly intervalMs: number;
  /** The newest verified backup of any connected member; null if there is none yet. */
  readonly last: {
    /** The id of the member that has the backup in its directory or bucket. */
    readonly nodeId: string;
    /** The number of milliseconds since the backup was taken. */
    readonly ageMs: number;
    /** The latest revision that the backup contains. */
    readonly revision: number;
  } | null;
  /** The connected members whose last attempt to write a backup failed. */
  readonly failures: readonly {
    /** The id of the member that failed to write a backup. */
    readonly nodeId: string;
    /** Why the backup failed, followed by the directory or the bucket. */
    readonly reason: string;
  }[];
}

/** The contents of one node's `--backup-dir` or bucket, as `GET /cluster/status` reports them. */
export interface BackupDirectoryJson extends TypeOf<"BackupDirectory"> {
  /** The absolute path of the directory on the node's machine, or the URL of the bucket. */
  readonly path: string;
  /** The number of backups of the running store there. */
  readonly count: number;
  /** The number of backups that the node is configured to keep (`--backup-keep`). */
  readonly keep: number;
  /** Whether there are fewer than `keep` backups because some were deleted to free space. */
  readonly shortOfRoom: boolean;
  /**
   * Backups that are not of the running store, by store (at most 8). The node keeps them.
   * @see {@linkcode OtherBackupsJson}
   */
  readonly others: readonly TypeOf<"OtherBackups">[];
  /** The backups of the running store that the node has found corrupt; absent if none are. */
  readonly damaged?: {
    /** The number of corrupt backups. */
    readonly count: number;
    /** The path of the latest corrupt backup. */
    readonly file: string;
  };
  /** For how many milliseconds the target has lacked a write. Only the leader reports it. */
  readonly behindMs?: number;
  /** Why the last attempt to read or write the target failed; absent if it did not. */
  readonly failure?: string;
  /** True if the node has no key for the newest object. It then writes and deletes nothing. */
  readonly lacksKey?: boolean;
}

/**
 * A group of backups in a directory or bucket that the node does not treat as its own. They are
 * of another store, of an unknown store, or of a history that the running store has lost.
 */
export interface OtherBackupsJson extends TypeOf<"OtherBackups"> {
  /** The store that these backups were taken of, as `raftkv snapshot list` names it. */
  readonly store: string;
  /** `lost`: writes that the running store has lost. Otherwise `other`. */
  readonly kind: "other" | "lost";
  /** True if the running store was rolled back, and lacks writes that these backups hold. */
  readonly setBack?: boolean;
  /** The number of backups of that store there. */
  readonly count: number;
  /** The path of the backup with the latest data, preferring one not known to be corrupt. */
  readonly file: string;
  /** The latest revision that the backup in `file` contains. */
  readonly revision: number;
  /** The number of milliseconds since the backup in `file` was taken. */
  readonly ageMs: number;
}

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
