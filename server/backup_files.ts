/**
 * Backups outside a node: writes a file atomically, and lists, replays and deletes what a directory or
 * a bucket holds.
 *
 * @module
 */

import { systemDisk } from "./host/system_disk.ts";
import { systemHost } from "./host/system_host.ts";
import { BucketTarget } from "./backups/bucket_target.ts";
import { DirectoryTarget, writeBackup } from "./backups/directory_target.ts";
import { parseScheduledBackupNames, type ScheduledBackup } from "./backups/files.ts";
import { storesOf } from "./backups/stores.ts";
import type { BackupTarget } from "./backups/target.ts";
import { BUCKET_SETTINGS, readBucketConfig } from "./config/bucket_settings.ts";
import { SettingReader, variableOf } from "./config/config_sources.ts";

export {
  type Base,
  type History,
  listTarget,
  readHistories,
  spansOf,
  storeNamesIn,
  type TargetListing,
} from "./backups/catalog.ts";
export {
  LOST_HISTORY_MARKER_SUFFIX,
  parseScheduledBackupNames,
  type ScheduledBackup,
  withStoreStartTime,
} from "./backups/files.ts";
export { beginNewStore, markIn } from "./backups/new_store.ts";
export { chainFrom } from "./backups/log_chain.ts";
export { replayLog, type ReplayMachine, restoreState } from "./backups/replay.ts";
export { findHistory, planRestore, type RestorePlan } from "./backups/restore_plan.ts";
export { type StoreBackups, storesOf } from "./backups/stores.ts";
export { BackupKeyError, type BackupTarget } from "./backups/target.ts";
export { RESTORE_SETTING } from "./config/restore_setting.ts";

/** Returns a directory of this machine as a target. */
export function openDirectoryTarget(path: string): BackupTarget {
  return new DirectoryTarget(path, systemHost);
}

/**
 * Returns a bucket as a target. Its other settings come from the variables that a node reads.
 *
 * @throws {ConfigError} if the URL or a variable is missing or invalid
 */
export function openBucketTarget(
  url: string,
  readVariable: (name: string) => string | undefined,
): BackupTarget {
  const names = Object.values(BUCKET_SETTINGS).map(({ name }) => variableOf(name));
  const env = Object.fromEntries(names.map((name) => [name, readVariable(name)]));
  const reader = new SettingReader({ flags: { "backup-url": url }, env, file: null }, []);
  const { signal } = new AbortController();
  return new BucketTarget(readBucketConfig(reader)!, { host: systemHost, signal });
}

/**
 * Writes a backup file that only its owner can read. The file is renamed to `path` only once it is
 * complete, synced and verified.
 *
 * @param options `draft` is the temporary path. `verify` receives the written file's content, in
 *   chunks that are valid until the next one is read, and rejects if that is not valid.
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
  return storesOf(parseScheduledBackupNames(names, directory)).flatMap(({ backups }) => backups);
}
