/**
 * Backup files on this machine's disk: writes a file atomically, and names and lists the files of
 * scheduled backups.
 *
 * @module
 */

import { systemDisk } from "./host/system_disk.ts";
import { systemHost } from "./host/system_host.ts";
import { DirectoryTarget, writeBackup } from "./backups/directory_target.ts";
import {
  parseScheduledBackupNames,
  readHeader,
  type ScheduledBackup,
  withStoreStartTime,
} from "./backups/files.ts";
import { storesOf } from "./backups/stores.ts";

export { type StoreBackups, storesOf } from "./backups/stores.ts";
export type { ScheduledBackup } from "./backups/files.ts";
export {
  beginNewStore,
  markIn,
  type NewStore,
  type RestorableMachine,
} from "./backups/new_store.ts";

/**
 * Writes a backup file that only its owner can read. The file is renamed to `path` only once it is
 * complete, synced and verified.
 *
 * @param options `draft` is the temporary path. `verify` receives the written file's content, and
 *   rejects if that is not valid.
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
  const all = await Array.fromAsync(parseScheduledBackupNames(names, directory), async (backup) => {
    // A file that cannot be read is listed by its name.
    const header = await readHeader(new DirectoryTarget(directory, systemHost), backup.path).catch(
      () => null,
    );
    return withStoreStartTime(backup, header?.point);
  });
  return storesOf(all).flatMap(({ backups }) => backups);
}

/**
 * Deletes a backup file. It is no error if another node that shares the directory has already done
 * so.
 */
export async function removeBackup(path: string): Promise<void> {
  await systemDisk.remove(path);
}
