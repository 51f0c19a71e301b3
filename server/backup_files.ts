/**
 * Backups on the disk of this machine: writes a file that is whole or absent, and names and lists the
 * files of a schedule.
 *
 * @module
 */

import { systemClock } from "./host/system_clock.ts";
import { systemDisk } from "./host/system_disk.ts";
import { systemRandomBytes } from "./host/system_random.ts";
import {
  prepareDraft,
  readHeader,
  scheduledAmong,
  type ScheduledBackup,
  withStoreStart,
  writeBackup,
} from "./backups/files.ts";
import { storesOf } from "./backups/stores.ts";

export { type StoreBackups, storesOf } from "./backups/stores.ts";
export { type ScheduledBackup, scheduledPath } from "./backups/files.ts";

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
  return await writeBackup(pieces, { disk: systemDisk, path, draft, verify });
}

/** Lists the scheduled backups in a directory, store by store. */
export async function listScheduled(directory: string): Promise<ScheduledBackup[]> {
  const names = await Array.fromAsync(Deno.readDir(directory), ({ name }) => name);
  const all = await Array.fromAsync(scheduledAmong(names, directory), async (backup) => {
    // A file that cannot be read is listed by its name.
    const header = await readHeader(systemDisk, backup.path).catch(() => null);
    return withStoreStart(backup, header?.point);
  });
  return storesOf(all).flatMap(({ backups }) => backups);
}

/**
 * Creates a directory for scheduled backups if it is missing, and deletes drafts that a crash has left.
 * Returns the path of a new draft, which no other node with the same directory uses.
 */
export async function newDraftIn(directory: string): Promise<string> {
  const host = { clock: systemClock, disk: systemDisk, randomBytes: systemRandomBytes };
  return await prepareDraft(directory, host);
}

/** Deletes a file, unless another node with the same directory has done so. */
export async function removeBackup(path: string): Promise<void> {
  await systemDisk.remove(path);
}
