// The settings of scheduled backups.

import { resolve, sep } from "node:path";
import { type BucketConfig, readBucketConfig } from "./bucket_settings.ts";
import {
  ConfigError,
  directoryPathSetting,
  durationSetting,
  integerSetting,
  type SettingReader,
} from "./config_sources.ts";

/** The schedule of a node's backups. */
export interface BackupConfig {
  /** The directory to which the node writes its backups; null if it has only a bucket. */
  readonly directory: string | null;
  /** The bucket to which the node writes its backups, if it has one. */
  readonly bucket?: BucketConfig;
  /** The time between two backups. */
  readonly intervalMs: number;
  /** The number of backups to keep. */
  readonly keep: number;
}

/**
 * Reads the schedule; null if the node writes no backups.
 *
 * @throws {ConfigError} if the directory is within the data directory, a bucket lacks a setting, or
 *   the schedule lacks a target
 */
export function readBackupConfig(
  reader: SettingReader,
  dataDirectory: string,
): BackupConfig | null {
  const directory = reader.read(BACKUP_SETTINGS.backupDir);
  const intervalMs = reader.read(BACKUP_SETTINGS.backupIntervalMs) ?? INTERVAL_MS_DEFAULT;
  const keep = reader.read(BACKUP_SETTINGS.backupKeep) ?? KEEP_DEFAULT;
  const bucket = readBucketConfig(reader);
  if (directory === null && bucket === null) {
    const targets = `${reader.names.of("backup-dir")} or ${reader.names.of("backup-url")}`;
    reader.refuseWithout(targets, Object.values(BACKUP_SETTINGS));
    return null;
  }
  if (/^s3:/i.test(directory ?? "")) {
    const source = reader.sourceOf(BACKUP_SETTINGS.backupDir);
    throw new ConfigError(
      source,
      `Expected a directory: For a bucket, set ${reader.names.of("backup-url")}`,
    );
  }
  if (directory !== null && (resolve(directory) + sep).startsWith(resolve(dataDirectory) + sep)) {
    throw new ConfigError(
      reader.sourceOf(BACKUP_SETTINGS.backupDir),
      `Backups would be lost with the data: Choose a directory outside "${dataDirectory}"`,
    );
  }
  return { directory, ...bucket && { bucket }, intervalMs, keep };
}

const INTERVAL_MS_DEFAULT = 3_600_000;
const KEEP_DEFAULT = 24;

/** The backup settings, by their field names in a configuration file. */
export const BACKUP_SETTINGS = {
  backupDir: directoryPathSetting(
    "backup-dir",
    "directory for backups and the log between them (default: none)",
  ),
  backupIntervalMs: durationSetting({
    name: "backup-interval-ms",
    meaning: `time between two backups (default ${INTERVAL_MS_DEFAULT})`,
    min: 1_000,
    max: 2_592_000_000,
  }),
  backupKeep: integerSetting({
    name: "backup-keep",
    meaning: `number of backups to keep (default ${KEEP_DEFAULT})`,
    min: 1,
    max: 10_000,
  }),
} as const;
