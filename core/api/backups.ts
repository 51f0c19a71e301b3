// The JSON in which a node describes the scheduled backups of its cluster.

import type { TypeOf } from "./shape.ts";

/** The scheduled backups of a cluster. */
export interface BackupsJson extends TypeOf<"Backups"> {}

/** The directory of one node's scheduled backups. */
export interface BackupDirectoryJson extends TypeOf<"BackupDirectory"> {}

/** The backups in it that are not certainly of the running store. */
export interface OtherBackupsJson extends TypeOf<"OtherBackups"> {}

/** Whether the newest backup is older than two intervals, so that at least one is missing. */
export function isBackupOverdue({ last, intervalMs }: BackupsJson): boolean {
  return last !== null && last.ageMs > 2 * intervalMs;
}

/** Returns a duration in its largest unit that gives at least two: `45 s`, `17 min`, `3 h`, `9 d`. */
export function describeAge(ageMs: number): string {
  const [unit, unitMs] = UNITS.find(([, unitMs]) => ageMs >= 2 * unitMs) ?? ["s", 1_000];
  return `${Math.floor(ageMs / unitMs)} ${unit}`;
}

const UNITS = [["d", 86_400_000], ["h", 3_600_000], ["min", 60_000]] as const;
