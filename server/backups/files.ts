// Backup files on a disk: writes a file atomically, and names and lists the files of scheduled
// backups.

import { dirname, join } from "node:path";
import { type BackupHeader, BackupReader } from "@raftkv/storage/backup";
import { BYTES_BETWEEN_SYNCS } from "@raftkv/storage";
import type { Disk, Host } from "../host/host.ts";

/**
 * Writes a backup file that only its owner can read. The file is renamed to `path` only once it is
 * complete, synced and verified.
 *
 * @param options `draft` is the temporary path. `verify` receives the written file's content, and
 *   rejects if that is not valid.
 * @returns The result of `verify`.
 */
export async function writeBackup<Verified>(
  chunks: AsyncIterable<Uint8Array>,
  { disk, path, draft, verify }: {
    readonly disk: Disk;
    readonly path: string;
    readonly draft: string;
    readonly verify: (written: AsyncIterable<Uint8Array>) => Promise<Verified>;
  },
): Promise<Verified> {
  try {
    await writeSynced(chunks, { disk, path: draft });
    const verified = await verify(readChunks(disk, draft));
    await disk.rename(draft, path);
    await disk.syncDirectory(dirname(path));
    return verified;
  } catch (error) {
    // The first error is the one to report, and there may be no draft.
    await disk.remove(draft).catch(() => {});
    throw error;
  }
}

async function writeSynced(
  chunks: AsyncIterable<Uint8Array>,
  { disk, path }: { readonly disk: Disk; readonly path: string },
): Promise<void> {
  using file = await disk.openWriter(path, "replace");
  let unsyncedBytes = 0;
  for await (const chunk of chunks) {
    await file.write(chunk);
    unsyncedBytes += chunk.length;
    if (unsyncedBytes < BYTES_BETWEEN_SYNCS) continue;
    await file.sync();
    unsyncedBytes = 0;
  }
  await file.sync();
}

/**
 * A backup file was deleted before it could be read, for example by another member that shares the
 * directory.
 */
export class BackupGoneError extends Error {}

/**
 * Reads a file in chunks.
 *
 * @throws {BackupGoneError} if the file does not exist
 */
export async function* readChunks(disk: Disk, path: string): AsyncGenerator<Uint8Array> {
  using file = await disk.openReader(path);
  if (file === null) throw new BackupGoneError("Cannot verify the backup: Its file is gone");
  for (;;) {
    const space = new Uint8Array(CHUNK_BYTES);
    const count = await file.read(space);
    if (count === null) return;
    yield space.subarray(0, count);
  }
}

/**
 * Reads the header of a backup.
 *
 * @throws {BackupDamagedError} if it is corrupt
 */
export async function readHeader(disk: Disk, path: string): Promise<BackupHeader> {
  const reader = new BackupReader(path, () => {});
  try {
    for await (const chunk of readChunks(disk, path)) {
      reader.push(chunk);
      if (reader.header !== null) break;
    }
  } catch (error) {
    // The header has a checksum of its own, so corruption after it does not count.
    if (reader.header === null) throw error;
  }
  return reader.header ?? reader.finish().header;
}

const CHUNK_BYTES = 65_536;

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
 * Returns the path of a scheduled backup: `raftkv-20270104T090000Z-REVISION-CLUSTER-STORE.backup`. Without
 * the id of a store, the name ends after that of the cluster.
 */
export function scheduledPath(
  directory: string,
  { takenAtMs, revision, identity }: BackupHeader,
  { storeId }: { readonly storeId: string | null } = { storeId: null },
): string {
  const time = new Date(takenAtMs).toISOString().replace(/[-:]|\.\d{3}/g, "");
  const ids = storeId === null ? identity.clusterId : `${identity.clusterId}-${storeId}`;
  return join(directory, `raftkv-${time}-${revision}-${ids}.backup`);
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
      path: join(directory, name),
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
export function byRevision(a: ScheduledBackup, b: ScheduledBackup): number {
  return a.revision - b.revision || a.takenAtMs - b.takenAtMs;
}

const SCHEDULED_NAME_PATTERN =
  /^raftkv-(\d{8}T\d{6}Z)-(\d{1,16})-([\da-f]{1,64})(?:-([\da-f]{16}))?\.backup$/;

/**
 * Creates the directory for scheduled backups if it is missing, and deletes old temporary files
 * that a crash has left. Returns a new temporary path, which no other node that shares the
 * directory uses.
 */
export async function sweepDraftsAndPickNewPath(
  directory: string,
  { clock, disk, randomBytes }: Pick<Host, "clock" | "disk" | "randomBytes">,
): Promise<string> {
  const names = await disk.list(directory);
  if (names === null) await disk.makeDirectory(directory);
  for (const name of names?.filter((name) => DRAFT_NAME_PATTERN.test(name)) ?? []) {
    const path = join(directory, name);
    // Another node may finish or delete it meanwhile.
    const modifiedMs = (await disk.stat(path).catch(() => null))?.modifiedMs ?? Infinity;
    if (clock.dateMs() - modifiedMs > DRAFT_AGE_MS_MAX) await disk.remove(path);
  }
  return join(directory, `raftkv-${randomBytes(18).toHex()}.partial`);
}

const DRAFT_NAME_PATTERN = /^raftkv-[\da-f-]{36}\.partial$/;

/**
 * A temporary backup file that was not written to for this long counts as abandoned, and is
 * deleted.
 */
const DRAFT_AGE_MS_MAX = 1_800_000;
