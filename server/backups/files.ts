// The names and headers of the backup files in a target.

import { type BackupHeader, BackupReader } from "@raftkv/storage/backup";
import { type BackupTarget, pathIn } from "./target.ts";

/**
 * Reads the header of a backup.
 *
 * @throws {BackupDamagedError} if it is corrupt
 */
export async function readHeader(target: BackupTarget, path: string): Promise<BackupHeader> {
  const reader = new BackupReader(path, () => {});
  try {
    for await (const chunk of target.get(path)) {
      reader.push(chunk);
      if (reader.header !== null) break;
    }
  } catch (error) {
    // The header has a checksum of its own, so corruption after it does not count.
    if (reader.header === null) throw error;
  }
  return reader.header ?? reader.finish().header;
}

/** A scheduled backup, as its file name describes it. */
export interface ScheduledBackup {
  /** The path of the file. */
  readonly path: string;
  /** The cluster whose state it holds. */
  readonly clusterId: string;
  /** The id of the store that was backed up; null if the store had no id yet. */
  readonly storeId: string | null;
  /** The time at which it was taken, in milliseconds since 1970, rounded down to a second. */
  readonly takenAtMs: number;
  /** The revision of the store at the time of the backup. */
  readonly revision: number;
  /**
   * Whether a node has found that the store was rolled back since this backup, so that the backup
   * holds writes that the store no longer has.
   */
  readonly isOfLostHistory?: boolean;
  /**
   * When the backed-up store began, or was upgraded to record that, in milliseconds since 1970; set
   * if the backup's header was read and records it.
   */
  readonly sinceMs?: number;
}

/**
 * Suffix of an empty marker file beside a backup. It says that the store was rolled back since, and
 * no longer has all the writes in that backup.
 */
export const LOST_HISTORY_MARKER_SUFFIX = ".lost";

/**
 * Returns the names of the backups that have a `.lost` marker file among `names`, whether or not
 * the backups still exist.
 */
export function backupNamesWithLostMarker(names: readonly string[]): Set<string> {
  const marked = names.filter((name) => name.endsWith(LOST_HISTORY_MARKER_SUFFIX))
    .map((name) => name.slice(0, -LOST_HISTORY_MARKER_SUFFIX.length));
  return new Set(marked.filter((name) => SCHEDULED_NAME_PATTERN.test(name)));
}

/**
 * Returns the path of a scheduled backup: `raftkv-20270104T090000Z-REVISION-CLUSTER-STORE.backup`. In the
 * backups of a store without an id, which older releases wrote, the name ends after that of the cluster.
 * In a bucket, it ends with the index of the last entry.
 */
export function scheduledPath(
  directory: string,
  { takenAtMs, revision, identity }: BackupHeader,
  { storeId, index }: { readonly storeId: string; readonly index?: number },
): string {
  const time = new Date(takenAtMs).toISOString().replace(/[-:]|\.\d{3}/g, "");
  const ids = `${identity.clusterId}-${storeId}${index === undefined ? "" : `-${index}`}`;
  return pathIn(directory, `raftkv-${time}-${revision}-${ids}.backup`);
}

/** Returns the scheduled backups among the names in a directory, in the order of their revisions. */
export function parseScheduledBackupNames(
  names: readonly string[],
  directory: string,
): ScheduledBackup[] {
  const backups: ScheduledBackup[] = [];
  const marked = backupNamesWithLostMarker(names);
  for (const name of names) {
    const [, time = "", revision, clusterId, storeId = null] = SCHEDULED_NAME_PATTERN.exec(name) ??
      [];
    const takenAtMs = Date.parse(time.replace(/^(.{4})(..)(.{5})(..)/, "$1-$2-$3:$4:"));
    if (clusterId === undefined || Number.isNaN(takenAtMs)) continue;
    backups.push({
      path: pathIn(directory, name),
      clusterId,
      storeId,
      takenAtMs,
      revision: Number(revision),
      ...marked.has(name) && { isOfLostHistory: true },
    });
  }
  return backups.sort(byRevision);
}

/** Adds the start time of its store to a backup, if the point in its header records one. */
export function withStoreStartTime(
  backup: ScheduledBackup,
  point?: BackupHeader["point"],
): ScheduledBackup {
  return point?.history === undefined ? backup : { ...backup, sinceMs: point.history.sinceMs };
}

/** Compares backups by revision, and only then by time, because a clock may be wrong. */
function byRevision(a: ScheduledBackup, b: ScheduledBackup): number {
  return a.revision - b.revision || a.takenAtMs - b.takenAtMs;
}

const SCHEDULED_NAME_PATTERN =
  /^raftkv-(\d{8}T\d{6}Z)-(\d{1,16})-([\da-f]{1,64})(?:-([\da-f]{16})(?:-\d+)?)?\.backup$/;
