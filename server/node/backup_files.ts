/**
 * Backups on a disk: writes a file that is whole or absent, and names and lists the files of a schedule.
 *
 * @module
 */

import { dirname, join } from "node:path";
import { makeDurably, syncDirectory } from "@raftkv/storage";
import type { BackupHeader } from "@raftkv/storage/backup";

/**
 * Writes a file that only its owner can read. It gets its name once it is complete, synced and verified.
 *
 * @param options `draft` is its path until then. `verify` reads it back, and rejects to refuse it.
 * @returns The result of `verify`.
 */
export async function writeBackupFile<Verified>(
  pieces: AsyncIterable<Uint8Array>,
  { path, draft, verify }: {
    readonly path: string;
    readonly draft: string;
    readonly verify: (written: AsyncIterable<Uint8Array>) => Promise<Verified>;
  },
): Promise<Verified> {
  try {
    await writeSynced(draft, pieces);
    const verified = await verify((await Deno.open(draft)).readable);
    await Deno.rename(draft, path);
    await syncDirectory(dirname(path));
    return verified;
  } catch (error) {
    // The first error is the one to report, and there may be no draft.
    await Deno.remove(draft).catch(() => {});
    throw error;
  }
}

async function writeSynced(path: string, pieces: AsyncIterable<Uint8Array>): Promise<void> {
  using file = await Deno.open(path, { write: true, create: true, truncate: true, mode: 0o600 });
  // An older draft may exist with other permissions.
  if (Deno.build.os !== "windows") await Deno.chmod(path, 0o600);
  let unsyncedBytes = 0;
  for await (const piece of pieces) {
    for (let at = 0; at < piece.length;) at += await file.write(piece.subarray(at));
    unsyncedBytes += piece.length;
    if (unsyncedBytes < SYNC_BYTES) continue;
    await file.syncData();
    unsyncedBytes = 0;
  }
  await file.sync();
}

/** One sync of a whole backup would hold up the syncs of a log on the same disk. */
const SYNC_BYTES = 4_194_304;

/** A scheduled backup, as its file name describes it. */
export interface ScheduledBackup {
  /** The path of the file. */
  readonly path: string;
  /** The cluster whose state it holds. */
  readonly clusterId: string;
  /** The time at which it was taken, in milliseconds since 1970, rounded down to a second. */
  readonly takenAtMs: number;
  /** The last revision in it. */
  readonly revision: number;
}

/** Returns the path of a scheduled backup: `raftkv-20270104T090000Z-REVISION-CLUSTER.backup`. */
export function scheduledPath(
  directory: string,
  { takenAtMs, revision, identity }: BackupHeader,
): string {
  const time = new Date(takenAtMs).toISOString().replace(/[-:]|\.\d{3}/g, "");
  return join(directory, `raftkv-${time}-${revision}-${identity.clusterId}.backup`);
}

/**
 * Lists the scheduled backups in a directory, the one with the latest data last. The revision decides
 * before the time: a clock may be wrong, and nodes that lost their data back up an empty store.
 */
export async function listScheduled(directory: string): Promise<ScheduledBackup[]> {
  const backups: ScheduledBackup[] = [];
  for await (const { name } of Deno.readDir(directory)) {
    const [, time = "", revision, clusterId] = SCHEDULED_NAME.exec(name) ?? [];
    const takenAtMs = Date.parse(time.replace(/^(.{4})(..)(.{5})(..)/, "$1-$2-$3:$4:"));
    if (clusterId === undefined || Number.isNaN(takenAtMs)) continue;
    backups.push({ path: join(directory, name), clusterId, takenAtMs, revision: Number(revision) });
  }
  return backups.sort((a, b) => a.revision - b.revision || a.takenAtMs - b.takenAtMs);
}

const SCHEDULED_NAME = /^raftkv-(\d{8}T\d{6}Z)-(\d{1,16})-([\da-f]{1,64})\.backup$/;

/**
 * Creates a directory for scheduled backups if it is missing, and deletes drafts that a crash has left.
 * Returns the path of a new draft, which no other node with the same directory uses.
 */
export async function newDraftIn(directory: string): Promise<string> {
  const entries = await Array.fromAsync(Deno.readDir(directory)).catch(async (error) => {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
    await makeDurably(directory);
    return [];
  });
  for (
    const { name } of entries.filter(({ name }) => /^raftkv-[\da-f-]{36}\.partial$/.test(name))
  ) {
    const path = join(directory, name);
    // Another node may finish or delete it meanwhile.
    const { mtime = null } = await Deno.stat(path).catch(() => ({ mtime: null }));
    if (mtime !== null && Date.now() - mtime.getTime() > DRAFT_AGE_MS_MAX) await removeBackup(path);
  }
  return join(directory, `raftkv-${crypto.randomUUID()}.partial`);
}

/** No node still works on a draft that it has not written to for so long. */
const DRAFT_AGE_MS_MAX = 1_800_000;

/** Deletes a file, unless another node with the same directory has done so. */
export async function removeBackup(path: string): Promise<void> {
  try {
    await Deno.remove(path);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
