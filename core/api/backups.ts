// The JSON in which a node describes the scheduled backups of its cluster.

import type { TypeOf } from "./shape.ts";

/** The scheduled backups of a cluster. */
export interface BackupsJson extends TypeOf<"Backups"> {
  /** The time between two backups: the shortest of any member. */
  readonly intervalMs: number;
  /** The newest verified backup of any connected member; null if there is none yet. */
  readonly last: {
    /** The member in whose directory it is. */
    readonly nodeId: string;
    /** The time since it was taken. */
    readonly ageMs: number;
    /** The last revision in it. */
    readonly revision: number;
  } | null;
  /** The members whose last attempt failed. */
  readonly failures: readonly {
    readonly nodeId: string;
    readonly reason: string;
  }[];
}

/** The directory of one node's scheduled backups. */
export interface BackupDirectoryJson extends TypeOf<"BackupDirectory"> {
  /** Its path on the node's machine. */
  readonly path: string;
  /** The number of backups of this store in it. */
  readonly count: number;
  /** The number that the node is set to keep. */
  readonly keep: number;
  /** Whether it has fewer than that because space was short. */
  readonly shortOfRoom: boolean;
  /**
   * The backups that the node does not delete, by store; of eight stores at most.
   * @see {@linkcode OtherBackupsJson}
   */
  readonly others: readonly TypeOf<"OtherBackups">[];
  /** The backups of this store that the node has found damaged, if there are any. */
  readonly damaged?: {
    /** Their number. */
    readonly count: number;
    /** The path of the latest. */
    readonly file: string;
  };
}

/** The backups in it that are not certainly of the running store. */
export interface OtherBackupsJson extends TypeOf<"OtherBackups"> {
  /** The store, as `raftkv snapshot list` names it. */
  readonly store: string;
  /** `lost` if the running store began empty in its place; `uncertain` if it may be the running one. */
  readonly kind: "other" | "lost" | "uncertain";
  /** With `lost`: they are of the running store, which was set back and does not continue them. */
  readonly setBack?: boolean;
  /** The number of its backups. */
  readonly count: number;
  /** The path of the one with the latest data. */
  readonly file: string;
  /** The last revision in that one. */
  readonly revision: number;
  /** The time since that one was taken. */
  readonly ageMs: number;
}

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
